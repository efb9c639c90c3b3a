package triage

import (
	"cmp"
	"context"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/reduce"
	"github.com/slotdiff/slotdiff/fuzz/input/subject"
	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
)

// isWorthReducing reports whether a failure is reduced. One that may fail the campaign is. An inherited one is reduced only for --bugs, or if it is
// frequent and the search could then avoid its trigger.
func (j *job) isWorthReducing(p *proof) bool {
	switch o := p.outcome(); {
	case j.format.Given, j.isOnlyListed(p.failure):
		return false
	case j.format.Simulated:
		return true
	case !p.reproduced():
		return false
	case !isSeparable(p.failure): // its runs take seconds, and a smaller input would get the same ruling
		isFailingFix := o.IsFixed() && j.reference != refkind.OtherBuild // between two builds, a fix passes
		mayFail := o == "" || isFailingFix
		return p.trial.Ruling == judge.Confirmed && mayFail && !j.isOpen(p)
	case p.excused():
		return j.hasDoubled() && j.format.Avoid != nil || j.bugs.IsStored()
	default:
		return o != outcome.Sighted && o != outcome.Undecided
	}
}

// reduceIfWorthIt reduces a failure within its time budget. The search pauses meanwhile if the failure may be a regression between two builds, or is a
// new bug under --bugs. Any other separable input is reduced beside the search, and its reduction ends when the search does.
func (j traceRules) reduceIfWorthIt(ctx context.Context, p proof) proof {
	if !j.isWorthReducing(&p) {
		return p
	}
	if !isSeparable(p.failure) {
		return j.reduceWithin(ctx, ctx, j.reduceOptions().Budget, p)
	}
	if p.excused() {
		if _, taken := j.failures.beingReduced.LoadOrStore(p.failure.Signature, true); taken {
			return p
		}
		defer j.failures.beingReduced.Delete(p.failure.Signature)
	}
	if !j.likely && (!p.excused() || j.bugs.IsStored()) {
		j.failures.reductions.Add(1)
		defer j.failures.reductions.Add(-1)
	}
	limit := j.search
	mayBeNewBug := j.bugs.IsStored() && !j.hasResisted
	isUrgent := j.reference == refkind.OtherBuild || mayBeNewBug
	if isUrgent && !p.excused() && !j.likely {
		defer PauseSearch(ctx)()
		limit = ctx
	}
	return j.reduceWithin(ctx, limit, cmp.Or(j.opts.ReduceBudget, reduce.DefaultBudget), p)
}

func (j *job) reduceWithin(ctx, limit context.Context, budget time.Duration, p proof) proof {
	limit, release := until(limit, j.reducing)
	defer release()
	if j.wantsPreview(limit) {
		j.shown = j.previewTrace(&p)
	}
	limit, cancel := context.WithTimeout(limit, budget)
	defer cancel()
	return j.reduceFailure(ctx, limit, p)
}

func (j traceRules) confirmSmaller(ctx context.Context, old *proof, small *subject.Failure, reduced bool) (_ proof, ok bool) {
	p := j.confirm(ctx, small, reduced || small.Input.Steps() <= subject.FewSteps)
	p.reduced = reduced
	return p, p.asSeen && old.asSeen || p.replaces(old)
}

// replaces reports whether p, the proof of a smaller input, may take the place of old. A reduction can slip from a new bug to an old one with the same
// symptom. So an inherited p replaces a confirmed old only if the reference has failed on the larger input too.
func (p *proof) replaces(old *proof) bool {
	switch {
	case !p.reproduced() || p.trial.OutOfTime:
		return false
	case p.trial.Ruling == judge.Inherited:
		return old.trial.Ruling != judge.Confirmed || isSeparable(p.failure) && old.trial.OfOtherSide() != ""
	}
	return p.trial.Ruling == judge.Confirmed
}
