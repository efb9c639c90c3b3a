package triage

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/reduce"
	"github.com/slotdiff/slotdiff/fuzz/input/subject"
	"github.com/slotdiff/slotdiff/fuzz/triage/confirm"
	"github.com/slotdiff/slotdiff/harness/answer/mask"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/oracle"
)

// class returns the judge's class for a finding, which decides how often it must reproduce: a crash needs less proof than a difference.
func (f *caseCause) class() judge.Class {
	crashedOrHung := f.cause.Kind == causekey.TargetCrash || f.cause.Kind == causekey.TargetHang
	switch {
	case f.once || f.ruled.IsInherited():
		return judge.Fatal
	case f.cause.fault == nil || f.cause.fault.Timing || f.cause.busy:
		return judge.Difference
	case crashedOrHung || f.cause.Kind == cause.Invariant && f.cause.fault.Report != "":
		return judge.Fatal
	}
	return judge.Broken
}

// confirmed reports whether the finding has reproduced, and nothing excuses it.
func (f *caseCause) confirmed() bool {
	excused := f.ruled.IsInherited() || f.ruled == outcome.Busy
	return !excused && f.tally.Ruling == judge.Confirmed && f.tally.Hits > 0
}

// try has the judge run a trial for an observation, and keeps the trial's samples so that they can be saved in the finding's directory.
func (t *Triage) try(ctx context.Context, f *caseCause, in judge.Input, o judge.Observation, p judge.Policy) judge.Trial {
	in.Parallel, o.Place = cmp.Or(t.opts.Parallel, reduce.DefaultParallel), f.cause.Key()
	trial := t.asFiled(tryUrgently(ctx, in, o, p))
	f.trials = slices.Concat(f.trials, trial.Saved())
	return trial
}

// confirmCase has the judge try a finding's case. It returns the finding with the tally, and with the result of a run that reproduced it. A difference
// counts only in the case's last step. end also runs the checks after that step. seen says that f.result comes from this very case. If seen is false,
// the finding has been ruled on already, and the question is only whether this case, such as a reduced one, still reproduces it.
func (t *Triage) confirmCase(ctx context.Context, f caseCause, end, seen bool) caseCause {
	f.end = end
	c := &caseSampler{caseInput: caseInput{t, &f}, asks: seen && t.asksReference(&f)}
	c.failsTogether.Store(failureAmong(f.runCauses, true).signature == f.cause.signature)
	switch {
	case c.asks:
		c.plan = t.planFor(confirm.Case, classOfFailure(f.cause.Kind))
	case seen && f.cause.fault == nil:
		c.plan = t.planFor(confirm.Case, confirm.Difference)
	default:
		c.plan = t.planFor(confirm.RuledCase, classOfKind(f.cause.Kind))
	}
	c.plan.Controls = c.plan.Controls && (c.asks || c.compares()) // in a case for the target alone, the reference has no answer to give
	in := reruns{input: runFunc(c.sample), plan: c.plan}.forJudge()
	o := judge.Observation{Class: f.class(), Exact: mask.Slack(verb.Describe(f.reduced, lastStep(f.reduced))) > 0}
	switch {
	case c.asks:
		o, in.Register, in.Name = t.failureOf(&f), t.register, c.Name()
	case seen:
		o.Seen = sampleOf(c.answers(f.result))
		o.Seen.Hit = true
	}
	if seen && !f.minimal {
		o.Waited = t.waitedForCase(&f)
	}
	out := f
	trial := t.try(ctx, &out, in, o, c.plan.Policy(t.opts.Times))
	if hit := c.lastHit.Load(); hit != nil {
		out.result, out.cause = hit.result, hit.cause
	}
	if out.tally, out.rates = trial.Tally, cmp.Or(trial.Rates, f.rates); c.asks {
		out.noteReference(trial)
	}
	neverReturned := out.tally.Runs > 0 && out.tally.Hits == 0
	if f.cause.busy && (f.cause.Kind.OfOracle() || neverReturned) {
		out.ruled = outcome.Busy
	}
	return out
}

