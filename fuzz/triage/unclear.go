package triage

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/parallel"
)

// This file reruns the failures that an earlier campaign could not confirm, and has left waiting in the folder of --bugs. A second sighting
// confirms such a failure, whether a rerun or the search makes it.

// unclearAtOnce is how many unconfirmed failures of earlier campaigns are rerun at once.
const unclearAtOnce = 4

// maxHiddenRuns is how many runs of a waiting failure may have another failure before the campaign leaves it to the next one.
const maxHiddenRuns = 3

// shown is a failure in a rerun, as a bug and as a candidate for triage.
type shown struct {
	bug       *tracker.Bug
	candidate Candidate
}

// sighter is a replayer that can also turn the failures of a replay into candidates for triage.
type sighter interface {
	tracker.Replayer
	// sight runs a reproducer, and returns its failures. complete says that the run got far enough to show the one that it was saved for.
	sight(ctx context.Context, b *tracker.Bug, attempt int) (_ []shown, complete bool)
}

// RetryUnclear reruns the unconfirmed failures that other campaigns have left in the collection of bugs, until ctx ends. Each failure in those runs is
// passed to submit, which must call filed once triage has finished with it, and say whether the campaign has cut that short. RetryUnclear returns the
// outcomes of the waiting failures that get no finding. Each is listed as open in entries, the run's list of unfinished work, until it has an outcome.
func RetryUnclear(ctx context.Context, t *Triage, entries *register.Entries, submit func(c Candidate, filed func(stopped bool))) (others outcome.Tally, _ error) {
	replayer, ok := t.Bench().(sighter)
	if !ok {
		return nil, nil
	}
	due := t.bugs.ClaimUnclear(ctx, replayer)
	waits := make([]*judge.Wait, len(due)) // nil once a failure is submitted
	for i, u := range due {
		entries.Open(entryOf(u))
		waits[i] = &judge.Wait{Earlier: u.Passes, OutOfTime: u.HasInput()}
	}
	parallel.Repeat(ctx, len(due), unclearAtOnce, func(i int) bool {
		u, w := due[i], waits[i]
		c := retry(ctx, replayer, u, w, func(other Candidate) { submit(other, func(bool) {}) })
		t.bugs.AddPasses(u, w.Runs)
		if c != nil {
			waits[i] = nil
			submit(*c, func(stopped bool) {
				t.endWait(u, stopped)
				judge.CloseFiled(entries, entryOf(u))
			})
		}
		return true
	})
	var errs []error
	for i, w := range waits {
		if w == nil {
			continue
		}
		u, o := due[i], w.Outcome()
		if filed, err := t.fileIfProven(u, w); filed {
			errs = append(errs, err)
			judge.CloseFiled(entries, entryOf(u))
			continue
		}
		others.Add(o, 1)
		judge.CloseEntry(entries, entryOf(u), o)
		switch {
		case o == outcome.Stopped:
			t.bugs.Unclaim(u)
		case !o.Waits():
			t.bugs.Tried(u)
		}
	}
	return others, errors.Join(errs...)
}

func entryOf(u tracker.Unclear) register.Entry {
	return register.Entry{Kind: register.KindWaiting, Input: u.Folder}
}

// endWait notes that a waiting failure has shown again and has been through triage. If the campaign was stopped meanwhile, the new sighting has no
// ruling and waits itself. The old one then stays on record, so that the next campaign counts both.
func (t *Triage) endWait(u tracker.Unclear, stopped bool) {
	if stopped {
		t.bugs.Tried(u)
	} else {
		t.bugs.Settle(u)
	}
}

// retry reruns the input of a waiting failure until it has had [judge.WaitingRuns] runs, and returns that failure if it shows again. It counts in w
// the runs that complete without a failure. Any other failure is passed to report, once for each cause.
func retry(ctx context.Context, replayer sighter, u tracker.Unclear, w *judge.Wait, report func(Candidate)) *Candidate {
	reported, hidden := map[string]bool{}, 0
	for attempt := u.Passes; u.HasInput() && attempt < judge.WaitingRuns && hidden < maxHiddenRuns; attempt++ {
		failures, complete := replayer.sight(ctx, u.Bug, attempt)
		var own *Candidate
		for _, f := range failures {
			f.candidate.Episode = noEpisode
			if u.IsSeenIn(f.bug) {
				own = cmp.Or(own, &f.candidate)
			} else if !reported[f.bug.Cause] {
				reported[f.bug.Cause] = true
				report(f.candidate)
			}
		}
		switch {
		case own != nil:
			own.rerun = &rerunOf{u, register.Counts{Runs: u.Runs + u.Passes + w.Runs + 1, Hits: u.Hits + 1}}
			return own
		case ctx.Err() != nil:
			return nil
		case failures != nil:
			w.Hidden, hidden = true, hidden+1
		case complete:
			w.Runs++
		}
	}
	w.OutOfTime = false
	return nil
}

// rerunOf is the waiting failure that a rerun of its own input has shown, with its runs up to that one.
type rerunOf struct {
	tracker.Unclear
	waited register.Counts
}

