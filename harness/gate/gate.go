// Package gate opens the two sides and runs cases on them, under the rules that decide whether a server passes: baselines, modes and retries. The
// commands of slotdiff and harness/conformance all go through this package, so they cannot disagree. It prints nothing.
package gate

import (
	"errors"
	"fmt"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/harness/baseline"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/clock"
)

// DefaultRetries is how often a case that did not pass is retried, unless the user says otherwise.
const DefaultRetries = 3

// Both is the mode that runs every case in strict mode, then in hardened mode.
const Both = "both"

// Options are the user's rules for whether a server passes.
type Options struct {
	// Baselines are files, or names of built-in lists.
	Baselines []string
	// Update accepts new differences, so that they can be written to the last of Baselines.
	Update bool
	// Prune removes the entries from Baselines that the run shows to be no longer needed.
	Prune bool
	// Mode is verdict.Strict, verdict.Hardened or Both. Empty means strict.
	Mode string
	// Retries is how often a case that did not pass is retried at most. Zero disables retries.
	Retries int
	// FailFlaky (--fail-flaky) judges a case that passed only in a retry by the run that went wrong.
	FailFlaky bool
	// New compares two builds: a bug that the reference has too does not fail the run. It needs a live reference.
	New bool
	// AllowAdditions excuses a difference that only shows a new command, directive or field of the target; see [Run].Added.
	AllowAdditions bool
	// TopologyHook is the shell command that builds topologies for a target without Redis's CLUSTER commands. It may be empty.
	TopologyHook string
	// Without are features that count as missing, whatever the probe finds.
	Without feature.Set
	// Slowdown is how many times longer than usual to wait for the servers. Zero leaves it to the probe.
	Slowdown int
	// Clock is the clock on which all traces and schedules run. Zero leaves it to a probe.
	Clock clock.Choice
	// Fuzzing opens the sides for a campaign. The baselines then apply to findings instead of cases, and the probe skips what only cases need.
	Fuzzing bool
	// NoProbe makes Open skip the probe, and assume that the target has every feature.
	NoProbe bool
	// ProbeTLS makes Open find out whether the sides have TLS, for cases that need it.
	ProbeTLS bool
	// ProbeFor, if not nil, has all the cases that will run. The probe then tests whether two nodes can meet, which takes time, only if one of these
	// cases depends on the answer.
	ProbeFor []*scenario.Case
	// FailStale fails a run if an entry of Baselines is unused or has expired.
	FailStale bool
}

// Policy returns the options that affect the exit code.
func (o Options) Policy() outcome.Policy {
	p := outcome.PolicyFor(refkind.OfLive(o.New))
	p.FailFlaky = o.FailFlaky
	return p
}

// Gate applies one set of [Options], with their baselines, to one kind of target.
type Gate struct {
	Baseline *baseline.Baseline
	opts     Options
	bound    sync.Once // binds Baseline to the first target
}

// New reads the baselines and returns a gate. It starts no server, so an error in a baseline is reported at once.
func New(o Options) (*Gate, error) {
	b, err := baseline.Load(o.Baselines, o.Update)
	if err != nil {
		return nil, err
	}
	b.ReferenceKind = refkind.OfLive(o.New)
	return &Gate{Baseline: b, opts: o}, nil
}

// CheckMode reports an error unless the target, in the syntax of --target, can run in the mode.
func CheckMode(mode, target string) error {
	switch mode {
	case verdict.Strict:
		return nil
	case verdict.Hardened, Both:
	default:
		return fmt.Errorf("want %s, %s or %s", verdict.Strict, verdict.Hardened, Both)
	}
	if target != DefaultTarget && !strings.HasPrefix(target, "cmd:") {
		return errors.New("not a mode of Redis; use the bundled node, or a cmd: target that accepts the directive `mode hardened`")
	}
	return nil
}

// Modes lists the modes in the order in which they run.
func (g *Gate) Modes() []string {
	switch g.opts.Mode {
	case "":
		return []string{verdict.Strict}
	case Both:
		return []string{verdict.Strict, verdict.Hardened}
	}
	return []string{g.opts.Mode}
}
