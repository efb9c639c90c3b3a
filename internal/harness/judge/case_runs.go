package judge

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/slotdiff/slotdiff/harness/verdict"
)

// pool keeps the runs of a case under one configuration, so that every trial can use them.
type pool struct {
	run func(context.Context) *verdict.Result

	mu      sync.Mutex
	results []*verdict.Result
}

func (p *pool) all() []*verdict.Result {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.results)
}

// series returns a function that gives another run with each call, but never the observed one. It uses up the earlier runs first.
func (p *pool) series(observed *verdict.Result) func(context.Context) *verdict.Result {
	earlier := slices.DeleteFunc(p.all(), func(r *verdict.Result) bool { return r == observed })
	var calls atomic.Int64
	return func(ctx context.Context) *verdict.Result {
		if i := int(calls.Add(1)) - 1; i < len(earlier) {
			return earlier[i]
		}
		res := p.run(ctx)
		if ctx.Err() == nil {
			p.mu.Lock()
			defer p.mu.Unlock()
			p.results = append(p.results, res)
		}
		return res
	}
}

// furthest returns a run that passed if there is one, and of those the last with the most steps.
func (p *pool) furthest() (best *verdict.Result) {
	for _, r := range p.all() {
		if best == nil || NotPassed(best) && !NotPassed(r) || NotPassed(best) == NotPassed(r) && len(r.Steps) >= len(best.Steps) {
			best = r
		}
	}
	return best
}

// stepAt returns the step on a line, or nil if the run did not get there.
func stepAt(r *verdict.Result, line int) *verdict.Step {
	if at := slices.IndexFunc(r.Steps, func(st verdict.Step) bool { return st.Line == line }); at >= 0 {
		return &r.Steps[at]
	}
	return nil
}
