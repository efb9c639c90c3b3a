package triage

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/reduce"
	"github.com/slotdiff/slotdiff/harness/client"
	"github.com/slotdiff/slotdiff/harness/mask"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/harness/causekey"
	"github.com/slotdiff/slotdiff/internal/harness/feature"
	"github.com/slotdiff/slotdiff/internal/harness/judge"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
	"github.com/slotdiff/slotdiff/internal/harness/state"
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
	var mu sync.Mutex
	out, last, relevant := f, lastStep(f.reduced), f.relevant()
	asks, compares := seen && t.asksReference(&f), f.cause.Kind == Divergence && !f.reduced.Header.TargetOnly
	comparesRates := asks || seen && f.cause.fault == nil
	policy := judge.PolicyFor(t.opts.OnlyNew && comparesRates, t.opts.Times)
	o, in := judge.Observation{Class: f.class(), Exact: mask.Slack(runner.Describe(f.reduced, last)) > 0}, judge.Input{}
	switch {
	case asks:
		o, in.Register, in.Name = t.failureOf(&f), t.register, digestOfSteps(f.reduced, f.candidate.runSeed(), end)
		in.Control = func(ctx context.Context, n int, _ bool) judge.Sample {
			return judge.Sample{Reference: t.onReference(ctx, &f, n)}
		}
	case seen:
		o.Seen = relevant(answersAt(f.result, last, true))
	}
	if compares {
		in.Control = func(ctx context.Context, n int, unstable bool) judge.Sample {
			return relevant(t.control(ctx, &f, n, unstable))
		}
	}
	var controls atomic.Int32
	var alone soloRuns
	alone.note(&f, failureAmong(f.runCauses, true))
	in.Rerun = func(ctx context.Context) judge.Sample {
		res, causes := t.run(ctx, f.reduced, f.runOptions(end))
		i := f.shownBy(causes)
		// The same cause at an earlier step is another observation. It is what a race looks like.
		s := relevant(answersAt(res, last, i >= 0 && (f.cause.Kind != Divergence || deciding(res).Line == last.Line)))
		if asks {
			s.Reference = withStepNumber(f.reduced, f.reduced, failureAmong(causes, true))
			s.Target = withStepNumber(f.reduced, f.reduced, failureAmong(causes, false))
			alone.note(&f, s.Reference)
		}
		if asks && policy.TwoBuilds && alone.needed(&f, s) {
			s.Reference = t.onReference(ctx, &f, int(controls.Add(1))-1)
		}
		mu.Lock()
		defer mu.Unlock()
		if s.Hit {
			out.result, out.cause = res, causes[i]
		}
		return s
	}
	trial := t.try(ctx, &out, in, o, policy)
	if out.tally, out.rates = trial.Tally, cmp.Or(trial.Rates, f.rates); asks {
		out.noteReference(trial)
	}
	neverReturned := out.tally.Runs > 0 && out.tally.Hits == 0
	if f.cause.busy && (f.cause.Kind.OfOracle() || neverReturned) {
		out.ruled = outcome.Busy
	}
	return out
}

// soloRuns decides which reruns of two builds also run on the reference alone. The reference may have been stopped with the target, before its own
// failure could show. Once its failure has appeared in a run of both, a second chance in each rerun would only inflate the reference's rate.
type soloRuns struct{ showsTogether atomic.Bool }

// note records the reference's result in a run of both sides.
func (r *soloRuns) note(f *finding, reference judge.Shown) {
	if reference.Failure == f.cause.signature {
		r.showsTogether.Store(true)
	}
}

func (r *soloRuns) needed(f *finding, s judge.Sample) bool {
	stoppedEarly := s.Target.Failure != "" && !r.showsTogether.Load()
	return s.Reference.Failure == "" && (f.reduced.Header.TargetOnly || stoppedEarly)
}

