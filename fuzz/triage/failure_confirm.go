package triage

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/subject"
	"github.com/slotdiff/slotdiff/fuzz/triage/confirm"
	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/parallel"
)

// proof is a failure together with the evidence for it: its trial, and how far its input was reduced.
type proof struct {
	// failure comes from a run of the input that was tried. original is the failure before any reduction.
	failure, original *subject.Failure
	trial             judge.Trial
	// trials has the samples of this trial, and of the trials of earlier, larger inputs.
	trials outcome.Trials
	began  time.Time
	// asSeen is set if the failure was ruled on from the run that showed it, without reruns.
	asSeen bool
	// referenceRan is set if the reference has run this very input, up to the point of the failure.
	referenceRan bool
	// reduced is set if the input is minimal, and reduction says how it got smaller.
	reduced   bool
	reduction string
	// realTime says how often the input fails in real time, such as "3 of 3 runs". It is empty if that was not tried.
	realTime string
	// reducedFrom is the reproducer of an earlier failure whose unfinished reduction this one has continued, or nil.
	reducedFrom []byte
	// row names the failure's row in the table of known bugs, or is empty. listed is the trigger under which the baseline accepts the failure, or nil.
	row    string
	listed *string
	// ofTable is set if the input is the trace that the table of known bugs has for row.
	ofTable bool
}

// then returns later, the proof from a later trial, with the samples of p put before its own, and with the start time of p.
func (p *proof) then(later proof) proof {
	later.trials, later.began = slices.Concat(p.trials, later.trials), p.began
	return later
}

// outcome returns what the failure counts as, such as inherited. It is empty for a failure of the target that nothing excuses.
func (p *proof) outcome() outcome.Outcome {
	switch f := p.failure; {
	case !f.Cause.Kind.OfOracle():
		return p.trial.Outcome()
	case f.Control || p.trial.Shared > 0:
		return ofReference(f.Signature, f.Signature)
	default:
		return ofReference(f.Signature, "")
	}
}

// excused reports whether the failure passes because the reference has it too. An inherited failure with the outcome [outcome.InheritedUnsafe] does
// not pass.
func (p *proof) excused() bool {
	return p.trial.Ruling == judge.Inherited && p.outcome() != outcome.InheritedUnsafe
}

// reproduced reports whether the failure has reproduced on either side.
func (p *proof) reproduced() bool { return p.trial.Hits+p.trial.Shared > 0 }

// counts reports whether the failure has reproduced, and nothing excuses it.
func (p *proof) counts() bool {
	o := p.outcome()
	if o == outcome.InheritedUnsafe { // the reference's failure is no excuse for it
		return true
	}
	reproduced := p.trial.Ruling == judge.Confirmed && p.trial.Hits > 0
	return reproduced && o != outcome.Undecided
}

func (p *proof) isSmall() bool { return p.reduced || p.failure.Input.Steps() <= subject.FewSteps }

// prove has the judge try a failure. If it does not reproduce, the engine's alternative inputs are tried.
func (j traceRules) prove(ctx context.Context, f *subject.Failure) proof {
	if j.situationOf(f).Plan().RealTimeFirst && !j.isOnlyListed(f) {
		f = cmp.Or(j.hangInRealTime(ctx, f), f)
	}
	j.onTrial = f
	p := j.confirm(ctx, f, false)
	if hints, ok := f.Evidence.(subject.Hints); ok && !p.reproduced() && !p.asSeen {
		for _, other := range hints.Alternatives() {
			if !p.reproduced() && !p.trial.OutOfTime && j.deservesTrial(ctx, &p, other) {
				p = p.then(j.confirm(ctx, other, false))
			}
		}
	}
	return p
}

// hangInRealTime runs the input of a stall in real time, without slotdiff's library in the server. It returns the hang that this causes, or nil. The
// hang then replaces the stall in the run's register of failures. Any other failure of that run gets a job of its own.
func (j *job) hangInRealTime(ctx context.Context, stall *subject.Failure) *subject.Failure {
	run, _ := j.run(ctx, stall.Input, subject.Request{Target: true, RealTime: true})
	at := slices.IndexFunc(run.Failures, func(f *subject.Failure) bool { return f.Signature.Halts() })
	for i, f := range run.Failures {
		if i != at {
			j.branch(ctx, f)
		}
	}
	if at < 0 {
		return nil
	}
	judge.Enter(j.format.Register, stall.Signature, outcome.Duplicate)
	return run.Failures[at]
}

