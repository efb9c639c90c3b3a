package triage

import (
	"cmp"
	"context"
	"fmt"
	"math/bits"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/slotdiff/slotdiff/fuzz/input/effort"
	"github.com/slotdiff/slotdiff/fuzz/input/subject"
	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/harness/judge"
)

// This file has the steps that every failure of a [subject.Input] goes through: it is compared with the known bugs (screen), confirmed (prove),
// reduced, and filed in a [Finding].

// rules are the parts of triage that differ between kinds of input. A trace or a schedule can only fail, a case can also differ from the reference,
// and a step of a sheet has been ruled on before it gets here.
type rules interface {
	// prove has the judge try a failure, unless reruns could not change its outcome.
	prove(context.Context, *subject.Failure) proof
	// reduceIfWorthIt returns the proof of a smaller input, or the same proof if a reduction is not worth its time. It uses [job.reduceFailure].
	reduceIfWorthIt(context.Context, proof) proof
	// confirmSmaller tries a stage of a reduction, and reports whether it may replace the old proof. reduced is set for the result of a
	// reduction that was not stopped.
	confirmSmaller(_ context.Context, old *proof, small *subject.Failure, reduced bool) (_ proof, ok bool)
	// file adds a failure to the finding of its cause.
	file(context.Context, proof) *Finding
}

// job is the work on one reported failure, and on the crashes that come up on the way.
type job struct {
	*Triage
	rules  rules
	format subject.Format
	// origin is the candidate that started the job. It gives the seed and the episode.
	origin Candidate
	// search ends when the campaign stops searching. Failures are still confirmed after that.
	search context.Context
	// nth says that this is the nth failure with its signature in the campaign. It is zero for a stored reproducer.
	nth int
	// onTrial is the failure as it was seen, once its trial has begun. Only that one is a sighting; the stages of its reduction are not.
	onTrial *subject.Failure
	// screened are the known bugs that the failure has been compared with. likely is set if the failure needs the trigger of one of them, and so is
	// probably that bug.
	screened []*tracker.Bug
	likely   bool
	// announced is set if the failure is probably a known bug, and an earlier campaign has reported that bug.
	announced bool
	// hasResisted is set if this campaign has failed to reduce a failure with the same signature. Another try is then not worth pausing the search.
	hasResisted bool
	// shown is nil unless the failure has been shown before its reduction.
	shown followUp
	// others waits for the jobs of the crashes that come up on the way. err is the first error of any of these jobs.
	others *sync.WaitGroup
	err    *atomic.Pointer[error]
}

func (t *Triage) newJob(search context.Context, format subject.Format, origin Candidate) *job {
	j := &job{Triage: t, format: format, origin: origin, search: search, others: new(sync.WaitGroup), err: new(atomic.Pointer[error])}
	switch {
	case origin.judged != nil:
		j.rules = sheetRules{caseRules{j}}
	case origin.Case != nil:
		j.rules, j.format.ShrinksStrictly = caseRules{j}, true
	default:
		j.rules = traceRules{j}
	}
	return j
}

// sidesRace reports whether the input does not fix the timing of its steps, as in a schedule, and there is a live reference. Either side may then hit
// a race that the other misses on the same input.
func (j *job) sidesRace() bool { return j.format.LooseTiming && j.format.Reference.IsLive() }

func (j *job) fail(err error) {
	if err != nil {
		j.err.CompareAndSwap(nil, &err)
	}
}

func (j *job) wait() error {
	j.others.Wait()
	return *cmp.Or(j.err.Load(), new(error))
}

func (j *job) run(ctx context.Context, in subject.Input, r subject.Request) (target, reference subject.Run) {
	ctx, end := effort.Begin(ctx)
	defer end()
	target, reference, err := in.Run(ctx, r)
	if ctx.Err() == nil {
		j.fail(err)
	}
	return target, reference
}

// alwaysExamined is how many failures with one signature always get a trial and a reduction. Two bugs may look alike until they are reduced, so the
// 4th, the 8th, the 16th and so on get them too.
const alwaysExamined = 3

func (j *job) hasDoubled() bool { return j.nth > alwaysExamined && bits.OnesCount(uint(j.nth)) == 1 }