// failureOf describes a failure of the target for the judge.
func (t *Triage) failureOf(f *finding) judge.Observation {
	own := f.cause.signature
	seen := judge.Sample{
		Hit: true, Target: withStepNumber(f.reduced, f.reduced, judge.Shown{Failure: own, Step: f.cause.step}),
		Reference: withStepNumber(f.reduced, f.reduced, failureAmong(f.runCauses, true)),
	}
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

// relevant returns a function that narrows the answers of a run to what the finding is about. In a full snapshot that is one fact, whatever
// else varies.
func (f *finding) relevant() func(judge.Sample) judge.Sample {
	var differences []state.Difference
	key := causekey.Parse(f.cause.Key())
	if key.Subject == causekey.Snapshot && key.Got != "" {
		step := deciding(f.result)
		differences = state.Differences(step.Want, step.Target.Lines)
	}
	at := slices.IndexFunc(differences, func(d state.Difference) bool { return d.Want.Kind == key.Got })
	return func(r judge.Sample) judge.Sample {
		if at >= 0 {
			one := differences[at : at+1]
			r.Reference.Answer, r.Target.Answer = state.Select(r.Reference.Answer, one), state.Select(r.Target.Answer, one)
		}
		return r
	}
}

func lastStep(c *scenario.Case) *scenario.Step {
	steps := c.StepList()
	return steps[len(steps)-1]
}

// answersAt returns the answers to a step.
func answersAt(res *verdict.Result, step *scenario.Step, hit bool) judge.Sample {
	r := judge.Sample{Hit: hit}
	if at := slices.IndexFunc(res.Steps, func(st verdict.Step) bool { return st.Line == step.Line }); at >= 0 {
		r.Reference.Answer, r.Target.Answer = res.Steps[at].Oracle.Given(), res.Steps[at].Target.Given()
	}
	return r
}

// slowOnBothSides reports whether one side has hung at a step or answered it late, and the other has not answered it promptly either. Only
// then may the machine be to blame.
func slowOnBothSides(step *verdict.Step) bool {
	slow := func(a *verdict.Answer) bool {
		return a != nil && (a.Fault == nil && a.Duration >= client.Pulse || a.Fault != nil && a.Fault.Kind == verdict.FaultHang)
	}
	return step.Faulty() && slow(step.Oracle) && slow(step.Target)
}

// pauses are the delays by which controls imitate a server that was held up: a cron tick, a second, and a master's start-up delay.
var pauses = []time.Duration{150 * time.Millisecond, 1100 * time.Millisecond, 2100 * time.Millisecond}

// passingState is how long the oracle must stay in a state for a server to be blamed for never showing it.
const passingState = 300 * time.Millisecond

// control runs a finding's case without the target, and returns the oracle's answer to the last step. Some controls give the oracle the handicaps
// that the target had: real nodes in place of puppets, a read of a transient state a moment later, and delays. A delay of the harness lets the
// oracle's timers run ahead, and shorter holds leave them behind.
func (t *Triage) control(ctx context.Context, f *finding, n int, unstable bool) judge.Sample {
	cfg := runner.Config{Oracle: t.opts.Oracle, Probed: t.ofBuilds(), Seed: f.candidate.runSeed(), Mode: mode, Explore: true, SkipEnd: true}
	c, shifted := f.reduced, true
	switch steps := c.StepList(); {
	case n == 0 && t.targetHasOtherSetUp(c):
		cfg.Target, cfg.Probed = cfg.Oracle, &runner.Probed{Server: feature.Server{Lacks: feature.Bus | feature.NodesConf}}
	case n == 1 && steps[len(steps)-1].Actor == "wait":
		hold := steps[len(steps)-1].Clone()
		hold.Actor, hold.Words = "hold", append(hold.Words[:1], scenario.Lit("for="+passingState.String()))
		c = withStep(c, len(steps), hold)
	case n == 1:
		c = withPause(c, passingState)
	case unstable && n >= 2*t.opts.Times && slices.ContainsFunc(steps, isHold):
		c = withShorterHolds(c, 2+n%len(pauses))
	case unstable && n >= t.opts.Times:
		c = withPause(c, pauses[n%len(pauses)])
	default:
		shifted = false
	}
	r := answersAt(runner.Run(ctx, c, cfg), lastStep(c), false)
	if cfg.Target != nil {
		r.Reference = r.Target
	}
	return judge.Sample{Reference: r.Reference, Shifted: shifted}
}

// targetHasOtherSetUp reports whether the target, unlike the reference, cannot be set up as a case says.
func (t *Triage) targetHasOtherSetUp(c *scenario.Case) bool {
	p := t.opts.Probed
	return p != nil && p.Reference == nil && !runner.DemandOf(c).AsWritten(p.Server, p.Hook != "", t.opts.Target)
}

// withPause returns a case that pauses before its last step.
func withPause(c *scenario.Case, d time.Duration) *scenario.Case {
	return withPauseAt(c, len(c.StepList())-1, d)
}

func isHold(st *scenario.Step) bool { return st.Actor == "hold" }

// withShorterHolds returns a case in which the time of each hold is divided by a number.
func withShorterHolds(c *scenario.Case, by int) *scenario.Case {
	out := c.Clone()
	for _, st := range out.Steps() {
		value, _ := st.Option("for")
		if d, err := time.ParseDuration(value.String()); err == nil && isHold(st) {
			st.SetOption("for", (d / time.Duration(by)).Round(time.Millisecond).String())
		}
	}
	return out
}

// withStep returns a case with one more step at an index, or the case as it is if that would be invalid.
func withStep(c *scenario.Case, at int, st scenario.Step) *scenario.Case {
	var steps []scenario.Step
	for _, old := range c.Steps() {
		steps = append(steps, *old)
	}
	longer := *c
	longer.Sections = []scenario.Section{{Steps: slices.Insert(steps, at, st)}}
	longer.Header.Deadline = c.Deadline() + slices.Max(pauses)
	if valid, err := runner.Validate(&longer); err == nil {
		return valid
	}
	return c
}
