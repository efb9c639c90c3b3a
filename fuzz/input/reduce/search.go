package reduce

import (
	"context"
	"slices"

	"github.com/slotdiff/slotdiff/harness/scenario"
)

// candidate is a variant of the best case that the search wants tried.
type candidate struct {
	// build returns the variant. It is not called if the outcome is already known.
	build func() *scenario.Case
	// likely is set if the variant probably shows the fault. It decides what is run ahead, and never the result.
	likely bool
}

// hit is a candidate that shows the fault.
type hit struct {
	index int // in its batch
	c     *scenario.Case
}

// reducer is the state of one search.
type reducer struct {
	ctx   context.Context
	best  *scenario.Case
	batch int // how many parts are tried for removal in one batch
	try   func([]candidate) []hit
}

// search returns the smallest variant of c that it finds before ctx ends. It runs no case itself, but gives each batch of candidates to try, which
// returns the hits in order. The same hits always lead to the same next batch.
func search(ctx context.Context, c *scenario.Case, batch int, try func([]candidate) []hit) *scenario.Case {
	r := &reducer{ctx: ctx, best: c, batch: batch, try: try}
	for _, pass := range []func(){r.actors, r.steps, r.lines, r.words, r.slots, r.values, r.stepsAgain, r.rename} {
		if ctx.Err() == nil {
			pass()
		}
	}
	return r.best
}

// accept makes the first candidate that shows the fault the best case, and reports whether there is one.
func (r *reducer) accept(candidates ...candidate) bool {
	hits := r.try(candidates)
	if len(hits) > 0 {
		r.best = hits[0].c
	}
	return len(hits) > 0
}

// guess says whether a failure can probably do without a span of the n parts that are left. A wrong yes costs more time than a wrong no, because a
// case that lacks something that it needs may wait for a timeout.
type guess func(s Span, n int) bool

func never(Span, int) bool { return false }

// minimize finds a small subset of n parts that still fails. build returns the case with the parts that keep selects, based on the best
// case at the time of the call. It first drops all parts, then ever smaller chunks.
func (r *reducer) minimize(n int, seemsNeedless guess, build func(keep []bool) *scenario.Case) {
	left := make([]int, n)
	for i := range left {
		left[i] = i
	}
	keeping := func(parts []int, likely bool) candidate {
		return candidate{likely: likely, build: func() *scenario.Case {
			keep := make([]bool, n)
			for _, part := range parts {
				keep[part] = true
			}
			return build(keep)
		}}
	}
	if n == 0 || r.accept(keeping(nil, false)) {
		return
	}
	for batch := range Batches(r.ctx, r.batch, func() int { return len(left) }) {
		candidates := make([]candidate, len(batch))
		for i, span := range batch {
			candidates[i] = keeping(without(left, span), seemsNeedless(span, len(left)))
		}
		hits := r.try(candidates)
		var needless []Span
		for _, h := range hits {
			needless = append(needless, batch[h.index])
		}
		switch rest := without(left, needless...); {
		case len(hits) > 1 && r.accept(keeping(rest, true)):
			left = rest
		case len(hits) > 0: // a later pass retries the others
			left, r.best = without(left, needless[0]), hits[0].c
		}
	}
}

// without returns parts without some spans, which are in descending order.
func without(parts []int, spans ...Span) []int {
	out := slices.Clone(parts)
	for _, s := range spans {
		out = slices.Delete(out, s.Lo, s.Hi)
	}
	return out
}
