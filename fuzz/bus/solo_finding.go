package bus

import (
	"context"
	"fmt"
	"slices"

	"github.com/slotdiff/slotdiff/fuzz/bus/busgen"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/input/reduce"
	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// episode runs a solo episode. The state is checked at its end unless it breaks a rule that is known to corrupt it.
func (ln *solo) episode(ctx context.Context, e *busgen.Episode, tainting map[string]bool) (r result) {
	r = result{Digest: e.Digest(), Held: e.Held, tokens: map[string]bool{}}
	t := soloInput{met: e.Met, steps: e.Script().Steps, end: true}
	for i := range t.steps {
		if st := &t.steps[i]; !st.Fence && st.Op < len(e.Ops) {
			st.Hazards = e.Ops[st.Op].Hazards
			t.end = t.end && !slices.ContainsFunc(st.Hazards, func(h busgen.Hazard) bool { return tainting[h.Rule] })
		}
	}
	out, err := ln.run(ctx, t)
	r.Packets, r.Windows = out.packets, out.windows
	out.reached.Into(r.tokens)
	if out.Check != "" {
		r.Restarts, r.failure, out.seed = 1, out, e.Seed
	} else if err != nil {
		r.err = fmt.Errorf("seed %d: %w", e.Seed, err)
	}
	return r
}

func (out *outcome) fatal() bool { return out.Check == record.Crash || out.Check == record.Hang }

// suspects returns the steps that may have triggered a failure: for a crash or a hang, the last segment and some before it.
func (out *outcome) suspects() []busgen.Step {
	if out.fatal() {
		return out.steps[max(0, len(out.steps)-2*busgen.SegmentPackets):]
	}
	return out.steps
}

// culprit returns the last packet or command of a reduced failure, or nil.
func (out *outcome) culprit() *busgen.Step {
	for i, st := range slices.Backward(out.steps) {
		isInput := len(st.Frame) > 0 || st.Do == busgen.DoAdmin
		if out.reduced && len(out.steps) <= windowPackets && isInput {
			return &out.steps[i]
		}
	}
	return nil
}

// lastHazards returns the hazards that a failure is blamed on, or nil: the last ones of a reduction, or those of the step after which the
// server was found dead.
func (out *outcome) lastHazards() []busgen.Hazard {
	for _, st := range slices.Backward(out.steps) {
		if st.Hazards != nil && (out.reduced || out.fatal()) {
			return st.Hazards
		}
		if !out.reduced {
			break
		}
	}
	return nil
}

// attributable is the largest number of steps for which a failure is attributed to a known Redis bug that they match.
const attributable = 12

// lastPacket describes the last packet of some steps, and returns the rule that applies to it. The text is empty if there is none.
func lastPacket(d bus.Dialect, steps []busgen.Step) (text string, rule bus.Rule) {
	for _, st := range slices.Backward(steps) {
		if st.Do != busgen.DoSend {
			continue
		}
		name := "a frame"
		if v := bus.View(st.Frame); d == bus.Valkey && v.Light() {
			name = "light " + busgen.TypeToken(v.BaseType())
		} else if v.Whole() {
			name = busgen.TypeToken(v.Type())
		}
		rule = guard.Check(d, st.Frame).Rule
		return fmt.Sprintf(" after %s, rule %s", name, rule), rule
	}
	return "", bus.RuleNone
}

// maxGuesses is how many hazards of a failure are tried by themselves.
const maxGuesses = 12

// shrink removes the steps that a failure does not need. It returns the smallest outcome, or out if the failure does not reproduce. With
// triggerOnly it stops as soon as it knows the step that the server does not survive.
func (ln *solo) shrink(ctx context.Context, out *outcome, triggerOnly bool) *outcome {
	ctx, cancel := context.WithDeadline(ctx, campaign.ShrinkUntil(ctx, shrinkTime))
	defer cancel()
	ln.quickHangCheck = out.Check == record.Hang
	defer func() { ln.quickHangCheck = false }()
	best := out
	defer func() {
		out.strays = slices.DeleteFunc(out.strays, func(o *outcome) bool { return triggerOnly || o.Signature() == best.Signature() })
	}()
	try := func(t soloInput) bool {
		if ctx.Err() != nil {
			return false
		}
		t.end = out.end
		got, err := ln.run(ctx, t)
		smaller := len(got.steps) < len(best.steps) || len(got.met) < len(best.met) // send adds a dropped dial back
		// The place of a crash varies after a hazard, which may have corrupted memory.
		got.reduced = true
		same := got.kind() == out.kind() && (got.Signature() == out.Signature() || got.lastHazards() != nil)
		if got.Signature() != out.Signature() && (got.Check == record.Crash || got.Report() != "") {
			stray := *got
			stray.seed, stray.reduced = out.seed, false
			out.strays = append(out.strays, &stray)
		}
		noProgress := !smaller && best != out
		if err != nil || !same || noProgress {
			return false
		}
		best = got
		return true
	}
	// The model finds in milliseconds what a hazard needs. Each try on the server costs a start and a tick.
	var guessed []busgen.Hazard
	for i, st := range slices.Backward(out.steps) {
		if st.Hazards == nil || slices.Contains(guessed, st.Hazards[0]) {
			continue
		}
		guessed = append(guessed, st.Hazards[0])
		if len(guessed) > maxGuesses || try(soloInput{met: out.met, steps: ln.reduceOnModel(ctx, out.met, out.steps[:i+1])}) {
			break
		}
	}
	if best == out && !try(soloInput{met: out.met, steps: out.steps, stepwise: true}) && !try(soloInput{met: out.met, steps: out.steps}) {
		return out
	}
	if triggerOnly {
		best.steps = best.steps[max(0, len(best.steps)-windowPackets):]
		return best
	}
	// Most parser bugs need only the last packet.
	for _, n := range []int{1, 2, windowPackets} {
		if n < len(best.steps) && try(soloInput{met: best.met, steps: best.steps[len(best.steps)-n:]}) {
			break
		}
	}
	for lo, hi := range reduce.Spans(ctx, func() int { return len(best.steps) }) {
		if hi-lo > 1 || best.steps[lo].Do != busgen.DoDial {
			try(soloInput{met: best.met, steps: slices.Concat(best.steps[:lo], best.steps[hi:])})
		}
	}
	for _, a := range slices.Clone(best.met) {
		try(soloInput{met: without(best.met, a), steps: best.steps})
	}
	return best
}

// reduceOnModel reduces steps to those that the model needs to reach the hazard of the last step.
func (ln *solo) reduceOnModel(ctx context.Context, met []int, steps []busgen.Step) []busgen.Step {
	last := steps[len(steps)-1]
	meets := func(before []busgen.Step) bool {
		return slices.Contains(busgen.HazardsAfter(ln.s.gaps.Dialect, met, append(slices.Clip(before), last)), last.Hazards[0])
	}
	before := steps[:len(steps)-1]
	if !meets(before) {
		return steps
	}
	for lo, hi := range reduce.Spans(ctx, func() int { return len(before) }) {
		if fewer := slices.Concat(before[:lo], before[hi:]); meets(fewer) {
			before = fewer
		}
	}
	return append(slices.Clip(before), last)
}
