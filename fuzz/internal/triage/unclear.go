package triage

import (
	"context"
	"slices"

	"github.com/slotdiff/slotdiff/fuzz/internal/tracker"
	"github.com/slotdiff/slotdiff/internal/base/parallel"
)

// This file tries the failures again that an earlier campaign has left unconfirmed.

// A waiting failure gets up to unclearRuns, which show one of a run in four with a chance of 97 %. unclearAtOnce failures are tried at once.
const (
	unclearRuns   = 12
	unclearAtOnce = 4
)

// sighter is a replayer whose failures can go through triage.
type sighter interface {
	tracker.Replayer
	// sight runs a reproducer, and returns its failure as a candidate, or nil.
	sight(ctx context.Context, b *tracker.Bug, attempt int) *Candidate
}

// RetryUnclear runs the failures that wait in the collection, until ctx ends. One that shows again is submitted, and gets the same trial as
// a failure of the search. submit must call filed once triage has finished with it.
func RetryUnclear(ctx context.Context, t *Triage, submit func(c Candidate, filed func())) {
	replayer, ok := t.Bench().(sighter)
	if !ok {
		return
	}
	due := t.bugs.ClaimUnclear(replayer)
	parallel.Repeat(ctx, len(due), unclearAtOnce, func(i int) bool {
		var c *Candidate
		for attempt := 0; attempt < unclearRuns && c == nil && ctx.Err() == nil; attempt++ {
			c = replayer.sight(ctx, due[i].Bug, attempt)
		}
		switch {
		case c != nil:
			c.Episode = noEpisode
			submit(*c, func() { t.bugs.Tried(due[i]) })
		case ctx.Err() == nil:
			t.bugs.Tried(due[i])
		}
		return true
	})
}

// sight takes any failure of the run: an unconfirmed one may have another symptom each time, as with a corrupt heap.
func (x inputReplayer) sight(ctx context.Context, b *tracker.Bug, attempt int) *Candidate {
	run, failures := x.show(ctx, b, attempt)
	if failures == nil {
		return nil
	}
	return &Candidate{Failure: run.Failures[max(0, slices.IndexFunc(failures, b.IsShownBy))], Seed: b.Seed}
}

func (t caseReplayer) sight(ctx context.Context, b *tracker.Bug, _ int) *Candidate {
	found, failures, _ := t.show(ctx, b, t.opts.Oracle == nil)
	if found == nil {
		return nil
	}
	f := found[max(0, slices.IndexFunc(failures, b.IsShownBy))]
	return &Candidate{Case: f.original, Kind: f.cause.Kind, Seed: b.Seed, Result: f.result}
}
