package judge

import (
	"context"
	"slices"
	"sync"

	"github.com/slotdiff/slotdiff/internal/harness/failure"
	"github.com/slotdiff/slotdiff/internal/harness/refkind"
	"github.com/slotdiff/slotdiff/internal/harness/register"
	"github.com/slotdiff/slotdiff/oracle"
)

// Builds are the watched drivers of a run. Reference is nil if there is none that may be asked.
type Builds struct {
	Reference, Target oracle.Driver
	// Kind is the kind of the reference, even if that may not be asked.
	Kind refkind.Kind
}

// TryRow rules on a row of the register that no engine has brought to trial, such as a crash in a probe or at a server's exit.
func TryRow(ctx context.Context, b Builds, row register.Row, p Policy) Trial {
	r, want := register.Of(b.Reference, b.Target), row.Signature
	o := Observation{Place: row.Input.Name, Class: Fatal, Duty: Survive, Seen: Sample{Target: Shown{Failure: want}}}
	o.Reduced = b.Kind == refkind.OtherBuild
	if want == failure.Stall {
		o.Class, o.Duty = Broken, DutyOfStall(b.Kind)
	}
	if hasSameFailure(r.Reference, row) {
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
	if row.Input.Name == "" { // only a failure that needs no input can reproduce, and it does so at once
		p.Limit = laterRound
	}
	if trial, ok := CausedByBreakpoints(ctx, in, o); ok {
		return trial
	}
	return Try(ctx, in, o, p)
}

// hasSameFailure reports whether a build has the failure of a row on the same input. If the input is not known, any input counts.
func hasSameFailure(b *register.Build, row register.Row) bool {
	if row.Input.Name == "" {
		return !row.Signature.Vague() && b.Has(row.Signature)
	}
	return slices.ContainsFunc(b.On(row.Input.Name), func(other register.Row) bool { return other.Signature.SamePlace(row.Signature) })
}

// Counterpart returns the wanted failure if the reference has had it, or else one that the target has not had, which may be the same
// under another name.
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
