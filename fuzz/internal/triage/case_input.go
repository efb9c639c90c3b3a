package triage

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/internal/subject"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/harness/causekey"
	"github.com/slotdiff/slotdiff/internal/harness/feature"
	"github.com/slotdiff/slotdiff/internal/harness/state"
)

// caseInput is the case of a finding as a [subject.Repeatable], for one trial.
type caseInput struct {
	triage  *Triage
	finding *finding
	// end is [runOptions].end.
	end bool
	// asks is set if the question is whether the reference has the target's failure. A run then shows failures instead of answers.
	asks bool
	// fact is the one difference of a full snapshot that the finding is about, whatever else varies. It is nil for other findings.
	fact []state.Difference
	// failsTogether is set once the reference has had the failure in a run of both sides, and soloRuns counts its extra runs until then.
	failsTogether atomic.Bool
	soloRuns      atomic.Int32
	// lastHit is the latest run that has reproduced the finding.
	lastHit atomic.Pointer[caseHit]
}

type caseHit struct {
	result *verdict.Result
	cause  named
}

func newCaseInput(t *Triage, f *finding, end, asks bool) *caseInput {
	in := &caseInput{triage: t, finding: f, end: end, asks: asks}
	if key := causekey.Parse(f.cause.Key()); key.Subject == causekey.Snapshot && key.Got != "" {
		step := deciding(f.result)
		all := state.Differences(step.Want, step.Target.Lines)
		if at := slices.IndexFunc(all, func(d state.Difference) bool { return d.Want.Kind == key.Got }); at >= 0 {
			in.fact = all[at : at+1]
		}
	}
	in.noteReference(f.runCauses)
	return in
}

// Run implements [subject.Repeatable]. If the target is requested, the case's header decides whether the reference runs with it.
func (in *caseInput) Run(ctx context.Context, r subject.Request) (target, reference subject.Run, _ error) {
	switch {
	case r.Target:
		target, reference = in.rerun(ctx)
	case in.compares():
		reference = in.control(ctx, r.Reseed, r.Unstable)
	default:
		reference = in.triage.onReference(ctx, in.finding, r.Reseed)
	}
	return target, reference, nil
}

// compares reports whether the finding is an answer that differs from the reference's.
func (in *caseInput) compares() bool {
	return in.finding.cause.Kind == Divergence && !in.finding.reduced.Header.TargetOnly
}

func (in *caseInput) rerun(ctx context.Context) (target, reference subject.Run) {
	t, f := in.triage, in.finding
	res, causes := t.run(ctx, f.reduced, f.runOptions(in.end))
	target, reference = in.answers(res)
	if in.asks {
		target = failureAmong(causes, false).asRun(f.reduced, f.reduced)
		reference = failureAmong(causes, true).asRun(f.reduced, f.reduced)
		in.noteReference(causes)
	}
	if in.asks && t.opts.OnlyNew && in.needsSoloRun(target, reference) {
		reference = t.onReference(ctx, f, int(in.soloRuns.Add(1))-1)
	}
	// The same cause at an earlier step is another observation. It is what a race looks like.
	if i := f.shownBy(causes); i >= 0 && (f.cause.Kind != Divergence || deciding(res).Line == lastStep(f.reduced).Line) {
		target.Hit = true
		in.lastHit.Store(&caseHit{res, causes[i]})
	}
	return target, reference
}

// noteReference records the reference's part in a run of both sides.
func (in *caseInput) noteReference(causes []named) {
	if failureAmong(causes, true).signature == in.finding.cause.signature {
		in.failsTogether.Store(true)
	}
}

// needsSoloRun reports whether a rerun of two builds also runs on the reference alone. The reference may have been stopped with the target, before
// its own failure could show. Once its failure has appeared in a run of both, a second chance in each rerun would only inflate its rate.
func (in *caseInput) needsSoloRun(target, reference subject.Run) bool {
	stoppedEarly := shownIn(target).Failure != "" && !in.failsTogether.Load()
	return shownIn(reference).Failure == "" && (in.finding.reduced.Header.TargetOnly || stoppedEarly)
}

// answers returns what the sides have answered to the last step.
func (in *caseInput) answers(res *verdict.Result) (target, reference subject.Run) {
	ours, theirs := answersAt(res, lastStep(in.finding.reduced))
	return subject.Run{Answer: in.relevant(ours)}, subject.Run{Answer: in.relevant(theirs)}
}

// relevant narrows an answer to what the finding is about.
func (in *caseInput) relevant(answer []string) []string {
	if in.fact == nil {
		return answer
	}
	return state.Select(answer, in.fact)
}

func lastStep(c *scenario.Case) *scenario.Step {
	steps := c.StepList()
	return steps[len(steps)-1]
}

// answersAt returns the answers to a step.
func answersAt(res *verdict.Result, step *scenario.Step) (target, reference []string) {
	if at := slices.IndexFunc(res.Steps, func(st verdict.Step) bool { return st.Line == step.Line }); at >= 0 {
		return res.Steps[at].Target.Given(), res.Steps[at].Oracle.Given()
	}
	return nil, nil
}

// pauses are the delays by which controls imitate a server that was held up: a cron tick, a second, and a master's start-up delay.
var pauses = []time.Duration{150 * time.Millisecond, 1100 * time.Millisecond, 2100 * time.Millisecond}

// passingState is how long the oracle must stay in a state for a server to be blamed for never showing it.
const passingState = 300 * time.Millisecond

// control runs the case without the target, and returns the oracle's answer to the last step. Some controls give the oracle the handicaps
// that the target had: real nodes in place of puppets, a read of a transient state a moment later, and delays. A delay of the harness lets the
// oracle's timers run ahead, and shorter holds leave them behind.
func (in *caseInput) control(ctx context.Context, n int, unstable bool) subject.Run {
	t, f := in.triage, in.finding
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
	target, reference := answersAt(runner.Run(ctx, c, cfg), lastStep(c))
	if cfg.Target != nil {
		reference = target
	}
	return subject.Run{Answer: in.relevant(reference), Shifted: shifted}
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
