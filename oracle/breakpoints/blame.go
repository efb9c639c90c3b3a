package breakpoints

import (
	"context"
	"fmt"

	"github.com/slotdiff/slotdiff/internal/runenv"
)

// pairsOfRuns is how often a failure must show with breakpoints, and not show without them, before the breakpoints are blamed. A failure that is in
// fact random is blamed on them in at most one trial of a thousand. A failure that the breakpoints cause only now and then is not recognized.
const pairsOfRuns = 5

// Cause reports whether a failure of the target shows only with breakpoints. If so, later servers get no breakpoints. shows must repeat the input on
// new servers that it starts in the given context. It reports whether the failure came again. s may be nil.
func (s *Set) Cause(ctx context.Context, failure string, shows func(context.Context) bool) bool {
	if s == nil || s.lines == nil {
		return false
	}
	without := s.Without(ctx)
	for range pairsOfRuns {
		if shows(without) || ctx.Err() != nil {
			return false
		}
		if _, isKnown := s.caused.Load(failure); isKnown {
			return true
		}
		if !s.showsWithAll(ctx, shows) || ctx.Err() != nil {
			return false
		}
	}
	s.caused.Store(failure, true)
	s.harm.CompareAndSwap(nil, new(fmt.Errorf("the target fails with breakpoints and not without (%s)", failure)))
	s.Off()
	return true
}

// Without returns a context whose servers get no breakpoint. s may be nil.
func (s *Set) Without(ctx context.Context) context.Context {
	if s == nil {
		return ctx
	}
	return runenv.With(ctx, func(env *runenv.Env) { env.BreakpointTable = s.table(emptyTable) })
}

// showsWithAll calls shows with a fresh copy of every breakpoint, even if the set is off.
func (s *Set) showsWithAll(ctx context.Context, shows func(context.Context) bool) bool {
	ctx, watch, err := s.Watch(ctx)
	if err != nil {
		return false // the failure then counts as the target's
	}
	s.trials.Store(watch.table, true)
	defer func() { _, _ = watch.End() }() // the hits do not matter
	return shows(ctx)
}

// Harm says how the breakpoints have made the target fail. It is nil unless [Set.Cause] has found that.
func (s *Set) Harm() error {
	if err := s.harm.Load(); err != nil {
		return *err
	}
	return nil
}
