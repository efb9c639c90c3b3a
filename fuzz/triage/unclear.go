package triage

import (
	"context"
	"slices"

	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/parallel"
)

// This file reruns the failures that an earlier campaign could not confirm, and has left waiting in the folder of --bugs.

// unclearAtOnce is how many unconfirmed failures of earlier campaigns are rerun at once.
const unclearAtOnce = 4

// sighter is a replayer that can also turn the failure of a replay into a [Candidate] for triage.
type sighter interface {
	tracker.Replayer
	// sight runs a reproducer, and returns its failure as a candidate, or nil. complete says that the run got far enough to show it.
	sight(ctx context.Context, b *tracker.Bug, attempt int) (_ *Candidate, complete bool)
}

// RetryUnclear reruns the unconfirmed failures that earlier campaigns have left in the collection of bugs, until ctx ends. A failure that shows again
// is passed to submit with its runs so far, and submit must call filed once triage has finished with it. RetryUnclear returns the outcomes of the
// other failures. Each failure is listed as open in entries, the run's list of unfinished work, until it has an outcome.
func RetryUnclear(ctx context.Context, t *Triage, entries *register.Entries, submit func(c Candidate, filed func())) (others outcome.Tally) {
	replayer, ok := t.Bench().(sighter)
	if !ok {
		return nil
	}
	due := t.bugs.ClaimUnclear(replayer)
	waits := make([]*judge.Wait, len(due)) // nil once a failure is submitted
	for i, u := range due {
		entries.Open(entryOf(u))
		waits[i] = &judge.Wait{Earlier: u.Passes, OutOfTime: true}
	}
	parallel.Repeat(ctx, len(due), unclearAtOnce, func(i int) bool {
		if c := retry(ctx, replayer, due[i], waits[i]); c != nil {
			waits[i] = nil
			submit(*c, func() {
				t.bugs.Tried(due[i])
				judge.CloseFiled(entries, entryOf(due[i]))
			})
		}
		return true
	})
	for i, w := range waits {
		if w == nil {
			continue
		}
		o := w.Outcome()
		others.Add(o, 1)
		judge.CloseEntry(entries, entryOf(due[i]), o)
		if o.Waits() || o == outcome.Stopped {
			t.bugs.KeepWaiting(due[i], w.Runs)
		} else {
			t.bugs.Tried(due[i])
		}
	}
	return others
}

func entryOf(u tracker.Unclear) register.Entry {
	return register.Entry{Kind: register.KindWaiting, Input: u.Folder}
}

// retry reruns the input of an unconfirmed failure from an earlier campaign, until it has had [judge.WaitingRuns] runs. It returns the first failure,
// or nil. It counts in w the runs that complete without a failure.
func retry(ctx context.Context, replayer sighter, u tracker.Unclear, w *judge.Wait) *Candidate {
	for attempt := u.Passes; attempt < judge.WaitingRuns; attempt++ {
		switch c, complete := replayer.sight(ctx, u.Bug, attempt); {
		case c != nil:
			c.Episode, c.waited = noEpisode, register.Counts{Runs: u.Runs + u.Passes + w.Runs + 1, Hits: u.Hits + 1}
			return c
		case ctx.Err() != nil:
			return nil
		case complete:
			w.Runs++
		}
	}
	w.OutOfTime = false
	return nil
}

// sight replays the input of an unconfirmed failure from an earlier campaign, and accepts any failure of that run: an unconfirmed bug may have
// another symptom each time, as with a corrupt heap. A changed answer shows only when two builds are compared, so this replay never counts as
// complete for one.
func (x inputReplayer) sight(ctx context.Context, b *tracker.Bug, attempt int) (_ *Candidate, complete bool) {
	run, failures := x.show(ctx, b, attempt)
	if failures == nil {
		return nil, run.Complete && !b.IsAnswer()
	}
	c := &Candidate{Failure: run.Failures[max(0, slices.IndexFunc(failures, b.IsShownBy))], Seed: b.Seed}
	if attempt == 0 && x.newJob(ctx, x.format, *c).situationOf(c.Failure).Plan().Reseeds { // the input's own seed only repeats the first run
		return nil, true
	}
	return c, true
}

func (t caseReplayer) sight(ctx context.Context, b *tracker.Bug, _ int) (_ *Candidate, complete bool) {
	found, failures, complete := t.show(ctx, b, t.opts.Oracle == nil)
	if found == nil {
		return nil, complete
	}
	f := found[max(0, slices.IndexFunc(failures, b.IsShownBy))]
	return &Candidate{Case: f.original, Kind: f.cause.Kind, Seed: b.Seed, Result: f.result}, true
}
