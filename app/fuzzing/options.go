package fuzzing

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/slotdiff/slotdiff/app/replay"
	"github.com/slotdiff/slotdiff/app/setup/reporting"
	"github.com/slotdiff/slotdiff/app/setup/servers"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/internal/fileutil"
	"github.com/slotdiff/slotdiff/oracle"
)

// SwarmReduceBudget is the default time for reducing one finding of the swarm, also in a gate.
const SwarmReduceBudget = 75 * time.Second

// Options are the flags that all campaigns share.
type Options struct {
	// Args is the command line, which the campaign records.
	Args []string
	// Seal proves that this user has given the programs in Args. See package seal.
	Seal    string
	Servers servers.Flags
	// TargetGiven is set if the user has given --target.
	TargetGiven bool
	Rules       gate.Options
	Output      reporting.Options

	// These fields mean the same as the fields of these names in [campaign.Options].
	Seed, Execs   uint64
	Duration      time.Duration
	UntilFinding  bool
	Shard, Resume string
	Workers       int

	// Corpus is a folder with further cases that the fuzzers use as seeds. It may be empty.
	Corpus string
	// Parallel is the value of --parallel, which the engine gets as [campaign.Env].Parallel. Zero lets the engine choose.
	Parallel     int
	ReduceBudget time.Duration
	// Learn (--learn) appends new differences to the built-in list of known differences for the target's version, in fixtures/versions.
	Learn        bool
	FailuresOnly bool
	// BugsDir (--bugs) is the directory that keeps the bugs of earlier campaigns, and may be empty. ReplayOfBug returns the command that replays a
	// file in that directory.
	BugsDir     string
	ReplayOfBug func(file string) string

	// Saved is a saved input, such as a trace, that the command replay, reduce or run wants the campaign to run, or nil. If Quiet is set, that
	// command decides what is published.
	Saved *replay.Saved
	Quiet bool

	// combined is nil unless the campaign is one fuzzer's turn in [RunInTurns]. A turn uses the servers and the known bugs of the combined campaign.
	combined *opened
	turn     *campaign.Turn
}

// check finds errors in the flags, creates the directory for the campaigns, and returns the parsed Shard.
func (o Options) check() (campaign.Shard, error) {
	shard, err := campaign.ParseShard(o.Shard)
	if err != nil {
		return shard, fmt.Errorf("--shard: %w", err)
	}
	switch {
	case o.Output.Format != "text" && o.Output.Format != "json":
		return shard, fmt.Errorf("--format %s: want text or json", o.Output.Format)
	case o.Workers < 1:
		return shard, fmt.Errorf("--workers %d: want at least 1", o.Workers)
	case o.Parallel < 0:
		return shard, fmt.Errorf("--parallel %d: want at least 1, or 0 to choose automatically", o.Parallel)
	case o.Duration < 0 || o.ReduceBudget <= 0:
		return shard, errors.New("--max-time and --max-reduce-time: want a positive time")
	case o.Servers.Control && o.TargetGiven:
		return shard, errors.New("--control uses the reference as the target; remove --target")
	case o.Servers.Oracle == servers.None && (o.Servers.Control || o.Rules.New):
		return shard, errors.New("--new and --control need a reference; remove --oracle none")
	case o.Servers.Control && o.Rules.New:
		return shard, errors.New("--control must find nothing, new or not; remove --new")
	case o.Servers.Control && o.FailuresOnly:
		return shard, errors.New("--control must find nothing; remove --failures-only")
	case o.Servers.Control && o.Learn:
		return shard, errors.New("--control has no differences to learn; remove --learn")
	case o.Servers.Control && (o.Rules.Baselines != nil || o.Rules.Update || o.Rules.Without != 0):
		return shard, errors.New("--control must find nothing; remove --baseline, --update-baseline and --without")
	case o.Learn && o.Rules.Update:
		return shard, errors.New("--learn and --update-baseline both write the new differences: choose one")
	case o.Learn && !fileutil.InCheckout():
		return shard, errors.New("--learn writes to fixtures/versions; run it from the root of a checkout, or use --update-baseline")
	}
	for flag, s := range map[string]string{"--oracle": o.Servers.Oracle, "--target": o.Servers.Target} {
		if _, err := oracle.ParseSpec(s); err != nil {
			return shard, fmt.Errorf("%s: %w", flag, err)
		}
	}
	if o.Resume != "" {
		return shard, nil
	}
	return shard, reporting.Writable("--out", o.Output.Dir, true)
}

// Fuzzer describes one fuzzer of slotdiff fuzz: what it needs, and how to make its engine.
type Fuzzer struct {
	Name string
	// Features are the server features that the engine tests. The engine leaves out a feature that the target lacks, and that gap fails the campaign
	// unless it is accepted.
	Features feature.Set
	// InProcess is set for an engine that tests the bundled node inside this process, and needs no server.
	InProcess bool
	// TargetOnly is set for an engine that needs no reference.
	TargetOnly bool
	// SelfChecking is set for an engine that can run with --oracle none. ComparesNothing is set if the engine also loses no check without a
	// reference, so that a recorded reference is treated like none.
	SelfChecking, ComparesNothing bool
	// NeedsNoSeeds is set for an engine that neither reads the seed cases ([campaign.Env].Corpus) nor saves a digest of them, so that they need not
	// be loaded.
	NeedsNoSeeds bool

	// Engine makes the engine once the sides are open. The functions below may be nil.
	Engine func(ctx context.Context, env campaign.Env) (campaign.Engine, error)
	// Unsuited returns why a campaign of several fuzzers ([RunInTurns]) must leave this engine out for a target, or nil.
	Unsuited func(env campaign.Env) error
	// Adjust is called after Engine, and may change the campaign's options.
	Adjust func(env campaign.Env, opts *campaign.Options)
	// LeftOut is called after Engine. It has a line for each thing that the engine does not test on these servers.
	LeftOut func() []string
	// Prepare is called before the sides are opened, and Release after the campaign.
	Prepare func(context.Context) error
	Release func() error
}