// reopeningRuns is how often the target runs an alternative to an input whose failure has been ruled inherited. An engine offers an alternative to
// make a failure more reliable. Six runs show a failure that comes in every second run with a chance of 98 %.
const reopeningRuns = 6

// deservesTrial reports whether other, an alternative to the input of p, gets a trial too. Between two builds a trial takes dozens of runs of each. So
// if the reference has had the same failure, the alternative must first show it on the target in a few runs.
func (j *job) deservesTrial(ctx context.Context, p *proof, other *subject.Failure) bool {
	if j.reference != refkind.OtherBuild || !p.excused() || !j.format.Register.Reference.Has(other.Signature) {
		return true
	}
	s := &sampler{job: j, seen: other}
	runs := parallel.Repeat(ctx, reopeningRuns, reopeningRuns, func(int) bool {
		accused, _ := s.sample(ctx, subject.Request{Target: true})
		return accused.Hit
	})
	return slices.Contains(runs, true) || ctx.Err() != nil
}

// needsReruns reports whether reruns could change the outcome of a failure.
func (j *job) needsReruns(f *subject.Failure, plan confirm.Plan) bool {
	switch {
	case !plan.NeedsRuns(), j.isOnlyListed(f), plan.SharedRunSettles && f.OtherSide.Find(f.Signature) != nil:
		return false
	case f.Cause.Kind.OfOracle():
		return f.Row == ""
	case f.Cause.Kind == cause.Invariant && j.opts.Baseline != nil && !isSeparable(f):
		return j.opts.Baseline.Listed(verdict.Cause{Key: cause.Stable(f.Cause.Key())}) == ""
	}
	return true
}

// confirm has the judge try one input on new servers. If the input is reduced, crashes of the two builds count as the same even if their signatures
// differ.
func (j *job) confirm(ctx context.Context, f *subject.Failure, reduced bool) proof {
	s, o := &sampler{job: j, seen: f}, j.observationOf(f, reduced)
	plan := j.situationOf(f).Plan()
	p := proof{began: time.Now(), asSeen: !j.needsReruns(f, plan)}
	if p.asSeen {
		p.trial = judge.AsSeen(o)
	} else {
		p.trial = s.try(ctx, o, plan)
		if plan.RatesInDoubt && leavesDoubt(p.trial) {
			p.trials = p.trial.Saved()
			p.trial = s.compareRates(ctx, o, p.trial)
		}
	}
	p.trial = j.asFiled(p.trial)
	p.failure, p.trials = cmp.Or(s.last.Load(), f), append(p.trials, p.trial.Saved()...)
	p.original, p.referenceRan = p.failure, s.referenceRan.Load()
	return p
}

func (j *job) observationOf(f *subject.Failure, reduced bool) judge.Observation {
	o := judge.Observation{Place: f.Cause.Core, Class: classOf(f), Duty: j.dutyOf(f), Racy: j.sidesRace()}
	o.Seen = judge.Sample{Hit: true, Target: judge.Shown{Failure: f.Signature, Step: f.Step}}
	if j.format.Reference.IsLive() {
		other := counterpart(f, subject.Run{}, f.OtherSide)
		o.Seen.Reference = shownIn(other)
		o.Seen.Reference.Unfinished = !other.Reached
	}
	if j.sidesRace() {
		o.Reduced = j.reference == refkind.OtherBuild // the step of a failure is known
		isFatalToTarget := o.Class == judge.Fatal && !f.Cause.Kind.OfOracle()
		o.Listed = isFatalToTarget && f.Row != "" && j.trustsTable()
	} else {
		o.Reduced, o.Fuzzed = reduced, reduced && f.Kind.IsFatal()
		o.ByStack = j.reference == refkind.OtherBuild && j.bugs.IsStored()
	}
	if f == j.onTrial && !f.Cause.Kind.OfOracle() {
		o.Waited = j.waitedFor(j.origin, &tracker.Bug{Cause: f.Cause.Key(), Signature: f.Signature}, false)
	}
	if f.Shared != "" {
		o.Seen.Reference, o.Reduced = judge.Shown{Failure: f.Shared, Step: f.Step}, true
	}
	return o
}

