// Package inquiry asks one side whether it fails on a fuzzer's input as the other side did. Package judge decides how often to ask.
//
// It starts no server: the caller says how to run the input.
package inquiry

import (
	"context"

	"github.com/slotdiff/slotdiff/internal/harness/failure"
	"github.com/slotdiff/slotdiff/internal/harness/judge"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
)

// Answer is what an engine has found out by giving the reference an input again. A failure for which neither flag is set is new.
type Answer struct {
	// Inherited is set if the reference fails in the same way.
	Inherited bool
	// Varies is set for a difference if the reference gives the target's answer too.
	Varies bool
	// Reference is how the reference failed instead, if it did.
	Reference failure.Signature
	// Also are the other ways in which the target failed when it got the same input again.
	Also []failure.Signature
}

// Inquiry is a failure of one side, and the means to give the other side the same input.
type Inquiry struct {
	Seen failure.Signature
	// Other runs the input on fresh servers of the other side. The input ends where the failure came, because a new crash may look just
	// like an old one that needs more.
	Other func(context.Context) failure.Signature
	// Elsewhere, if not nil, reports whether the other side has had a failure on any input.
	Elsewhere func(failure.Signature) bool
	// SlowReruns leaves out the trial's reruns if the other side survives its first run.
	SlowReruns bool
}

// Confirm has the judge conduct a trial whose controls are runs of the other side. The first of them comes before any rerun, so that an
// inherited failure costs one run. The ruling is empty for a failure that only the target has.
func (q Inquiry) Confirm(ctx context.Context, trial judge.Trial) (judge.Tally, outcome.Outcome) {
	var first failure.Signature
	asked := trial.Seen.Shared
	if !asked && ctx.Err() == nil {
		first = q.Other(ctx)
		asked = ctx.Err() == nil
		trial.Seen.Shared = asked && first == q.Seen
	}
	trial.OfMemory = !trial.OfReference && q.Seen.OfMemory()
	if q.SlowReruns && first == "" {
		trial.Rerun = nil
	}
	trial.Control = func(ctx context.Context, n int, unstable bool) judge.Run {
		got := first
		if n > 0 {
			got = q.Other(ctx)
		}
		return judge.Run{Shared: got == q.Seen || unstable && got.Resembles(q.Seen)}
	}
	t := trial.Confirm(ctx)
	switch shared := t.Rule(trial.Class) == judge.Inherited; {
	case trial.OfReference && shared:
		return t, outcome.Inherited
	case trial.OfReference && asked:
		return t, outcome.Fixed
	case trial.OfReference:
		return t, outcome.ReferenceFails
	case shared:
		return t, outcome.InheritedUnsafe
	case !asked:
		return t, outcome.Unasked
	case t.Runs > 0 && t.Hits == 0 && q.Elsewhere != nil && q.Elsewhere(q.Seen): // this input does not cause it
		return t, outcome.InheritedUnsafe
	}
	return t, ""
}
