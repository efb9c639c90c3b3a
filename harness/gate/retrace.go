package gate

import (
	"context"

	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/slowdown"
	"github.com/slotdiff/slotdiff/oracle"
)

// Retrace sends the steps of a case once more to a build of the target, alone, so that the caller can see which code they run. It goes on past
// wrong answers, and stops after the step on the line until, unless that is zero. earlier is the case's result. Retrace judges nothing, and
// changes no baseline. It reports whether any step was sent.
func (s *Suite) Retrace(ctx context.Context, target oracle.Driver, c *scenario.Case, earlier *verdict.Result, until int) bool {
	ctx = slowdown.With(ctx, s.Slowdown())
	cfg := runner.Config{
		Target: target, Probed: s.Probed, Seed: earlier.Seed, Mode: earlier.Mode, Causes: acceptAll(cause.Parts), OmitIn: s.Baseline.OmitIn,
	}
	c = s.Lay([]*scenario.Case{c})[0]
	if until == 0 {
		return len(runner.Run(ctx, c, cfg).Steps) > 0
	}
	return len(runner.RunUntil(ctx, c, cfg, until).Steps) > 0
}
