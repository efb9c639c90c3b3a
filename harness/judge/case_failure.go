package judge

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/scenario/profile"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// incident is a crash, a hang, a broken invariant or a failed set-up of one side in a run. It is zero if there is none.
type incident struct {
	Shown
	step *verdict.Step
	// timing is set if a busy machine may have caused the failure, as with a timeout or a kill for lack of memory.
	timing bool
	// byReference is set if the node that has failed is one of the reference's in the target's mixed cluster.
	byReference bool
}

// failures lists a side's failures that no baseline accepts. Only a run of two builds continues after the first.
func failures(r *verdict.Result, side verdict.Source) (out []incident) {
	for i := range r.Steps {
		st := &r.Steps[i]
		f := incident{Step: StepOf(st), step: st}
		switch a := answerOf(st, side); {
		case st.Verdict == verdict.Skip && failedSetUp(r, side):
			f.Failure, f.timing = failure.SetUp, true
		case !a.ServerFailed() || st.Verdict == verdict.Known:
			continue
		default:
			f.Failure = SignatureOf(r, st, side)
			f.timing = a.Fault.Timing || f.Failure.LackedMemory()
			f.byReference = cmp.Or(r.Sides[side], new(verdict.Side)).RanReference(a.Fault.Node)
		}
		out = append(out, f)
	}
	return out
}

// SignatureOf returns the signature of a side's failure in a step, such as the error and the innermost functions of a crash. It is empty if that side
// did not fail there.
func SignatureOf(r *verdict.Result, st *verdict.Step, side verdict.Source) failure.Signature {
	a := answerOf(st, side)
	if a == nil || a.Fault == nil {
		return ""
	}
	return failure.Of(a.Fault, cmp.Or(r.Sides[side], new(verdict.Side)).NodeLogs[a.Fault.Node])
}

// StepOf returns the position of a step in its case, for [Shown].Step. That is the step's line, and for the checks at the end a number above every
// line.
func StepOf(st *verdict.Step) int { return cmp.Or(st.Line, afterLastLine) }

func answerOf(st *verdict.Step, side verdict.Source) *verdict.Answer {
	if side == verdict.Oracle {
		return st.Oracle
	}
	return st.Target
}

// failedSetUp reports whether a run has ended because the topology could not be built on a side.
func failedSetUp(r *verdict.Result, side verdict.Source) bool {
	return slices.ContainsFunc(r.Causes, func(v verdict.Cause) bool {
		return v.Kind == verdict.SetUp && v.Known == "" && strings.HasSuffix(v.Key, causekey.InReference) == (side == verdict.Oracle)
	})
}

func first(list []incident, is func(incident) bool) incident {
	if at := slices.IndexFunc(list, is); at >= 0 {
		return list[at]
	}
	return incident{}
}

// find returns a side's first failure with the given signature, or the zero incident.
func find(r *verdict.Result, side verdict.Source, signature failure.Signature) incident {
	return first(failures(r, side), func(f incident) bool { return f.Failure == signature })
}

// failure returns a side's failure in the observed step.
func (o observation) failure(side verdict.Source) incident {
	return first(failures(o.run, side), func(f incident) bool { return f.step == o.step })
}

// tryFailure runs the trial for the failure f of the side named by accused. If a side fails several times in a rerun, the failure with the same
// signature counts, or else the one at the same step.
func (c *Case) tryFailure(ctx context.Context, o observation, f incident, accused verdict.Source) Tally {
	shown := func(r *verdict.Result, side verdict.Source) Shown {
		got := find(r, side, f.Failure)
		if got.step == nil {
			got = first(failures(r, side), func(other incident) bool { return other.Step == f.Step })
		}
		if got.Failure.Crashed() && c.cells(got.step.Line, answerOf(got.step, side)) != nil { // each cell is a separate input
			got.Answer = answerOf(got.step, side).Lines
		}
		got.Unfinished = got.step == nil && !reaches(r, side, f.Step)
		return got.Shown
	}
	q := question{
		policy: c.policy(roundSize), control: verdict.Oracle,
		Class: Fatal, MustReturn: f.timing, Reduced: c.Pair != nil,
	}
	if f.timing {
		q.Class = c.answerClass()
	}
	if f.byReference && c.Pair == nil { // it is confirmed as the target's doing only if it comes again
		q.MustReturn = true
	}
	if accused == verdict.Oracle {
		q.OfReference, q.MustReturn, q.control = true, true, verdict.Target
	}
	if o.step.Target == nil || f.Failure == failure.SetUp && c.Pair == nil { // a trusted reference is set up as written, so no need to run it
		q.control = ""
	}
	q.read = func(r *verdict.Result) Sample {
		// Unless the sides are two builds, any failure of the same side in a rerun confirms the observed one.
		hit := c.Pair == nil && q.accusedFails(r)
		return Sample{Reference: shown(r, verdict.Oracle), Target: shown(r, verdict.Target), Hit: hit}
	}
	return c.keep(c.try(ctx, o, q))
}

