package breakpoints

import (
	"context"
	"fmt"

	"github.com/slotdiff/slotdiff/internal/base/runenv"
)

// pairsOfRuns is how often a failure must show with breakpoints, and stay away without them. One that is in fact random passes for theirs in at
// most one trial of a thousand. One that the breakpoints cause only now and then is not recognized.
const pairsOfRuns = 5

// Cause reports whether a failure of the target shows only with breakpoints. If so, later servers get none. shows repeats the input on new
// servers, which it starts in the given context, and reports whether the failure came again. s may be nil.
func (s *Set) Cause(ctx context.Context, failure string, shows func(context.Context) bool) bool {
	if s == nil || s.lines == nil {
		return false
	}
	without := runenv.With(ctx, func(env *runenv.Env) { env.BreakpointTable = s.table(emptyTable) })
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

// showsWithAll calls shows with the breakpoints that earlier servers have used up too, even if the set is off.
func (s *Set) showsWithAll(ctx context.Context, shows func(context.Context) bool) bool {
	all := make([]int, len(s.lines))
	for i := range all {
		all[i] = i
	}
	ctx, watch, err := s.Watch(ctx, all)
	if err != nil {
		return false // the failure then counts as the target's
	}
	s.trials.Store(watch.file.Name(), true)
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
