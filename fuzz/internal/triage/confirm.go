package triage

import (
	"cmp"
	"context"
	"slices"

	"github.com/slotdiff/slotdiff/fuzz/reduce"
	"github.com/slotdiff/slotdiff/harness/client"
	"github.com/slotdiff/slotdiff/harness/mask"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/harness/judge"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
)

// class returns how much proof a finding needs.
func (f *finding) class() judge.Class {
	crashedOrHung := f.cause.Kind == TargetCrash || f.cause.Kind == TargetHang
	switch {
	case f.once || f.ruled.IsInherited():
		return judge.Fatal
	case f.cause.fault == nil || f.cause.fault.Timing || f.cause.busy:
		return judge.Difference
	case crashedOrHung || f.cause.Kind == Invariant && f.cause.fault.Report != "":
		return judge.Fatal
	}
	return judge.Broken
}

// confirmed reports whether the finding has reproduced, and nothing excuses it.
func (f *finding) confirmed() bool {
	excused := f.ruled.IsInherited() || f.ruled == outcome.Busy
	return !excused && f.tally.Ruling == judge.Confirmed && f.tally.Hits > 0
}

// try submits an observation to the judge, and keeps the samples for the finding's directory.
func (t *Triage) try(ctx context.Context, f *finding, in judge.Input, o judge.Observation, p judge.Policy) judge.Trial {
	in.Parallel, o.Place = cmp.Or(t.opts.Parallel, reduce.DefaultParallel), f.cause.Key()
	trial := t.asFiled(tryUrgently(ctx, in, o, p))
	f.trials = slices.Concat(f.trials, trial.Saved())
	return trial
}

// confirm lets the judge try a finding's case. It returns the finding with the tally, and with the result of a run that reproduced it.
// A difference must be in the last step. seen says that f.result is of this very case. Otherwise the question is only whether the case
// reproduces what has been ruled on already.
func (t *Triage) confirm(ctx context.Context, f finding, end, seen bool) finding {
	c := newCaseInput(t, &f, end, seen && t.asksReference(&f))
	comparesRates := c.asks || seen && f.cause.fault == nil
	in := reruns{input: c, together: true, controls: c.asks || c.compares()}.forJudge()
	o := judge.Observation{Class: f.class(), Exact: mask.Slack(runner.Describe(f.reduced, lastStep(f.reduced))) > 0}
	switch {
	case c.asks:
		o, in.Register, in.Name = t.failureOf(&f), t.register, digestOfSteps(f.reduced, f.candidate.runSeed(), end)
	case seen:
		o.Seen = sampleOf(c.answers(f.result))
		o.Seen.Hit = true
	}
	out := f
	trial := t.try(ctx, &out, in, o, judge.PolicyFor(t.opts.OnlyNew && comparesRates, t.opts.Times))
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

// failureOf describes a failure of the target for the judge.
func (t *Triage) failureOf(f *finding) judge.Observation {
	own := f.cause.signature
	seen := sampleOf(f.cause.asRun(f.reduced, f.reduced), failureAmong(f.runCauses, true).asRun(f.reduced, f.reduced))
	seen.Hit = true
	if f.candidate.onBoth() {
		seen.Reference = seen.Target
	}
	seen.Reference.Unfinished = seen.Reference.Failure == "" && f.reduced.Header.TargetOnly
	// A crash that the reference has under another name is reduced only once.
	renamed := t.register.Pooled("", own).Examined
	return judge.Observation{
		Class: f.class(), Duty: judge.Survive, Fuzzed: true, MustReturn: f.cause.busy, Reduced: f.minimal || renamed, Seen: seen,
	}
}

// noteReference records how, in a trial, the reference handled the input on which the target failed.
func (f *finding) noteReference(trial judge.Trial) {
	if f.ruled, f.survival = trial.Outcome(), ""; f.ruled == "" {
		f.onReference = trial.OfOtherSide()
		f.survival = f.onReference.String()
	}
}

// slowOnBothSides reports whether one side has hung at a step or answered it late, and the other has not answered it promptly either. Only
// then may the machine be to blame.
func slowOnBothSides(step *verdict.Step) bool {
	slow := func(a *verdict.Answer) bool {
		return a != nil && (a.Fault == nil && a.Duration >= client.Pulse || a.Fault != nil && a.Fault.Kind == verdict.FaultHang)
	}
	return step.Faulty() && slow(step.Oracle) && slow(step.Target)
}
