// Package inquiry asks one side whether it fails on a fuzzer's input as the other side did. Package judge decides how often to ask.
//
// It starts no server: the caller says how to run the input.
package inquiry

import (
	"context"
	"strings"

	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/internal/harness/judge"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
)

// Failure is a crash, a hang or a broken invariant. It is equal for servers that fail in the same way, whichever side they are on. The
// zero value stands for a server that has survived.
type Failure struct {
	kind cause.Kind
	how  string
}

// Of returns a failure. For a crash, how is the key of its report. All hangs look alike. What the message of an invariant quotes is
// left out, because a server complains of whichever broken line comes first.
func Of(kind cause.Kind, how string) Failure {
	switch kind {
	case cause.OracleCrash, cause.TargetCrash:
		return Failure{cause.TargetCrash, how}
	case cause.OracleHang, cause.TargetHang:
		return Failure{kind: cause.TargetHang}
	case cause.OracleCorrupt, cause.Invariant:
		how, _, _ = strings.Cut(how, `"`)
		return Failure{cause.Invariant, how}
	case cause.Divergence:
	}
	return Failure{}
}

// fatal reports whether a server is beyond use: it has crashed, hangs, or sends bytes that package resp cannot read.
func (f Failure) fatal() bool {
	return f.kind == cause.TargetCrash || f.kind == cause.TargetHang || strings.Contains(f.how, ": resp: ")
}

// String is "lives", or the kind of failure and how it came.
func (f Failure) String() string {
	if f.kind == "" {
		return "lives"
	}
	return strings.TrimSpace(strings.TrimPrefix(string(f.kind), "target-") + " " + f.how)
}

// Answer is what an engine has found out by giving the reference an input again. A failure for which neither flag is set is new.
type Answer struct {
	// Inherited is set if the reference fails in the same way.
	Inherited bool
	// Varies is set for a difference if the reference gives the target's answer too.
	Varies bool
	// Reference is how the reference failed instead, if it did.
	Reference Failure
	// Also are the other ways in which the target failed when it got the same input again.
	Also []Failure
}

// Inquiry is a failure of one side, and the means to give the other side the same input.
type Inquiry struct {
	Seen Failure
	// Other runs the input on fresh servers of the other side. The input ends where the failure came, because a new crash may look just
	// like an old one that needs more.
	Other func(context.Context) Failure
	// Elsewhere, if not nil, reports whether the other side has had a failure on any input.
	Elsewhere func(Failure) bool
	// SlowReruns leaves out the trial's reruns if the other side survives its first run.
	SlowReruns bool
}

// Confirm has the judge conduct a trial whose controls are runs of the other side. The first of them comes before any rerun, so that an
// inherited failure costs one run. The ruling is empty for a failure that only the target has.
func (q Inquiry) Confirm(ctx context.Context, trial judge.Trial) (judge.Tally, outcome.Outcome) {
	var first Failure
	asked := trial.Seen.Shared
	if !asked && ctx.Err() == nil {
		first = q.Other(ctx)
		asked = ctx.Err() == nil
		trial.Seen.Shared = asked && first == q.Seen
	}
	if q.SlowReruns && first == (Failure{}) {
		trial.Rerun = nil
	}
	trial.Control = func(ctx context.Context, n int, unstable bool) judge.Run {
		got := first
		if n > 0 {
			got = q.Other(ctx)
		}
		// An input that corrupts memory makes a server crash now here and now there, hang, or send garbage. The way then says nothing.
		return judge.Run{Shared: got == q.Seen || unstable && (got.kind == q.Seen.kind || got.fatal() && q.Seen.fatal())}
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