func (j *job) isDue() bool {
	sampled := j.nth <= alwaysExamined || j.hasDoubled() || j.bugs.IsStored()
	return !j.format.Given && j.search.Err() == nil && sampled
}

// triage returns the finding of a failure, or nil if it is a hit of a known bug.
func (j *job) triage(ctx context.Context, f *subject.Failure) (g *Finding) {
	if f = j.screen(ctx, f); f == nil { // the failure before it in the queue may have become a known bug
		return nil
	}
	entry, _ := j.failures.reported.Load(f.Signature)
	earlier, _ := entry.(*reported)
	if f.Shared != "" { // the reference has this failure too, while the same symptom may be new on another input
		earlier = nil
	}
	if earlier != nil && !j.isDue() {
		return j.countAs(earlier)
	}
	j.hasResisted = earlier != nil && !earlier.isSmall()
	var continued []byte
	if earlier != nil && earlier.isBetterStart(f) {
		f, continued = earlier.failure, earlier.text
	}
	p := j.rules.prove(ctx, f)
	if hints, ok := f.Evidence.(subject.Hints); ok && p.excused() {
		for _, feature := range hints.Suspects() {
			j.format.Avoid.Hit(feature)
		}
	}
	p = j.rules.reduceIfWorthIt(ctx, p)
	defer func() { j.shown.send(j.copy(g)) }()
	switch {
	case j.likely && !p.reduced:
		return nil
	case earlier != nil && !p.isSmall() && !p.excused():
		return j.countAs(earlier)
	}
	p.reducedFrom = continued
	return j.rules.file(ctx, p)
}

// reduceFailure shrinks the input of a confirmed failure. It returns the smallest input on which the judge still rules as before, together with the
// evidence for it. It shrinks until limit ends, and may go on confirming the result until ctx ends.
func (j *job) reduceFailure(ctx, limit context.Context, p proof) proof {
	const rounds = 2 // a second round runs if only an earlier stage was confirmed, or if it can avoid what has misled the first
	tries := 0
	for round := 0; round < rounds && !p.reduced && limit.Err() == nil; round++ {
		facts := p.forEngine()
		facts.OnlyTarget, facts.Strict = j.maySlip(&p), round > 0
		shrinking, end := effort.Begin(limit)
		stages, n, err := p.failure.Shrink(shrinking, facts, func(f *subject.Failure) { j.stray(ctx, f) })
		end()
		j.fail(err)
		tries += n
		small, stage := j.confirmSmallest(ctx, &p, stages, limit.Err() == nil)
		hasSlipped := j.maySlip(&p) && !facts.OnlyTarget
		if stage < 0 && (hasSlipped || j.format.ShrinksStrictly) {
			continue
		}
		if stage < 0 {
			break
		}
		small.original = p.original
		small.reduction = fmt.Sprintf("from %d steps to %d in %d runs", p.original.Input.Steps(), small.failure.Input.Steps(), tries)
		p = p.then(small)
		if stage == len(stages)-1 {
			break
		}
	}
	return p
}

// maySlip reports whether only the target fails on an input, although the reference has shown the same symptom on another. A reduction on the
// target alone would then tend toward that old bug, and lose the steps that show what is new.
func (j *job) maySlip(p *proof) bool {
	onlyTargetFails := p.trial.Ruling == judge.Confirmed && p.trial.OfOtherSide() == ""
	return onlyTargetFails && isSeparable(p.failure) && j.format.Register.Reference.Has(p.failure.Signature)
}

// confirmSmallest confirms the last and smallest stage of a reduction. If that fails, it tries larger stages, because a reduction may have followed a
// rare run, or a run that only looked stuck. stage is the index of the confirmed stage, or -1.
func (j *job) confirmSmallest(ctx context.Context, old *proof, stages []*subject.Failure, complete bool) (_ proof, stage int) {
	last := len(stages) - 1
	for _, at := range slices.Compact([]int{last, len(stages) * 2 / 3, len(stages) / 3}) {
		reduced := complete && at == last
		if last < 0 || at == 0 && !reduced {
			break
		}
		if p, ok := j.rules.confirmSmaller(ctx, old, stages[at], reduced); ok {
			return p, at
		}
	}
	return proof{}, -1
}
