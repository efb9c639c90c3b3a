package reduce

import (
	"context"
	"slices"
	"sync"

	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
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
	good := make([]bool, len(candidates))
	var wg sync.WaitGroup
	room := make(chan struct{}, r.parallel)
	for i, c := range candidates {
		if c == nil || r.ctx.Err() != nil {
			continue
		}
		parsed, err := runner.Validate(c)
		if err != nil {
			continue
		}
		text := string(scenario.Format(parsed))
		if r.tried[text] {
			continue
		}
		r.tried[text] = true
		r.tries++
		candidates[i] = parsed
		wg.Go(func() {
			room <- struct{}{}
			defer func() { <-room }()
			// An interrupted run proves nothing.
			good[i] = r.shows(r.ctx, parsed) && r.ctx.Err() == nil
		})
	}
	wg.Wait()
	var out []int
	for i, ok := range good {
		if ok {
			out = append(out, i)
		}
	}
	return out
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
	if n == 0 {
		return
	}
	keep := make([]bool, n)
	if r.accept(build(keep)) {
		return
	}
	for i := range keep {
		keep[i] = true
	}
	for size := (n + 1) / 2; size >= 1 && n > 1; size /= 2 {
		for r.pass(keep, size, build) && size == 1 {
		}
		if r.ctx.Err() != nil {
			return
		}
	}
}

// pass tries to drop each chunk of size remaining parts, and reports whether it dropped any.
func (r *reducer) pass(keep []bool, size int, build func([]bool) *scenario.Case) bool {
	var left []int
	for i, k := range keep {
		if k {
			left = append(left, i)
		}
	}
	if len(left) <= size && len(left) > 1 {
		return false // dropping all was already tried
	}
	runs := slices.Collect(slices.Chunk(left, size))
	dropped := false
	for len(runs) > 0 && r.ctx.Err() == nil {
		wave := runs[:min(len(runs), r.parallel)]
		runs = runs[len(wave):]
		candidates := make([]*scenario.Case, len(wave))
		for i, run := range wave {
			candidates[i] = build(without(keep, run))
		}
		good := r.try(candidates)
		if len(good) == 0 {
			continue
		}
		dropped = true
		if len(good) > 1 {
			all := slices.Clone(keep)
			for _, i := range good {
				all = without(all, wave[i])
			}
			if r.accept(build(all)) {
				copy(keep, all)
				continue
			}
			// They cannot all be dropped together, so the others are retried.
			for _, i := range good[1:] {
				runs = append(runs, wave[i])
			}
		}
		copy(keep, without(keep, wave[good[0]]))
		r.best = candidates[good[0]]
	}
	return dropped
}

func without(keep []bool, run []int) []bool {
	out := slices.Clone(keep)
	for _, i := range run {
		out[i] = false
	}
	return out
}