// waitedFor returns the counts that a failure brings to its trial because another campaign has seen it too. They are zero for a first sighting.
// Only a rerun of its own input counts for a different answer, which has no signature, and with ownInputOnly for any failure.
func (t *Triage) waitedFor(origin Candidate, got *tracker.Bug, ownInputOnly bool) (waited register.Counts) {
	if r := origin.rerun; r != nil && r.IsSeenIn(got) {
		return r.waited
	}
	if ownInputOnly {
		return waited
	}
	for _, u := range t.bugs.Sightings(got.Signature) {
		if !u.Sighting.OnReference && u.Hits >= waited.Hits {
			waited = register.Counts{Runs: u.Runs + u.Passes + 1, Hits: u.Hits + 1}
		}
	}
	return waited
}

// waitedForCase is [Triage.waitedFor] for a case. A reply that is only late may be the machine's fault on any night, so its own input must show it again.
func (t *Triage) waitedForCase(f *caseCause) register.Counts {
	if f.cause.Kind.OfOracle() {
		return register.Counts{}
	}
	got := &tracker.Bug{Cause: f.cause.Key(), Signature: f.cause.signature, Kind: tracker.Case}
	if r := f.candidate.rerun; r != nil && got.IsAnswer() && r.IsAnswer() { // [caseReplayer.bugNamedLike] has matched it under the stored name
		return r.waited
	}
	return t.waitedFor(f.candidate, got, f.cause.fault == nil || f.cause.fault.Timing || f.cause.busy)
}

// settleSightings ends the waits of the failures that a second sighting has confirmed, once their bug is filed.
func (t *Triage) settleSightings(g *Finding) {
	if g.Returned {
		for _, u := range t.bugs.Sightings(g.Signature) {
			t.bugs.Settle(u)
		}
	}
}

// fileIfProven files a waiting failure that its reruns have not shown, if what other campaigns have seen confirms it anyway. filed is also set if
// another sighting has had it filed meanwhile.
func (t *Triage) fileIfProven(u tracker.Unclear, w *judge.Wait) (filed bool, _ error) {
	if u.IsSettled() {
		return true, nil
	}
	var others []judge.Sighting
	for _, other := range t.bugs.Sightings(u.Signature) {
		if filepath.Dir(other.Folder) != filepath.Dir(u.Folder) {
			others = append(others, other.Sighting)
		}
	}
	u.Sighting.Runs += w.Earlier + w.Runs
	tally, ruling, ok := judge.BySightings(u.Signature, u.Sighting, others, CanAsk(t.opts.Oracle, t.opts.Target))
	if !ok {
		return false, nil
	}
	kind := causekey.Parse(u.Cause).Kind
	ca := cause.Cause{Kind: cause.Kind(kind), Core: strings.TrimPrefix(u.Cause, kind+" "), Title: strings.TrimSuffix(u.Title, notReproduced)}
	log, _ := os.ReadFile(filepath.Join(u.Folder, tracker.LogFile)) // the page does without it
	found := &Investigation{
		Finding: Ruled(tally, judge.Broken), Result: resultOf(ca, sha256.Sum256(u.Text), time.Now()),
		Files: []evidence.File{{Name: tracker.LogFile, Data: log}}, Replay: func(string) string { return "" },
	}
	found.Finding.Rule(ruling)
	found.Finding.Signature, found.Finding.Steps = u.Signature, u.Steps
	if u.HasInput() {
		found.Files = slices.Insert(found.Files, 0, evidence.File{Name: u.Kind.File(), Data: u.Text})
		found.Replay = func(path string) string { return evidence.ReplayCommand(t.replayOf(path, u.Seed)) }
	}
	_, err := t.saveSubject(Candidate{Episode: noEpisode, Seed: u.Seed}, ca, found)
	if err == nil {
		t.bugs.Settle(u)
	}
	return true, err
}

// sight replays the input of a waiting failure. A changed answer shows only when two builds are compared, so this replay never counts as complete for
// one.
func (x inputReplayer) sight(ctx context.Context, b *tracker.Bug, attempt int) (all []shown, complete bool) {
	run, failures := x.show(ctx, b, attempt)
	if failures == nil {
		return nil, run.Complete && !b.IsAnswer()
	}
	for i, f := range run.Failures {
		c := Candidate{Failure: f, Seed: b.Seed}
		repeatsFirstRun := attempt == 0 && b.IsShownBy(failures[i]) && x.newJob(ctx, x.format, c).situationOf(f).Plan().Reseeds
		if !repeatsFirstRun { // the input's own seed says nothing new
			all = append(all, shown{failures[i], c})
		}
	}
	return all, true
}

func (t caseReplayer) sight(ctx context.Context, b *tracker.Bug, _ int) (all []shown, complete bool) {
	found, failures, complete := t.show(ctx, b, t.opts.Oracle == nil)
	for i, f := range found {
		all = append(all, shown{failures[i], Candidate{Case: f.original, Kind: f.cause.Kind, Seed: b.Seed, Result: f.result}})
	}
	return all, complete
}
