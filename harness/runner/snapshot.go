package runner

import (
	"context"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/harness/answer/mask"
	"github.com/slotdiff/slotdiff/harness/observe/state"
	"github.com/slotdiff/slotdiff/harness/runner/compare"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/slowdown"
)

// FullSnapshotStep returns a step that takes a snapshot of every node.
func FullSnapshotStep() scenario.Step { return scenario.Step{Actor: verb.SnapshotName} }

// settleTime is how long the sides get to show the same facts. It covers the delay of an election and the start-up delay of a master.
const settleTime = 3 * time.Second

// transferTime is how long the target gets to end a transfer that the reference does not show. A master delays a diskless synchronization by
// five seconds, and a replica connects once a second.
const transferTime = 12 * time.Second

// settling tracks how long to wait for the snapshots of two sides to agree. Its times are the nodes' own, and are measured from the first snapshot.
type settling struct {
	// transferred is when the target alone was last seen in a transfer, such as a full synchronization. Its facts need time to settle after that.
	transferred time.Duration
}

// limit notes whether the snapshot at the time now shows the target in a transfer, and returns the time at which the wait ends.
func (s *settling) limit(ctx context.Context, now time.Duration, targetTransfers bool) time.Duration {
	if targetTransfers {
		s.transferred = now
		return slowdown.Limit(ctx, transferTime)
	}
	return s.transferred + slowdown.Limit(ctx, settleTime)
}

// The interval between two snapshots starts at firstPoll and doubles, up to slowestPoll.
const (
	firstPoll   = 20 * time.Millisecond
	slowestPoll = 400 * time.Millisecond
)

// fullSnapshot takes snapshots of both sides until they agree, usually for at most settleTime. Without a live oracle, the step's expected block stands
// for the oracle's snapshot.
func (r *run) fullSnapshot(ctx context.Context, phase string, op *verb.Reading) (*verdict.Step, compare.Observed) {
	facts := &state.Comparison{Redials: r.traits.Redials(), Timed: r.traits.TimedCounters()}
	r.facts = nil
	defer func() { r.res.Facts.Merge(facts.Tally()) }()
	begun := r.sides.Stopwatch(ctx)
	var wait settling
	for interval := firstPoll; ; interval = min(2*interval, slowestPoll) {
		step, seen := r.lockstep(ctx, phase, op)
		if step.Target == nil || step.Faulty() {
			return step, seen
		}
		if step.Oracle != nil {
			step.Want = step.Oracle.Lines
		} else if slices.Contains(step.Target.Masks, mask.SnapshotTwoMasters) {
			step.Want, _ = mask.Apply(mask.Context{Kind: mask.ClusterSnapshot}, slices.Clone(step.Want))
		}
		r.facts = facts
		agreed := facts.Add(step.Want, step.Target.Lines)
		step.Want, step.Target.Lines = facts.Result()
		if step.Oracle != nil {
			step.Oracle.Lines = step.Want
		}
		if agreed {
			return step, seen
		}
		elapsed := begun.Elapsed()
		limit := wait.limit(ctx, elapsed, facts.TargetTransfers())
		if r.cfg.Oracle == r.cfg.Reused && step.Oracle != nil || r.cfg.Proven.differsEverywhere(step) {
			limit /= 10
		}
		if elapsed > limit {
			return step, seen
		}
		select {
		case <-time.After(interval):
		case <-ctx.Done():
			return step, seen
		}
	}
}
