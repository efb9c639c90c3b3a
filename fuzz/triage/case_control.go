package triage

import (
	"context"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/subject"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/verb"
)

// This file runs a case on the reference alone, to see whether its answer varies.

// pauses are the delays by which runs of the reference alone imitate a server that was held up: a cron tick, a second, and a master's start-up delay.
var pauses = []time.Duration{150 * time.Millisecond, 1100 * time.Millisecond, 2100 * time.Millisecond}

// passingState is how long the reference must stay in a state before the target is blamed for never showing that state. A shorter one is easy to miss.
const passingState = 300 * time.Millisecond

// control runs the case on the reference alone, for the nth time, and returns the reference's answer to the last step. Some of these runs give the
// reference the handicaps that the target may have had: real nodes in place of puppets, a read of a transient state a moment later, or other timing.
// A pause lets the reference's timers run ahead, and shorter hold steps leave them behind.
func (in caseInput) control(ctx context.Context, n int, unstable bool) subject.Run {
	t, f := in.triage, in.finding
	cfg := runner.Config{Oracle: t.opts.Oracle, Probed: t.ofBuilds(), Seed: f.candidate.runSeed(), Mode: mode, Explore: true, SkipEnd: true}
	c, shifted := f.reduced, true
	switch steps := c.StepList(); {
	case n == 0 && t.targetHasOtherSetUp(c):
		cfg.Target, cfg.Probed = cfg.Oracle, &runner.Probed{Lacks: feature.Bus | feature.NodesConf}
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

// withShorterHolds returns a copy of c in which the duration of each hold step is divided by the argument by.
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
	if valid, err := verb.Validate(&longer); err == nil {
		return valid
	}
	return c
}
