package judge

import (
	"context"
	"slices"
	"sync"

	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/oracle"
)

// Builds are the drivers of a run's two sides, whose failures the run's register records. Reference is nil if no reference may be run.
type Builds struct {
	Reference, Target oracle.Driver
	// Kind is the kind of the run's reference, even if Reference is nil.
	Kind refkind.Kind
}

// TryRow reruns and rules on a failure that the run's register has recorded but no case or engine has reported, such as a crash in a probe or at a
// server's exit.
func TryRow(ctx context.Context, b Builds, row register.Row, p Policy) Trial {
	r, want := register.Of(b.Reference, b.Target), row.Signature
	o := Observation{Place: row.Input.Name, Class: Fatal, Duty: Survive, Seen: Sample{Target: Shown{Failure: want}}}
	o.Reduced = b.Kind == refkind.OtherBuild
	if want == failure.Stall {
		o.Class, o.Duty = Broken, DutyOfStall(b.Kind)
	}
	if row.Earlier && !want.Crashed() && !want.Leaks() { // only the engine that saw it knew whether the machine or the input was to blame
		o.Class, o.Duty = Broken, Conform
	}
	if r.IsShared(row) {
		o.Seen.Reference.Failure = want
	} else {
		o.Seen.Reference.Unfinished = b.Reference != nil // the register has no evidence that the reference survives the input
	}
	in := Input{Register: r, Name: row.Input.Name, Parallel: laterRound}
	in.Rerun = func(ctx context.Context) (s Sample) {
		var theirs []failure.Signature
		var wg sync.WaitGroup
		if b.Reference != nil {
			wg.Go(func() { theirs = row.Input.Again(ctx, b.Reference) })
		}
		ours := row.Input.Again(ctx, b.Target)
		wg.Wait()
		if slices.ContainsFunc(ours, want.SamePlace) {
			s.Target.Failure = want
		}
		s.Reference.Failure = Counterpart(want, ours, theirs)
		return s
	}
	if row.Input.Name == "" || row.Input.Repeat == nil { // the input is unknown: only a failure that needs none can reproduce, and it does so at once
		p.Limit = laterRound
	}
	if trial, ok := CausedByBreakpoints(ctx, in, o); ok {
		return trial
	}
	return Try(ctx, in, o, p)
}

// Counterpart returns the reference's failure that corresponds to want, a failure of the target. ours and theirs are the failures of the target and of
// the reference in one rerun. If the reference has failed in the same place, that is want itself. Otherwise it is a failure that only the reference
// had, which may be the same bug with another signature, or "".
func Counterpart(want failure.Signature, ours, theirs []failure.Signature) (renamed failure.Signature) {
	for _, s := range theirs {
		if s.SamePlace(want) {
			return want
		}
		if !slices.ContainsFunc(ours, s.SamePlace) {
			renamed = s
		}
	}
	return renamed
}
