package packets

import (
	"context"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/quirks"
	"github.com/slotdiff/slotdiff/fuzz/triage"
)

// shrinkTime limits the shrinking of an episode. Triage then reduces the case more slowly and more thoroughly.
var shrinkTime = 20 * time.Second

// crashTime is how long after an input a server may still crash from it.
const crashTime = 300 * time.Millisecond

// retrySettleTime replaces settleTime while shrinking. Most states converge within one tick.
const retrySettleTime = 400 * time.Millisecond

// shrink removes the ops that a failure does not need. It runs on the same lane, where an episode costs only a tick. It returns the
// smallest episode and its failure, or false if the original episode does not reproduce it.
func (ln *lane) shrink(ctx context.Context, e *Episode, f *failure) (*Episode, *failure, bool) {
	deadline := time.Now().Add(shrinkTime)
	best, last := *e, f
	ln.settle = retrySettleTime
	defer func() { ln.settle = 0 }()
	if f.kind == triage.OracleCrash || f.kind == triage.TargetCrash {
		ln.linger = crashTime
		deadline = deadline.Add(2 * shrinkTime)
		defer func() { ln.linger = 0 }()
	}
	best.Ops = slices.Clone(e.Ops[:min(len(e.Ops), f.op+1)])
	try := func(ops []Op, met []int) bool {
		if time.Now().After(deadline) || ctx.Err() != nil {
			return false
		}
		c := best
		c.Ops, c.Met, c.done = ops, met, nil
		if isUnsafe(&c, ln.quirks) {
			return false
		}
		got, err := ln.run(ctx, &c, false)
		if err != nil || got == nil || !sameFailure(got, f) {
			return false
		}
		best, last = c, got
		best.Ops = best.Ops[:min(len(best.Ops), got.op+1)]
		return true
	}
	reproduced := try(best.Ops, best.Met)
	if !reproduced { // the failure may depend on timing
		reproduced = try(best.Ops, best.Met)
	}
	if !reproduced {
		return e, f, false
	}
	for size := max(1, len(best.Ops)/2); ; size /= 2 {
		for at := len(best.Ops) - size; at > -size; at -= size {
			lo, hi := max(0, at), min(at+size, len(best.Ops))
			if lo >= hi {
				continue
			}
			try(slices.Delete(slices.Clone(best.Ops), lo, hi), best.Met)
		}
		if size == 1 {
			break
		}
	}
	for _, a := range slices.Clone(best.Met) {
		if len(best.Met) > 1 {
			try(best.Ops, slices.DeleteFunc(slices.Clone(best.Met), func(x int) bool { return x == a }))
		}
	}
	for i := range best.Ops {
		if i < len(best.Ops) && best.Ops[i].Times > 1 {
			ops := slices.Clone(best.Ops)
			ops[i].Times = 0
			try(ops, best.Met)
		}
	}
	return &best, last, true
}

// isUnsafe reports whether a shrunk episode is unsafe for the oracle or sends what a baseline holds back.
func isUnsafe(e *Episode, known *quirks.List) bool {
	c := newScheduler(e.Met)
	c.coverage.muted = true
	for i := range e.Ops {
		op := &e.Ops[i]
		if op.Do == DoSend && c.open(op.Link) && c.held(known, op.Link, c.stream(op)) != "" || len(c.perform(op).unsafe) > 0 {
			return true
		}
	}
	return len(c.flush().unsafe) > 0
}