// caseSampler makes the runs of one trial.
type caseSampler struct {
	caseInput
	plan confirm.Plan
	// asks is set if the question is whether the reference has the target's failure. A sample then has failures instead of answers.
	asks bool
	// failsTogether is set once the reference has had the failure in a run of both sides. Until then, the reference also gets runs of its own, which
	// soloRuns counts.
	failsTogether atomic.Bool
	soloRuns      atomic.Int32
	// lastHit is the finding as the latest run that reproduced it has shown it.
	lastHit atomic.Pointer[caseCause]
}

func (s *caseSampler) sample(ctx context.Context, r subject.Request) (target, reference subject.Run) {
	target, reference, _ = s.Run(ctx, r) // a case returns no error
	if target.Hit {
		s.lastHit.Store(caseCauseOf(target.Sought))
	}
	if !s.asks {
		target.Failures, reference.Failures = nil, nil
		return target, reference
	}
	target.Answer, reference.Answer = nil, nil
	if r.Target && shownIn(reference).Failure == s.finding.cause.signature {
		s.failsTogether.Store(true)
	}
	if r.Target && s.plan.SoloRuns && s.needsSoloRun(target, reference) {
		reference = s.triage.onReference(ctx, s.finding, int(s.soloRuns.Add(1))-1)
	}
	return target, reference
}

// needsSoloRun reports whether a rerun of two builds must also run the reference alone. The target's failure ends the run for both sides, perhaps
// before the reference's own failure could show. Once the reference has failed in a run of both sides, a second chance in each rerun would only
// inflate its rate.
func (s *caseSampler) needsSoloRun(target, reference subject.Run) bool {
	stoppedEarly := shownIn(target).Failure != "" && !s.failsTogether.Load()
	return shownIn(reference).Failure == "" && (s.finding.reduced.Header.TargetOnly || stoppedEarly)
}

// failureOf describes a failure of the target for the judge.
func (t *Triage) failureOf(f *caseCause) judge.Observation {
	own := f.cause.signature
	seen := sampleOf(f.cause.asRun(f.reduced, f.reduced), failureAmong(f.runCauses, true).asRun(f.reduced, f.reduced))
	seen.Hit = true
	if f.candidate.onBoth() {
		seen.Reference = seen.Target
	}
	seen.Reference.Unfinished = seen.Reference.Failure == "" && f.reduced.Header.TargetOnly
	// A crash that the reference has under another signature is reduced only once. Later hits count as reduced already.
	renamed := t.register.Pooled("", own).Examined
	return judge.Observation{
		Class: f.class(), Duty: judge.Survive, Fuzzed: true, MustReturn: f.cause.busy, Reduced: f.minimal || renamed, Seen: seen,
	}
}

// noteReference copies from a trial to the finding what the reference did with the input on which the target failed.
func (f *caseCause) noteReference(trial judge.Trial) {
	if f.ruled, f.survival = trial.Outcome(), ""; f.ruled == "" {
		f.onReference = trial.OfOtherSide()
		f.survival = f.onReference.String()
	}
}

// slowOnBothSides reports whether the reference has hung at a step, and the target has not answered it promptly either. Only then may the machine be
// to blame. A reference that is merely slow excuses no hang of the target: on a busy machine it always is, and the target's limit has allowed for that.
func slowOnBothSides(step *verdict.Step) bool {
	return step.Faulty() && isSlow(step.Oracle) && step.Oracle.Fault != nil && isSlow(step.Target)
}

// isSlow reports whether an answer is a hang, or has taken longer than a healthy server may need for PING. Any other failure, such as a crash, is not
// explained by a busy machine. a may be nil.
func isSlow(a *verdict.Answer) bool {
	switch {
	case a == nil:
		return false
	case a.Fault != nil:
		return a.Fault.Kind == verdict.FaultHang
	}
	return a.Duration >= client.Pulse
}

