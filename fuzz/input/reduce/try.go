package reduce

import (
	"context"
	"slices"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/internal/parallel"
)

type reducer struct {
	ctx      context.Context
	best     *scenario.Case
	parallel int
	shows    Shows
	tried    map[string]bool // the texts of the cases that were run
	tries    int
}

// try runs candidates in parallel and returns the indexes of those that fail. It skips those that are nil, invalid or already tried.
func (r *reducer) try(candidates []*scenario.Case) []int {
	var fresh []int
	for i, c := range candidates {
		if c == nil || r.ctx.Err() != nil {
			continue
		}
		parsed, err := verb.Validate(c)
		if err != nil {
			continue
		}
		text := string(scenario.Format(parsed))
		if r.tried[text] {
			continue
		}
		r.tried[text] = true
		r.tries++
		candidates[i], fresh = parsed, append(fresh, i)
	}
	// An interrupted run proves nothing, and Repeat leaves it out.
	return slices.Concat(parallel.Repeat(r.ctx, len(fresh), r.parallel, func(k int) []int {
		if r.shows(r.ctx, candidates[fresh[k]]) {
			return fresh[k : k+1]
		}
		return nil
	})...)
}

// accept makes c the best if it shows the fault.
func (r *reducer) accept(c *scenario.Case) bool {
	list := []*scenario.Case{c}
	if len(r.try(list)) == 0 {
		return false
	}
	r.best = list[0]
	return true
}

// minimize finds a small subset of n parts that still fails. build returns the case with the parts that keep selects, based on the best
// case at the time of the call. It first drops all parts, then ever smaller chunks.
func (r *reducer) minimize(n int, build func(keep []bool) *scenario.Case) {
	if n == 0 || r.accept(build(make([]bool, n))) {
		return
	}
	left := make([]int, n)
	for i := range left {
		left[i] = i
	}
	caseOf := func(parts []int) *scenario.Case {
		keep := make([]bool, n)
		for _, part := range parts {
			keep[part] = true
		}
		return build(keep)
	}
	for batch := range Batches(r.ctx, r.parallel, func() int { return len(left) }) {
		candidates := make([]*scenario.Case, len(batch))
		for i := range batch {
			candidates[i] = caseOf(without(left, batch, i))
		}
		switch good := r.try(candidates); {
		case len(good) > 1 && r.accept(caseOf(without(left, batch, good...))):
			left = without(left, batch, good...)
		case len(good) > 0: // a later pass retries the others
			left, r.best = without(left, batch, good[0]), candidates[good[0]]
		}
	}
}

// without returns parts without some spans of a batch, which are in descending order.
func without(parts []int, batch []Span, indexes ...int) []int {
	out := slices.Clone(parts)
	for _, i := range indexes {
		out = slices.Delete(out, batch[i].Lo, batch[i].Hi)
	}
	return out
}
