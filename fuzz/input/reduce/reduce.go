// Package reduce minimizes a case while it still shows the same failure. It drops actors, steps, words, packet fields,
// gossip entries and extensions (ddmin of Zeller and Hildebrandt), shortens slot ranges, numbers, values and bytes, and gives keys short
// names. The caller decides whether a case still fails. Reductions of other inputs share the loop, which only yields indexes ([Spans]).
//
// search.go chooses the candidates, try.go decides which of them run now, and runs.go runs them.
//
// Invariant: the result is the original case, or a valid variant for which [Shows] has returned true.
package reduce

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/verb"
)

// DefaultBudget is how long the reduction of one finding may take.
const DefaultBudget = time.Minute

// DefaultParallel is how many cases are tried at once. They mostly wait.
const DefaultParallel = 4

// Shows reports whether a case still shows the fault. It is called concurrently and must not change its argument,
// which has been parsed from its own text and has passed verb.Check.
type Shows func(ctx context.Context, c *scenario.Case) bool

// Options limit a reduction. The zero value selects the defaults.
type Options struct {
	// Budget is the time limit. Zero means DefaultBudget.
	Budget time.Duration
	// Parallel is how many cases are tried at once. Zero means DefaultParallel.
	Parallel int
	// Ahead is how many more cases may run, on a guess of what is tried next. That trades processor time for less waiting, and does not change the
	// result. A run whose guess turns out wrong is canceled.
	Ahead int
}

// Report says what a reduction did.
type Report struct {
	Tries                   int // cases that were started
	StepsBefore, StepsAfter int
	BytesBefore, BytesAfter int // of the case's text
	Took                    time.Duration
	OutOfTime               bool // the budget ran out, so the result may not be minimal
}

// String returns the report as one line.
func (r Report) String() string {
	s := fmt.Sprintf("reduced from %d steps to %d, %d bytes to %d, in %d tries and %s",
		r.StepsBefore, r.StepsAfter, r.BytesBefore, r.BytesAfter, r.Tries, r.Took.Round(100*time.Millisecond))
	if r.OutOfTime {
		s += "; time ran out"
	}
	return s
}

// Case returns the smallest variant of c that satisfies shows, which c itself must. c is not changed. For a flaky failure the result may
// not be minimal, because one passing run makes a part count as necessary. Every call of shows has ended when Case returns.
func Case(ctx context.Context, c *scenario.Case, opts Options, shows Shows) (*scenario.Case, Report) {
	opts.Budget = cmp.Or(opts.Budget, DefaultBudget)
	opts.Parallel = cmp.Or(opts.Parallel, DefaultParallel)
	start := time.Now()
	ctx, cancel := context.WithTimeout(ctx, opts.Budget)
	defer cancel()
	original, err := verb.Validate(c)
	if err != nil {
		original = c.Clone()
	}
	t := &trials{ctx: ctx, original: original, opts: opts, runs: newRuns(shows, opts.Parallel+opts.Ahead), tried: map[string]bool{}}
	best := search(ctx, original, opts.Parallel, t.try)
	outOfTime := ctx.Err() != nil
	t.runs.stop()
	return best, Report{
		Tries: t.runs.started, Took: time.Since(start), OutOfTime: outOfTime,
		StepsBefore: len(original.StepList()), BytesBefore: len(scenario.Format(original)),
		StepsAfter: len(best.StepList()), BytesAfter: len(scenario.Format(best)),
	}
}