// CanAsk reports whether a reference can be given an input that has broken the target. It cannot if it is the target, or a server that
// slotdiff does not own.
func CanAsk(reference, target oracle.Driver) bool {
	_, limited := reference.(oracle.Limited)
	return reference != nil && reference != target && !limited
}

// failureAmong returns the failure of one side among the causes of a run. It is zero if there is none.
func failureAmong(causes []named, ofOracle bool) named {
	if at := slices.IndexFunc(causes, func(n named) bool { return n.fault != nil && n.Kind.OfOracle() == ofOracle }); at >= 0 {
		return causes[at]
	}
	return named{}
}

// asRun returns the failure n, which came in a run of the case c, as a run of input. c begins with all the steps of input. The failure gets
// the number of its step. If it came after input's last step, it gets the number of that last step.
func (n named) asRun(c, input *scenario.Case) subject.Run {
	if n.signature == "" {
		return subject.Run{}
	}
	step := len(input.StepList())
	if at := slices.IndexFunc(c.StepList(), func(st *scenario.Step) bool { return st.Line == n.step }); at >= 0 {
		step = min(at+1, step)
	}
	return subject.Run{Failures: []*subject.Failure{{Signature: n.signature, Step: step}}}
}

// asksReference reports whether a finding is a failure of the target whose input still has to be tried on the reference.
func (t *Triage) asksReference(f *caseCause) bool {
	ofTarget := f.cause.fault != nil && !f.cause.Kind.OfOracle()
	if !ofTarget || !CanAsk(t.opts.Oracle, t.opts.Target) {
		return false
	}
	if f.alwaysReduce { // it is reduced whatever the reference does
		return false
	}
	if f.cause.Kind == causekey.TargetHang { // an engine does not repeat a hang, so it cannot know whether its few runs on the reference were enough
		return true
	}
	askedByEngine := f.candidate.Asked != nil && !f.candidate.onBoth() && f.cause.Kind == f.candidate.Kind
	return !askedByEngine
}

// crashTime is how long after an input a server may still crash from that input. It lets the server's timers run twice.
const crashTime = 250 * time.Millisecond

// onReference runs the case of a finding on the reference alone, for the nth time. Every second run pauses at the end, to catch a late crash, or the
// effect of a last packet that the final checks would overtake. The other runs send exactly what the target got, because even one more connection
// changes what a freed block of memory holds.
func (t *Triage) onReference(ctx context.Context, f *caseCause, n int) subject.Run {
	c, opts := f.reduced, f.runOptions(true)
	opts.alone, opts.asTarget = true, n%2 == 0 && c.Header.TargetOnly
	if n%2 == 1 {
		c = withPauseAt(c, len(c.StepList()), crashTime)
	}
	_, causes := t.run(ctx, c, opts)
	return failureAmong(causes, !opts.asTarget).asRun(c, f.reduced)
}

