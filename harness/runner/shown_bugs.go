package runner

import (
	"context"
	"slices"
	"sync"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/harness/bugs"
	"github.com/slotdiff/slotdiff/oracle"
)

// referenceBugs returns the bugs for which cells of a sheet are held back. A cell that crashes the reference would cost all later ones.
// The table decides for a recording and a recorded build. Any other build is asked, on servers of their own.
func (cfg Config) referenceBugs(ctx context.Context, c *scenario.Case) bugs.Detectors {
	if cfg.Oracle == nil && cfg.OnlyNew && cfg.Unrecorded != nil {
		return cfg.Unrecorded.shown // the target repeats a run of both builds
	}
	if cfg.Oracle == nil {
		return bugs.Detect(oracle.ParseShort(c.Header.Recorded))
	}
	listed := bugs.Detect(cfg.Oracle.Identity())
	if cfg.Unrecorded == nil || !cfg.Oracle.Capabilities().Has(oracle.CapFresh) {
		return listed
	}
	cfg.Unrecorded.once.Do(func() {
		alone := Config{Oracle: cfg.Oracle, Mode: Strict, Explore: true, SkipEnd: true, starts: cfg.starts}
		if cfg.OnlyNew { // two builds can compare a wrong answer
			alone.Explore, alone.OnlyNew, alone.Probed = false, true, cfg.Probed
			cfg.Unrecorded.shown = bugs.Crashing(func(trial *scenario.Case) bool {
				return slices.ContainsFunc(Run(ctx, trial, alone).Steps, func(st verdict.Step) bool {
					return st.Faulty() && st.Oracle.Fault.Kind == verdict.FaultCrash
				})
			})
			return
		}
		cfg.Unrecorded.shown = listed.Confirmed(func(trial *scenario.Case) []string {
			res := Run(ctx, trial, alone)
			if n := len(res.Steps); n == len(trial.StepList()) && !res.Steps[n-1].Faulty() {
				return res.Steps[n-1].Oracle.Lines
			}
			return nil
		})
	})
	return cfg.Unrecorded.shown
}

// ShownBugs caches which known bugs of its series a reference has shown. The zero value is ready to use, and it is safe for concurrent use.
type ShownBugs struct {
	once  sync.Once
	shown bugs.Detectors
}
