package fuzzing

import (
	"context"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/input/reduce"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/plan"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/internal/resources"
)

// Reduce shrinks a case for as long as it fails in the same way on open sides, or until the budget is spent.
func Reduce(ctx context.Context, suite *gate.Suite, c *scenario.Case, seed uint64, budget time.Duration) (*triage.Finding, *scenario.Case, error) {
	env := EnvOf(suite)
	t := triage.New(triage.Options{
		Oracle: env.Oracle, Target: env.Target, Probed: env.Probed(), ReferenceKind: env.ReferenceKind, ReduceBudget: budget, ReduceAhead: casesAhead(env, c),
	})
	return t.Reduce(ctx, triage.Candidate{Case: c, Seed: seed})
}

const (
	// variantsPerCPU is how many variants of a case one processor can serve at once. They mostly wait, for example for a new master to become writable.
	variantsPerCPU = 16
	// mostVariants bounds the variants that run at once on any machine, because a longer chain of guesses is hardly ever right.
	mostVariants = 48
)

// casesAhead returns for how many variants of c the machine has room, besides those that a reduction needs at once.
func casesAhead(env campaign.Env, c *scenario.Case) int {
	if isLimited(env) {
		return 0
	}
	members := max(1, plan.TraitsOf(verb.Parse(c)).Members)
	room := min(mostVariants, variantsPerCPU*resources.CPUs(), resources.Files()/(2*resources.SideFiles(members)))
	return max(0, room-reduce.DefaultParallel)
}