// askTarget rules on a failure of the reference. The target runs the complete case alone, so that the reference's old failure cannot hide a new one of
// the target. If the target fails in another way, that is filed as a finding of its own.
func (t *Triage) askTarget(ctx context.Context, f *caseCause) error {
	if f.cause.busy {
		return nil
	}
	if f.cause.Kind == causekey.OracleCorrupt && len(f.runCauses) == 1 && f.result.TargetFailed() { // if both sides are corrupt, only one cause is listed
		f.ruled, f.survival = ofReference(f.cause.signature, f.cause.signature), "shows the same"
		return nil
	}
	alone := f.original.Clone()
	alone.Header.TargetOnly = true
	alone, err := reparse(alone)
	if err != nil {
		return err
	}
	var mu sync.Mutex
	var own *caseCause
	onTarget := func(ctx context.Context, _ subject.Request) (target, reference subject.Run) {
		res, causes := t.run(ctx, alone, runOptions{seed: f.candidate.runSeed(), end: true})
		survived := causes == nil || causes[0].fault == nil
		if survived || causes[0].fault.Timing && !reached(f.result, deciding(res)) {
			return target, reference
		}
		mu.Lock()
		defer mu.Unlock()
		if own == nil || causes[0].signature == f.cause.signature {
			own = &caseCause{cause: causes[0], candidate: f.candidate, original: alone, result: res}
		}
		return failureAmong(causes, false).asRun(alone, alone), reference
	}
	seen := sampleOf(failureAmong(f.runCauses, false).asRun(f.original, alone), f.cause.asRun(f.original, alone))
	o := judge.Observation{Class: judge.Fatal, OfReference: true, Reduced: t.reference == refkind.OtherBuild, Seen: seen}
	plan := t.planFor(confirm.Case, confirm.OfReference)
	trial := t.try(ctx, f, reruns{input: runFunc(onTarget), plan: plan, ofReference: true}.forJudge(), o, plan.Policy(t.opts.Times))
	switch f.ruled = trial.Outcome(); {
	case trial.Shared > 0 && trial.Controls == 0: // the target's cause in that run is filed too
		f.survival = f.runCauses[len(f.runCauses)-1].Key()
	case own == nil && f.ruled == outcome.ReferenceFails:
		f.survival = "not tried: the time ran out"
	case own == nil:
		f.survival = "lives"
	case f.ruled.IsInherited() && f.cause.Kind == causekey.OracleCorrupt:
		f.survival = "shows the same" // strict mode imitates Redis, so this is not a finding
	default:
		f.survival = own.cause.Key()
		if own.cause.signature == f.cause.signature {
			own.candidate.Asked = &Answer{Tally: trial.Tally}
		}
		_, err = t.addFinding(ctx, own)
	}
	return err
}

// reached reports whether the run res got as far as step, which comes from another run of the same case.
func reached(res *verdict.Result, step *verdict.Step) bool {
	return slices.ContainsFunc(res.Steps, func(st verdict.Step) bool { return st.Line == step.Line })
}

// askOnce decides the outcome of a failure that an engine saw, but that no run of its case has reproduced. If needed, it runs the case again, for
// example on the other side.
func (t *Triage) askOnce(ctx context.Context, f *caseCause) error {
	switch {
	case f.candidate.onBoth() || f.candidate.Asked.IsInherited():
		f.ruled = f.cause.asSeenOnBoth()
	case f.candidate.settled():
		f.ruled = outcome.Varies
	case f.cause.Kind.OfOracle():
		return t.askTarget(ctx, f)
	case t.asksReference(f):
		*f = t.confirmCase(ctx, *f, true, true)
	case t.planFor(confirm.NewCase, classOfKind(f.cause.Kind)).RechecksMissed && t.hasOccurred(f): // so far it has only had the reruns that a difference gets
		*f = t.confirmCase(ctx, *f, true, false)
		fallthrough
	default:
		f.tally = f.tally.After(t.waitedForCase(f))
	}
	return nil
}

// hasOccurred reports whether the target is known to have had the finding's failure. The register, which watches all servers of the run, records
// every crash. But no driver notices a hang, so for a hang the engine's report counts.
func (t *Triage) hasOccurred(f *caseCause) bool {
	return t.register.Target.Has(f.cause.signature) || f.cause.Kind == causekey.TargetHang && !f.candidate.Late
}

// asSeenOnBoth returns the outcome of a failure that the reference is known to have on the same input.
func (n named) asSeenOnBoth() outcome.Outcome {
	return seenOnBoth(cmp.Or(n.signature, failure.Invariant(n.Core))).Outcome()
}

// withPauseAt returns a case that pauses before the step at index at.
func withPauseAt(c *scenario.Case, at int, d time.Duration) *scenario.Case {
	steps := c.StepList()
	node := slices.IndexFunc(steps, func(st *scenario.Step) bool { return st.Actor == "node" })
	if node < 0 {
		return c
	}
	words := scenario.Words(steps[node].Words[0].String()+"/pause", "for="+d.String())
	return withStep(c, at, scenario.Step{Actor: "hold", Words: words, Input: []string{"PING"}})
}
