package gate

import (
	"context"
	"time"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
)

// Accepting repeats the cases in which two builds differ, with their differences accepted, as --update-baseline would. A case then goes on past its
// first difference, so the baseline that a CI job is offered is complete. The results do not change the exit code. took is how long the run has taken;
// Accepting returns nil if --max-time leaves too little time for all those cases.
func (s *Suite) Accepting(ctx context.Context, cases []*scenario.Case, r Run, out Outcome, took time.Duration) []*verdict.Result {
	differs := map[string]bool{}
	for _, res := range out.Results {
		for _, v := range res.Causes {
			if v.Known == "" && v.Outcome == "" && !causekey.Fatal(v.Kind) && !causekey.OfOracle(v.Kind) {
				differs[res.Case] = true
			}
		}
	}
	if s.ReferenceKind() != refkind.OtherBuild || len(differs) == 0 || out.NotRun != nil || r.FailFast || r.MaxTime > 0 && r.MaxTime <= took {
		return nil
	}
	again := Run{Seed: r.Seed, Parallel: r.Parallel, MaxTime: max(0, r.MaxTime-took), Added: r.Added, Extend: r.Extend, Prepare: r.Prepare}
	again.Skip = func(c *scenario.Case) string {
		if differs[c.Name()] {
			return ""
		}
		return "it has nothing to accept"
	}
	if s.Baseline.Offer(func() { out = s.Run(ctx, cases, again) }); out.NotRun != nil {
		return nil
	}
	return out.Results
}
