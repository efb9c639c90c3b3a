package triage

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/internal/subject"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/harness/failure"
	"github.com/slotdiff/slotdiff/internal/harness/judge"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
	"github.com/slotdiff/slotdiff/oracle"
)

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

// asRun returns a failure in a run of c as a run of input, whose steps are a prefix of c's. It numbers the steps, and attributes a later failure
// to the last.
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

// asksReference reports whether a finding is a failure of the target about which the reference has yet to be asked. An engine does not repeat a hang,
// so it cannot know whether its few runs on the reference were enough.
func (t *Triage) asksReference(f *finding) bool {
	asked := f.candidate.Asked != nil && !f.candidate.onBoth() && f.cause.Kind == f.candidate.Kind && f.cause.Kind != TargetHang
	ofTarget := f.cause.fault != nil && !f.cause.Kind.OfOracle()
	return ofTarget && !asked && !f.alwaysReduce && CanAsk(t.opts.Oracle, t.opts.Target)
}

// crashTime is how long after an input a server may still crash from it: its timers run twice.
const crashTime = 250 * time.Millisecond

// onReference runs the case of a finding on the reference alone, for the nth time. Every second run waits for a late crash, or for a
// last packet that the checks have overtaken. The others are exactly what the target got, because even one more connection changes
// what a freed block of memory holds.
func (t *Triage) onReference(ctx context.Context, f *finding, n int) subject.Run {
	c, opts := f.reduced, f.runOptions(true)
	opts.alone, opts.asTarget = true, n%2 == 0 && c.Header.TargetOnly
	if n%2 == 1 {
		c = withPauseAt(c, len(c.StepList()), crashTime)
	}
	_, causes := t.run(ctx, c, opts)
	return failureAmong(causes, !opts.asTarget).asRun(c, f.reduced)
}

// askTarget rules on a failure of the reference. The target runs the complete case alone, so that an old failure hides no new one. If it
// fails in another way, that is a finding of its own.
func (t *Triage) askTarget(ctx context.Context, f *finding) error {
	if f.cause.busy {
		return nil
	}
	if f.cause.Kind == OracleCorrupt && len(f.runCauses) == 1 && f.result.TargetFailed() { // package cause names it once for both sides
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
	var own *finding
	onTarget := func(ctx context.Context, _ subject.Request) (target, reference subject.Run) {
		res, causes := t.run(ctx, alone, runOptions{seed: f.candidate.runSeed(), end: true})
		survived := causes == nil || causes[0].fault == nil
		if survived || causes[0].fault.Timing && !reached(f.result, deciding(res)) {
			return target, reference
		}
		mu.Lock()
		defer mu.Unlock()
		if own == nil || causes[0].signature == f.cause.signature {
			own = &finding{cause: causes[0], candidate: f.candidate, original: alone, result: res}
		}
		return failureAmong(causes, false).asRun(alone, alone), reference
	}
	seen := sampleOf(failureAmong(f.runCauses, false).asRun(f.original, alone), f.cause.asRun(f.original, alone))
	in := reruns{input: runFunc(onTarget), controls: true, ofReference: true}.forJudge()
	trial := t.try(ctx, f, in, judge.Observation{Class: judge.Fatal, OfReference: true, Reduced: t.opts.OnlyNew, Seen: seen}, judge.Retrying(0))
	switch f.ruled = trial.Outcome(); {
	case trial.Shared > 0 && trial.Controls == 0: // the target's cause in that run is filed too
		f.survival = f.runCauses[len(f.runCauses)-1].Key()
	case own == nil && f.ruled == outcome.ReferenceFails:
		f.survival = "not tried: the time ran out"
	case own == nil:
		f.survival = "lives"
	case f.ruled.IsInherited() && f.cause.Kind == OracleCorrupt:
		f.survival = "shows the same" // strict mode imitates Redis, so this is not a finding
	default:
		f.survival = own.cause.Key()
		if own.cause.signature == f.cause.signature {
			own.candidate.Asked = &Answer{Tally: trial.Tally}
		}
		_, err = t.file(ctx, own)
	}
	return err
}

// reached reports whether a run got as far as a step of another run of its case.
func reached(res *verdict.Result, step *verdict.Step) bool {
	return slices.ContainsFunc(res.Steps, func(st verdict.Step) bool { return st.Line == step.Line })
}

// askOnce rules on a failure that an engine saw, and that no run of its case has reproduced.
func (t *Triage) askOnce(ctx context.Context, f *finding) error {
	switch {
	case f.candidate.onBoth() || f.candidate.Asked.IsInherited():
		f.ruled = f.cause.asSeenOnBoth()
	case f.candidate.settled():
		f.ruled = outcome.Varies
	case f.cause.Kind.OfOracle():
		return t.askTarget(ctx, f)
	case t.asksReference(f):
		*f = t.confirm(ctx, *f, true, true)
	case !t.opts.OnlyNew && t.register.Target.Has(f.cause.signature): // so far it has only had the reruns that a difference gets
		*f = t.confirm(ctx, *f, true, false)
	}
	return nil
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