func classOf(f *subject.Failure) judge.Class {
	switch f.Kind {
	case subject.Fatal:
		return judge.Fatal
	case subject.Racy, subject.Measurement:
		return judge.Difference
	}
	return judge.Broken
}

func (j *job) dutyOf(f *subject.Failure) judge.Duty {
	switch {
	case f.Kind == subject.VirtualOnly:
		return judge.DutyOfStall(j.inputReference())
	case f.Mixed, j.reference == refkind.OtherBuild && !j.sidesRace():
		return judge.Conform
	case f.Kind.IsFatal() || f.Kind == subject.DataLoss:
		return judge.Survive
	case f.Waived != nil && f.Waived():
		return judge.Released
	case f.Kind == subject.Measurement:
		return judge.KeepUp
	case f.Waived == nil: // its engine has no checks that a correct server may fail
		return judge.Conform
	}
	return judge.Hold
}

// sampler makes the runs of one trial. In its samples, the side that failed (the accused) is stored as the target, even if it is the reference.
type sampler struct {
	*job
	seen *subject.Failure
	// last is the failure in the latest run with the input's own seed that has shown it.
	last atomic.Pointer[subject.Failure]
	// referenceRan is set once the reference has run this very input, up to the point of the failure.
	referenceRan atomic.Bool
}

// try has the judge rule on the runs that a plan asks for.
func (s *sampler) try(ctx context.Context, o judge.Observation, plan confirm.Plan) judge.Trial {
	in := reruns{input: runFunc(s.sample), plan: plan, mayEndEarly: true}.forJudge()
	in.Parallel, in.Slow = cmp.Or(s.format.Reruns, s.opts.Times), s.format.Waits
	if !s.seen.Cause.Kind.OfOracle() {
		in.Register, in.Name = s.format.Register, s.seen.Input.Name()
	}
	if trial, ok := judge.CausedByBreakpoints(ctx, in, o); ok {
		return trial
	}
	policy := plan.Policy(s.opts.Times)
	if plan.OneHitIfLong && s.seen.Input.Steps() > subject.FewSteps && !s.format.Given { // an input that the user gave is not reduced
		policy.Round = 1
	}
	if isProbablyOld(s.seen) { // a server with many bugs always has such a trial, so the search cannot wait for them
		return judge.Try(ctx, in, o, policy)
	}
	return tryUrgently(ctx, in, o, policy)
}

// leavesDoubt reports whether a trial in virtual time has shown neither that a failure is new, nor that the reference has it under the same seed.
func leavesDoubt(t judge.Trial) bool {
	survives := t.OfOtherSide() == "" && !slices.ContainsFunc(t.Table.Controls, func(c judge.Sample) bool { return c.Reference.Unfinished })
	failsAlways := t.Hits > 0 && t.Hits == t.Runs
	isNew := failsAlways && survives && !t.OutOfTime
	isOld := t.Shared > 0 && t.Controls == 1
	return !isNew && !isOld
}

// compareRates runs a second trial after one in virtual time has left a doubt. It compares the failure rates of the two builds, as is done in real
// time. If the reference has failed under another seed, each rerun gets its own seed.
func (s *sampler) compareRates(ctx context.Context, o judge.Observation, first judge.Trial) judge.Trial {
	situation := s.situationOf(s.seen)
	situation.Clock = confirm.Real
	plan := situation.Plan()
	if first.Shared > 0 {
		o.Seen.Reference, plan.Reseeds = o.Seen.Target, true
	}
	return s.try(ctx, o, plan)
}

