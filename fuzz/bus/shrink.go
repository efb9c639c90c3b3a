package bus

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/bus/busgen"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/input/reduce"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
)

// shrinkTime limits the shrinking of an episode. Triage then reduces the case more slowly and more thoroughly.
const shrinkTime = 20 * time.Second

// crashTime is how long after an input a server may still crash from it.
const crashTime = 300 * time.Millisecond

// retrySettleTime replaces settleTime while shrinking. Most states converge within one tick.
const retrySettleTime = 400 * time.Millisecond

// upTo returns the episode without the ops after a failure.
func upTo(e *busgen.Episode, f *failure) *busgen.Episode {
	return e.With(slices.Clone(e.Ops[:min(len(e.Ops), f.op+1)]), e.Met)
}

// outcome converts a crash or a hang of the target to the outcome of a solo run. It is empty for any other failure.
func (f *failure) outcome(e *busgen.Episode) *outcome {
	if f.kind != causekey.TargetCrash && f.kind != causekey.TargetHang {
		return &outcome{}
	}
	return &outcome{met: e.Met, steps: upTo(e, f).Script().Steps, Violation: f.failed, log: f.log, seed: e.Seed}
}

// shrink removes the ops that a failure does not need. It runs on the same lane, where an episode costs only a tick. It returns the
// smallest episode and its failure, or its arguments if the episode does not reproduce it. strays are the target's other crashes.
func (ln *lane) shrink(ctx context.Context, e *busgen.Episode, f *failure) (_ *busgen.Episode, _ *failure, strays []*outcome) {
	deadline := campaign.ShrinkUntil(ctx, shrinkTime)
	best, last := *e, f
	ln.settle = retrySettleTime
	defer func() { ln.settle = 0 }()
	if f.kind == causekey.OracleCrash || f.kind == causekey.TargetCrash {
		ln.crashWait = crashTime
		deadline = campaign.ShrinkUntil(ctx, 3*shrinkTime)
		defer func() { ln.crashWait = 0 }()
	}
	try := func(ops []busgen.Op, met []int) bool {
		if time.Now().After(deadline) || ctx.Err() != nil {
			return false
		}
		c := best.With(ops, met)
		if c.Unsafe(ln.quirks) {
			return false
		}
		got, err := ln.run(ctx, c, false)
		if got != nil && got.kind == causekey.TargetCrash && got.failed.Signature() != f.failed.Signature() {
			strays = append(strays, got.outcome(c))
		}
		if err != nil || got == nil || !sameFailure(got, f) {
			return false
		}
		best, last = *c, got
		best.Ops = best.Ops[:min(len(best.Ops), got.op+1)]
		return true
	}
	reproduced := try(best.Ops, best.Met)
	if !reproduced { // the failure may depend on timing
		reproduced = try(best.Ops, best.Met)
	}
	if !reproduced {
		return e, f, strays
	}
	for lo, hi := range reduce.Spans(ctx, func() int { return len(best.Ops) }) {
		try(slices.Concat(best.Ops[:lo], best.Ops[hi:]), best.Met)
	}
	for _, a := range slices.Clone(best.Met) {
		if len(best.Met) > 1 {
			try(best.Ops, without(best.Met, a))
		}
	}
	for i := range best.Ops {
		if i < len(best.Ops) && best.Ops[i].Times > 1 {
			ops := slices.Clone(best.Ops)
			ops[i].Times = 0
			try(ops, best.Met)
		}
	}
	return &best, last, strays
}

func without(actors []int, a int) []int {
	return slices.DeleteFunc(slices.Clone(actors), func(x int) bool { return x == a })
}

// comparedCandidate writes the failure of a compared episode as a case. If reduces is set, it first shrinks the episode, and asks whether the
// reference varies there. strays are as in [result].
func (e *Engine) comparedCandidate(ctx context.Context, ln *lane, ep *busgen.Episode, f *failure, reduces bool) (c *triage.Candidate, strays []*outcome) {
	small, last := upTo(ep, f), f
	if reduces {
		small, last, strays = ln.shrink(ctx, small, f)
	}
	c = &triage.Candidate{
		Case: caseOf(small, last, ln.hidden, ln.gaps), Kind: last.kind, Note: last.text + " (" + last.signature() + ")", Log: f.log, Report: f.failed.Report(),
		Late: last.overdue, Transcript: fmt.Sprintf("seed %d, op %d: %s\n", ep.Seed, f.op, f.text),
	}
	c.Case.Header.Omit = ln.omit.String()
	reproduced := last != f
	if reproduced {
		e.leaveOut(last.persistent)
	}
	if lasting := reproduced && !last.persistent.IsZero(); lasting || !reduces {
		return c, strays
	}
	asked, vanished := ln.varies(campaign.Overtime(ctx), small, last, e.referenceKind())
	c.Asked, c.Stable = asked, asked == nil && last.answers != nil
	if vanished && !reproduced {
		triage.SeenOnce(c)
	}
	return c, strays
}
