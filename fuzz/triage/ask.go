package triage

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/reduce"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/fuzz/inquiry"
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

// failureAmong returns the failure of one side among the causes of a run.
func failureAmong(causes []named, ofOracle bool) failure.Signature {
	at := slices.IndexFunc(causes, func(n named) bool { return n.fault != nil && n.Kind.OfOracle() == ofOracle })
	if at < 0 {
		return ""
	}
	return causes[at].signature
}

// asksReference reports whether a finding is a failure of the target about which the reference has yet to be asked. An engine does not
// repeat a hang, so it cannot know whether its few questions were enough.
func (t *Triage) asksReference(f *finding) bool {
	asked := f.candidate.Asked != nil && f.cause.Kind == f.candidate.Kind && f.cause.Kind != TargetHang
	return f.cause.fault != nil && !f.cause.Kind.OfOracle() && !asked && !f.whoever && CanAsk(t.opts.Oracle, t.opts.Target)
}

// sharedInRun reports whether both sides have failed in the same way in one run. If both were only slow, the machine may be to blame.
func (f *finding) sharedInRun(causes []named) bool {
	return !f.cause.busy && failureAmong(causes, true) == f.cause.signature && failureAmong(causes, false) == f.cause.signature
}

// crashTime is how long after an input a server may still crash from it: its timers run twice.
const crashTime = 250 * time.Millisecond

// onReference runs the case of a finding on the reference alone, for the nth time. Every second run waits for a late crash, or for a
// last packet that the checks have overtaken. The others are exactly what the target got, because even one more connection changes
// what a freed block of memory holds.
func (t *Triage) onReference(ctx context.Context, f *finding, n int) failure.Signature {
	c, opts := f.reduced, f.runOptions(true)
	opts.alone, opts.asTarget = true, n%2 == 0 && c.Header.TargetOnly
	if n%2 == 1 {
		c = withPauseAt(c, len(c.StepList()), crashTime)
	}
	opts.onTrial = true
	_, causes := t.run(ctx, c, opts)
	return failureAmong(causes, !opts.asTarget)
}

// askReference conducts the trial of a failure of the target, with the reference as its control.
func (t *Triage) askReference(ctx context.Context, f *finding, trial judge.Trial) (judge.Tally, outcome.Outcome) {
	var calls atomic.Int32
	var failed atomic.Pointer[failure.Signature]
	q := inquiry.Inquiry{
		Seen: f.cause.signature,
		Other: func(ctx context.Context) failure.Signature {
			got := t.onReference(ctx, f, int(calls.Add(1))-1)
			if got != "" {
				failed.Store(&got)
			}
			return got
		},
		// A case that was cut may end before a late crash, which is then no race.
		Elsewhere: func(s failure.Signature) bool {
			return f.reduced == f.original && HasFailed(t.opts.Oracle, s)
		},
	}
	tally, ruling := q.Confirm(ctx, trial)
	if ruling == "" {
		f.onReference = *cmp.Or(failed.Load(), new(failure.Signature))
		f.survival = f.onReference.String()
	}
	return tally, ruling
}

// explain notes the ways in which the target has failed on an input that breaks the reference too, so that [Triage.Close] does not take
// them for failures that nobody has looked into.
func (t *Triage) explain(failures ...failure.Signature) {
	for _, s := range failures {
		t.explained.Store(s, true)
	}
}

// askTarget rules on a failure of the reference. The target runs the complete case alone, so that an old failure hides no new one. If it
// fails in another way, that is a finding of its own.
func (t *Triage) askTarget(ctx context.Context, f *finding) error {
	if f.cause.busy {
		return nil
	}
	trial := judge.Trial{
		Class: judge.Fatal, OfReference: true, Runs: t.opts.Times, Parallel: cmp.Or(t.opts.Parallel, reduce.DefaultParallel),
		Seen: judge.Run{Hit: true, Shared: f.sharedInRun(f.runCauses)},
	}
	if f.cause.Kind == OracleCorrupt && len(f.runCauses) == 1 && f.result.TargetFailed() { // package cause names it once for both sides
		f.ruled, f.survival = outcome.Inherited, "shows the same"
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
	q := inquiry.Inquiry{Seen: f.cause.signature, Other: func(ctx context.Context) failure.Signature {
		res, causes := t.run(ctx, alone, runOptions{seed: f.candidate.runSeed(), end: true, onTrial: true})
		if causes == nil || causes[0].fault == nil || causes[0].fault.Timing && !reached(f.result, deciding(res)) {
			return ""
		}
		mu.Lock()
		defer mu.Unlock()
		if own == nil || causes[0].signature == f.cause.signature {
			own = &finding{cause: causes[0], candidate: f.candidate, original: alone, result: res}
		}
		return causes[0].signature
	}}
	_, f.ruled = q.Confirm(ctx, trial)
	switch {
	case trial.Seen.Shared: // the target's cause in that run is filed too
		f.survival = f.runCauses[len(f.runCauses)-1].Key()
	case own == nil && f.ruled == outcome.ReferenceFails:
		f.survival = "not tried: the time ran out"
	case own == nil:
		f.survival = "lives"
	case f.ruled.IsInherited() && f.cause.Kind == OracleCorrupt:
		f.survival = "shows the same" // strict mode imitates Redis, so this is not a finding
	default:
		f.survival = own.cause.Key()
		if f.ruled.IsInherited() {
			own.candidate.Asked = &inquiry.Answer{Inherited: true}
		}
		_, err = t.file(ctx, own)
	}
	return err
}

// reached reports whether a run got as far as a step of another run of its case.
func reached(res *verdict.Result, step *verdict.Step) bool {
	return slices.ContainsFunc(res.Steps, func(st verdict.Step) bool { return st.Line == step.Line })
}

// askOnce rules on a failure that an engine saw, and that no run of its case has shown.
func (t *Triage) askOnce(ctx context.Context, f *finding) error {
	switch {
	case f.candidate.shared():
		f.ruled = outcome.InheritedUnsafe
	case f.candidate.settled():
		f.ruled = outcome.Varies
	case f.cause.Kind.OfOracle():
		return t.askTarget(ctx, f)
	case t.asksReference(f):
		trial := judge.Trial{Class: f.class(), Runs: t.opts.Times, Rounds: 1, Parallel: cmp.Or(t.opts.Parallel, reduce.DefaultParallel)}
		trial.Rerun = func(ctx context.Context) judge.Run {
			_, causes := t.run(ctx, f.original, runOptions{seed: f.candidate.runSeed(), end: true, onTrial: true})
			got := failureAmong(causes, false)
			t.explain(got) // the finding stands for whatever this input does to the target
			return judge.Run{Hit: got == f.cause.signature}
		}
		_, f.ruled = t.askReference(ctx, f, trial)
	}
	return nil
}

// withPauseAt returns a case that pauses before the step with an index.
func withPauseAt(c *scenario.Case, at int, d time.Duration) *scenario.Case {
	steps := c.StepList()
	node := slices.IndexFunc(steps, func(st *scenario.Step) bool { return st.Actor == "node" })
	if node < 0 {
		return c
	}
	words := scenario.Words(steps[node].Words[0].String()+"/pause", "for="+d.String())
	return withStep(c, at, scenario.Step{Actor: "hold", Words: words, Input: []string{"PING"}})
}
