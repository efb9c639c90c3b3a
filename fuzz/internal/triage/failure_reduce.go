package triage

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/internal/effort"
	"github.com/slotdiff/slotdiff/fuzz/internal/subject"
	"github.com/slotdiff/slotdiff/fuzz/reduce"
	"github.com/slotdiff/slotdiff/internal/harness/judge"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
)

// isWorthReducing is true for a failure that may count. One that cannot is reduced only for a stored collection, or if it is
// frequent and the search can avoid its trigger.
func (j *job) isWorthReducing(p *proof) bool {
	switch o := p.outcome(); {
	case j.format.Given, j.isOnlyListed(p.failure):
		return false
	case j.format.Simulated:
		return true
	case !p.reproduced():
		return false
	case !isSeparable(p.failure): // its runs take seconds, and a smaller one would get the same ruling
		return p.trial.Ruling == judge.Confirmed && (o == "" || o.IsFixed() && !j.opts.OnlyNew) && !j.isOpen(p)
	case p.excused():
		return j.hasDoubled() && j.format.Avoid != nil || j.bugs.IsStored()
	default:
		return o != outcome.Sighted
	}
}

// reduceIfWorthIt reduces a failure within its time budget. The search is paused for a possible regression between two builds. Any other separable
// input is reduced during the search, and not after it.
func (j *job) reduceIfWorthIt(ctx context.Context, p proof) proof {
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
	if j.opts.OnlyNew && !p.excused() && !j.likely {
		defer PauseSearch(ctx)()
		limit = ctx
	}
	return j.reduceWithin(ctx, limit, cmp.Or(j.opts.ReduceBudget, reduce.DefaultBudget), p)
}

func (j *job) reduceWithin(ctx, limit context.Context, budget time.Duration, p proof) proof {
	limit, release := until(limit, j.reducing)
	defer release()
	limit, cancel := context.WithTimeout(limit, budget)
	defer cancel()
	return j.reduceFailure(ctx, limit, p)
}

// reduceFailure returns the proof of the smallest input that gets the same ruling. It shrinks until limit ends, and confirms until ctx does.
func (j *job) reduceFailure(ctx, limit context.Context, p proof) proof {
	const rounds = 2 // a second round runs if only an earlier stage was confirmed, or the first has slipped to an old bug
	tries := 0
	for round := 0; round < rounds && !p.reduced && limit.Err() == nil; round++ {
		facts := p.forEngine()
		facts.OnlyTarget = j.maySlip(&p)
		shrinking, end := effort.Begin(limit)
		stages, n, err := p.failure.Shrink(shrinking, facts, func(f *subject.Failure) { j.stray(ctx, f) })
		end()
		j.fail(err)
		tries += n
		small, ok := j.confirmSmallest(ctx, &p, stages, limit.Err() == nil)
		if hasSlipped := j.maySlip(&p) && !facts.OnlyTarget; !ok && hasSlipped {
			continue
		}
		if !ok {
			break
		}
		small.original = p.original
		small.reduction = fmt.Sprintf("from %d steps to %d in %d runs", p.original.Input.Steps(), small.failure.Input.Steps(), tries)
		p = p.then(small)
	}
	return p
}

// maySlip reports whether only the target fails on an input, although the reference has shown the same symptom on another. A reduction on the
// target alone would then tend toward that old bug, and lose the steps that show what is new.
func (j *job) maySlip(p *proof) bool {
	onlyTargetFails := p.trial.Ruling == judge.Confirmed && p.trial.OfOtherSide() == ""
	return onlyTargetFails && isSeparable(p.failure) && j.format.Register.Reference.Has(p.failure.Signature)
}

// confirmSmallest confirms the last stage of a reduction. It falls back to earlier stages, because a reduction may have followed a rare run, or one
// that only looked stuck.
func (j *job) confirmSmallest(ctx context.Context, old *proof, stages []*subject.Failure, complete bool) (_ proof, ok bool) {
	last := len(stages) - 1
	for _, at := range slices.Compact([]int{last, len(stages) * 2 / 3, len(stages) / 3}) {
		reduced := complete && at == last
		if last < 0 || at == 0 && !reduced {
			break
		}
		p := j.confirm(ctx, stages[at], reduced || stages[at].Input.Steps() <= subject.FewSteps)
		if p.reduced = reduced; p.asSeen && old.asSeen || p.replaces(old) {
			return p, true
		}
	}
	return proof{}, false
}

// replaces reports whether the proof of a smaller input may take the place of another. A reduction can slip from a new bug to an old one
// with the same symptom, so it excuses only an input that the reference has not survived.
func (p *proof) replaces(old *proof) bool {
	switch {
	case !p.reproduced() || p.trial.OutOfTime:
		return false
	case p.trial.Ruling == judge.Inherited:
		return old.trial.Ruling != judge.Confirmed || isSeparable(p.failure) && old.trial.OfOtherSide() != ""
	}
	return p.trial.Ruling == judge.Confirmed
}
