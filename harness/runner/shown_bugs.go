package runner

import (
	"context"
	"slices"
	"sync"

	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/oracle"
)

// referenceBugs returns the known bugs of the reference whose cells a sheet must leave out. A cell that crashes the reference would otherwise keep
// all later cells from running. For a recording or a recorded build, the table of known bugs decides. Any other build is tested for each bug, on
// separate servers.
func (cfg attempt) referenceBugs(ctx context.Context, c *scenario.Case) bugs.Detectors {
	if cfg.Oracle == nil {
		return cfg.bugsWithoutReference(c)
	}
	if cfg.Unrecorded == nil || !cfg.Oracle.Capabilities().Has(oracle.CapFresh) {
		return bugs.Detect(cfg.Oracle.Identity())
	}
	ask := cfg.confirmedBugs
	if cfg.referenceKind() == refkind.OtherBuild {
		ask = cfg.crashingBugs
	}
	cfg.Unrecorded.once.Do(func() { cfg.Unrecorded.shown = ask(ctx) })
	return cfg.Unrecorded.shown
}

// bugsWithoutReference returns the known bugs whose cells were left out of a sheet when the expected answers were made, so that the target gets the
// same cells. Those answers come from a run of two builds, which the target now repeats alone, or else from the recording.
func (cfg attempt) bugsWithoutReference(c *scenario.Case) bugs.Detectors {
	if cfg.referenceKind() == refkind.OtherBuild && cfg.Unrecorded != nil {
		return cfg.Unrecorded.shown
	}
	return bugs.Detect(oracle.ParseShort(c.Header.Recorded))
}

// confirmedBugs returns the bugs that the table of known bugs lists for the reference's version, except for those whose test case shows that this
// build has the fix.
func (cfg attempt) confirmedBugs(ctx context.Context) bugs.Detectors {
	alone := attempt{Oracle: cfg.Oracle, Mode: verdict.Strict, Explore: true, SkipEnd: true, Starts: cfg.Starts}
	return bugs.Detect(cfg.Oracle.Identity()).Confirmed(func(trial *scenario.Case) []string {
		res := alone.run(ctx, trial)
		if n := len(res.Steps); n == len(trial.StepList()) && !res.Steps[n-1].Faulty() {
			return res.Steps[n-1].Oracle.Lines
		}
		return nil
	})
}

// crashingBugs returns the known bugs whose test case crashes the reference, whatever its version. Two builds can be compared on a wrong answer, so
// only the cells for crashes are left out between them.
func (cfg attempt) crashingBugs(ctx context.Context) bugs.Detectors {
	alone := attempt{Oracle: cfg.Oracle, Mode: verdict.Strict, Probed: cfg.Probed, SkipEnd: true, Starts: cfg.Starts, ReferenceKind: refkind.OtherBuild}
	return bugs.Crashing(func(trial *scenario.Case) bool {
		return slices.ContainsFunc(alone.run(ctx, trial).Steps, func(st verdict.Step) bool {
			return st.Faulty() && st.Oracle.Fault.Kind == verdict.FaultCrash
		})
	})
}

// ShownBugs caches which known bugs of its release series a reference really has. The zero value is ready to use, and it is safe for concurrent
// use.
type ShownBugs struct {
	once  sync.Once
	shown bugs.Detectors
}