// sample runs the input, and keeps of each side's run only what bears on the failure.
func (s *sampler) sample(ctx context.Context, r subject.Request) (accused, other subject.Run) {
	defer s.acquireRerun(ctx)()
	if ctx.Err() != nil {
		return accused, other // the judge leaves out a run during which ctx has ended
	}
	r.Sought = s.seen.Signature
	ours, theirs := s.run(ctx, s.seen.Input, r)
	if theirs.Reached && !theirs.Altered {
		s.referenceRan.Store(true)
	}
	for _, f := range ours.Failures {
		s.stray(ctx, f)
	}
	if s.seen.Cause.Kind.OfOracle() {
		ours, theirs = theirs, ours
	}
	if r.Reference {
		other = counterpart(s.seen, ours, theirs)
	}
	again := ours.Find(s.seen.Signature)
	if again == nil {
		return subject.Run{Reached: ours.Reached}, other
	}
	if r.Reseed == 0 {
		s.last.Store(again)
	}
	return subject.Run{Hit: true, Reached: true, Failures: []*subject.Failure{s.seen}}, other
}

// acquireRerun waits until another rerun may begin, or ctx has ended.
func (j *job) acquireRerun(ctx context.Context) (release func()) {
	if j.format.Reruns == 0 {
		return func() {}
	}
	j.mu.Lock()
	if j.failures.reruns == nil {
		j.failures.reruns = make(chan struct{}, j.format.Reruns)
	}
	j.mu.Unlock()
	select {
	case j.failures.reruns <- struct{}{}:
		return func() { <-j.failures.reruns }
	case <-ctx.Done():
		return func() {}
	}
}

// counterpart returns the other side's run with only the failure that corresponds to f, if it has one.
func counterpart(f *subject.Failure, accused, other subject.Run) subject.Run {
	alike := func(r subject.Run) (signatures []failure.Signature) {
		for _, got := range r.Failures {
			if got.Signature == f.Signature || got.Kind.IsFatal() && f.Kind.IsFatal() {
				signatures = append(signatures, got.Signature)
			}
		}
		return signatures
	}
	// If the accused side has logged a sanitizer's report too, that report is a separate failure, and cannot be the counterpart of f. A crash can: it
	// ends the run, so it may have taken the place of f.
	besides := slices.DeleteFunc(alike(accused), failure.Signature.Ended)
	signature := judge.Counterpart(f.Signature, besides, alike(other))
	if signature == f.Signature {
		return subject.Run{Reached: true, Failures: []*subject.Failure{f}}
	}
	out := subject.Run{Reached: other.Reached}
	if renamed := other.Find(signature); renamed != nil {
		out.Failures = []*subject.Failure{renamed}
	}
	return out
}

// rateOverSeeds measures how often a bug in virtual time shows under other seeds, and stores that in b. The next build runs differently even under the
// bug's own seed, so only this rate says how many replays it takes to call the bug fixed.
func (j *job) rateOverSeeds(ctx context.Context, p *proof, b *tracker.Bug) {
	const seeds = 8
	if !b.Virtual || !j.bugs.IsStored() || !p.isSmall() {
		return
	}
	if r := tracker.Replay(ctx, inputReplayer{j.Triage, j.format}, b, tracker.Effort{Times: seeds}); r.Shows() {
		b.Hits, b.Runs = r.Hits, r.Runs
	}
}

// rateInRealTime says how often a small input in virtual time fails without slotdiff's library in the server.
func (j *job) rateInRealTime(ctx context.Context, p *proof) string {
	if !p.failure.Input.Virtual() || !p.isSmall() || j.format.Given {
		return ""
	}
	f, hits, runs := p.failure, 0, 0
	for _, run := range parallel.Repeat(ctx, confirm.UsualRound, confirm.UsualRound, func(int) subject.Run {
		run, _ := j.run(ctx, f.Input, subject.Request{Target: true, Sought: f.Signature, RealTime: true})
		return run
	}) {
		if run.Find(f.Signature) != nil {
			hits, runs = hits+1, runs+1
		} else if run.Reached {
			runs++
		}
	}
	if runs == 0 {
		return "not completed"
	}
	return fmt.Sprintf("%d of %d runs", hits, runs)
}
