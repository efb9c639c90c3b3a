package running

import (
	"errors"
	"fmt"
	"time"

	"github.com/slotdiff/slotdiff/app/coverage/untested"
	"github.com/slotdiff/slotdiff/app/setup/reporting"
	"github.com/slotdiff/slotdiff/app/setup/selection"
	"github.com/slotdiff/slotdiff/app/setup/servers"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/harness/gate"
)

// The values of [Options].Command. A replay of a control's case counts as a control.
const (
	commandRun     = "run"
	commandControl = "control"
)

// Options say how cases are run. A [Request] says which cases.
type Options struct {
	// Command is run, control or replay, and Args is the command line. The run directory records both.
	Command string
	Args    []string
	// Seal proves that this user has given the programs in Args. See package seal.
	Seal string

	Servers  servers.Flags
	Rules    gate.Options
	Output   reporting.Options
	Untested untested.Options

	Seed uint64
	// Parallel, Lag, FailFast and MaxTime are as in [gate.Run].
	Parallel int
	Lag      time.Duration
	FailFast bool
	MaxTime  time.Duration
	// Times is how often each case runs. Zero means once.
	Times int
	// Shard is the value of --shard, such as "2/4". It is empty without the flag.
	Shard string
}

// Check finds errors in the values of flags. It starts and writes nothing.
func (o Options) Check() error {
	if err := gate.CheckMode(o.Rules.Mode, o.Servers.Target); err != nil {
		return fmt.Errorf("--mode %s: %w", o.Rules.Mode, err)
	}
	if err := o.Output.Check(); err != nil {
		return err
	}
	if err := errors.Join(o.Rules.Check(), o.checkLimits()); err != nil {
		return err
	}
	switch {
	case o.Lag < 0:
		return fmt.Errorf("--lag %v: want a time like 1s", o.Lag)
	case o.Parallel < 0:
		return fmt.Errorf("--parallel %d: want at least 1, or 0 to choose automatically", o.Parallel)
	case o.Servers.Pace < 0 || o.Servers.Pace > 100:
		return fmt.Errorf("--pace %d: want 1 to 100, or 0 to choose automatically", o.Servers.Pace)
	}
	return o.Servers.Check()
}

func (o Options) checkLimits() error {
	if o.MaxTime < 0 {
		return fmt.Errorf("--max-time %s: want a positive time, or 0 for no limit", o.MaxTime)
	}
	_, err := selection.ParseShard(o.Shard)
	return err
}

// shard returns the parsed Shard. The options must have been checked.
func (o Options) shard() campaign.Shard {
	shard, err := selection.ParseShard(o.Shard)
	if err != nil {
		panic(err)
	}
	return shard
}
