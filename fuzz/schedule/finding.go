package schedule

import (
	"fmt"
	"path/filepath"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/sim"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/textfile"
)

// Text returns the file of a schedule that has been reduced. from is its original number of events.
func Text(small *sim.Schedule, from int, fault sim.Fault, violation *sim.Broken) ([]byte, error) {
	head := fmt.Sprintf("# seed %d, reduced from %d events to %d\n# %v\n", small.Seed, from, len(small.Events), violation)
	if fault != "" {
		head += "# plant: " + string(fault) + "\n"
	}
	saved := *small
	saved.Engine = sim.Simulator
	text, err := saved.MarshalText()
	return append([]byte(head), text...), err
}

var (
	// releasedHead is the comment by which a finding that names no engine is recognized.
	releasedHead = lazyre.New(`^# seed \d+, reduced from \d+ events to`)
	faultLine    = lazyre.New(`(?m)^# plant: (\S+)`)
)

// IsFinding reports whether a file is a schedule for the simulator, as fuzz schedule saves them. Those of fuzz cluster have the same
// extension and syntax.
func IsFinding(file string) bool {
	if filepath.Ext(file) != Ext {
		return false
	}
	text, err := textfile.ReadFile(file)
	if err != nil {
		return false
	}
	var s sim.Schedule
	if s.UnmarshalText(text) == nil && s.Engine != "" {
		return s.Engine == sim.Simulator
	}
	return releasedHead.Match(text)
}

// FaultOf returns the injected fault that the text of a saved finding names, or "".
func FaultOf(text []byte) sim.Fault {
	if m := faultLine.FindSubmatch(text); m != nil {
		return sim.Fault(m[1])
	}
	return ""
}

// Cause returns a violation as a baseline lists it. ok is false for a panic, because no baseline accepts a crash.
func Cause(violation *sim.Broken) (c verdict.Cause, ok bool) {
	key := cause.Stable(fmt.Sprintf("%s simulated %s", cause.Invariant, strings.ReplaceAll(violation.Cause(), "#", "N")))
	return verdict.Cause{Key: key, Kind: string(cause.Invariant), Title: violation.Error()}, violation.Invariant != sim.NoPanic
}