// reaches reports whether a side has executed a step of a run.
func reaches(r *verdict.Result, side verdict.Source, step int) bool {
	return slices.ContainsFunc(r.Steps, func(st verdict.Step) bool {
		return answerOf(&st, side) != nil && (r.End != "" || StepOf(&st) >= step)
	})
}

// ruleOnTarget rules on a failure of the target.
func (c *Case) ruleOnTarget(ctx context.Context, o observation, f incident) (outcome.Outcome, Tally) {
	t := c.tryFailure(ctx, o, f, verdict.Target)
	switch {
	case t.Ruling == Inherited && f.Failure == failure.SetUp:
		return outcome.Retried, t
	case f.byReference && c.Pair == nil && t.vanished():
		return f.vanishedInMix(), t
	case t.Ruling == Inherited && c.reruns.results[0].Sides[verdict.Oracle] == nil:
		return outcome.InheritedUnsafe, t
	case t.Ruling == Inherited:
		return outcome.Inherited, t
	case c.authorityUnasked(o, t):
		o.step.Outcome = outcome.Unasked
	}
	return c.outcomeOf(o, t), t
}

// vanishedInMix returns the outcome of a failure that the reference's node has had once in the target's mixed cluster, and never in a cluster of its
// own. A busy machine explains a node that was late. Anything else may be the effect of what the target has sent.
func (f incident) vanishedInMix() outcome.Outcome {
	if f.timing {
		return outcome.Retried
	}
	return outcome.Unconfirmed
}

// ruleOnReference rules on a failure of the reference. That failure ends the run for both sides, so the target then runs the case alone. Any failure
// of the target in that run gets its own ruling.
func (c *Case) ruleOnReference(ctx context.Context, o observation, f incident) (outcome.Outcome, Tally) {
	switch t := c.tryFailure(ctx, o, f, verdict.Oracle); {
	case f.Failure == failure.SetUp && t.Hits == t.Runs:
		return outcome.ReferenceStops, t
	case f.Failure == failure.SetUp, t.vanished():
		return outcome.Retried, t
	case t.Ruling == Fixed && t.Controls == 0 && c.Target != nil: // the reference's failure has ended every rerun, so the target must run alone
		c.targets.series(c.Target, nil)(ctx)
		return outcome.Fixed, t
	default:
		return map[Ruling]outcome.Outcome{Inherited: outcome.Inherited, Fixed: outcome.Fixed}[t.Ruling], t
	}
}

// Urgent reports whether a result is judged at once, instead of later on a quiet machine. That holds for a failure that load cannot cause, such as a
// crash, if it is the reference's or if the case is unsafe. One side has not run in such a result, so no other case can confirm it.
func Urgent(r *verdict.Result) bool {
	certain := func(f incident) bool { return !f.timing }
	return slices.ContainsFunc(failures(r, verdict.Oracle), certain) && r.Verdict == verdict.OracleFault ||
		slices.ContainsFunc(failures(r, verdict.Target), certain) && r.Profile == profile.Unsafe
}

// accusedFails reports whether the side that is on trial has gone wrong in a run, in whatever way.
func (q *question) accusedFails(r *verdict.Result) bool {
	if q.OfReference {
		return inconclusive(r)
	}
	return failed(r) || r.TargetFailed()
}

// authorityUnasked reports whether the time ran out before the live, trusted reference was sent the step at which the target failed. It is then
// unknown whether the reference fails there too.
func (c *Case) authorityUnasked(o observation, t Tally) bool {
	isTrusted := c.Pair == nil && c.Reference != nil
	wasAsked := t.Controls > 0 || o.step.Oracle != nil
	return isTrusted && !wasAsked && t.OutOfTime
}

// vanished reports whether a trial has run to its end, and neither side has shown the failure again.
func (t Tally) vanished() bool {
	hasEnded := t.Runs > 0 && !t.OutOfTime
	shownAgain := t.Hits > 0 || t.Ruling == Inherited
	return hasEnded && !shownAgain
}
