package runner

import (
	"context"

	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/oracle"
)

// input describes the case for the register, which records every failure of a run. If a server fails in this case and no caller has the judge rule
// on the result, the description lets the case be rerun for that failure.
func (r *run) input() register.Input {
	c, text, first := r.c.Case, r.res.CaseText, r.cfg
	return register.Input{
		Name: r.res.Case,
		File: func() (string, []byte) { return "repro" + scenario.Ext, text },
		Repeat: func(ctx context.Context, d oracle.Driver) {
			cfg := attempt{
				Target: d, Seed: first.Seed, Mode: verdict.Strict, Explore: first.Explore, Unrecorded: first.Unrecorded,
				leftOut: first.leftOut, survivesOnly: true,
				ReferenceKind: first.referenceKind(), // even a side that runs alone is set up as in the comparison
			}
			if d == first.Target || first.Probed != nil && first.Probed.Reference != nil {
				cfg.Probed, cfg.Mode = first.Probed, first.Mode
			}
			alone := first.whole(c)
			alone.Header.TargetOnly = true
			cfg.run(ctx, alone)
		},
	}
}

// registerFaults adds to the run's register of failures those that the drivers cannot see: hangs, broken invariants, and exits that the case has
// not asked for.
func (r *run) registerFaults(ctx context.Context) {
	if ctx.Err() != nil { // a step that was canceled may look like any failure
		return
	}
	for i := range r.res.Steps {
		st := &r.res.Steps[i]
		for _, side := range r.setUp {
			a := st.Target
			if side.Role == verdict.Oracle {
				a = st.Oracle
			}
			if a == nil || a.Fault == nil || a.Fault.Timing {
				continue
			}
			evidence, d := r.res.Sides[side.Role], side.Driver
			log := evidence.NodeLogs[a.Fault.Node]
			if evidence.RanReference(a.Fault.Node) {
				d = r.cfg.Oracle
			}
			register.At(ctx, st.Line)
			register.BuildOf(d).Add(ctx, failure.Of(a.Fault, log), log)
		}
	}
}
