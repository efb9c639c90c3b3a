package triage

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"

	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
)

// This file files the findings of triage in the campaign's collection of bugs, and matches them with the bugs that are there.

// Bench returns the replayer that runs the reproducers of stored bugs for the campaign's engine.
func (t *Triage) Bench() tracker.Replayer {
	if t.opts.Bench != nil {
		return t.opts.Bench
	}
	if t.opts.Engine != nil {
		return inputReplayer{t, t.opts.Engine.Format()}
	}
	return caseReplayer{t}
}

// enterKnown records in the run's register of failures which failures in a replay belong to a filed bug. Any other crash is left to
// [Triage.Close].
func enterKnown(r register.Register, b *tracker.Bug, failures []*tracker.Bug) {
	for _, got := range failures {
		if tracker.IsFiled(b) && got.Signature != "" && b.IsShownBy(got) {
			judge.Enter(r, got.Signature, outcome.Duplicate)
		}
	}
}

// mayHaveShipped reports whether the replay of a filed bug also runs on the reference, to learn whether the bug has reached that build by now. Once
// the reference has the bug too, the bug's stack must no longer excuse an input on which only the target fails.
func (t *Triage) mayHaveShipped(b *tracker.Bug, attempt int) bool {
	ofTargetAlone := tracker.IsFiled(b) && b.Inherited != tracker.Yes && b.Signature != ""
	return t.reference == refkind.OtherBuild && ofTargetAlone && attempt == 0
}

// asFiled returns the trial as this campaign counts it. With --bugs, less proof is needed; see [judge.Trial.ForCollection].
func (t *Triage) asFiled(trial judge.Trial) judge.Trial {
	if t.bugs.IsStored() {
		return trial.ForCollection()
	}
	return trial
}

// onlyListed is the reason for which [Options].FailuresOnly accepts a difference.
const onlyListed = "--failures-only lists changed answers"

func (t *Triage) onlyLists(k cause.Kind) bool { return t.opts.FailuresOnly && k == causekey.Divergence }

// counts reports whether a finding fails the campaign, because it is a confirmed failure or difference of the target.
func (t *Triage) counts(g *Finding) bool {
	return outcome.PolicyFor(t.reference).Exit(g.Outcome()) == outcome.ExitDifferent && !g.Kind.OfOracle()
}

// track gives a finding its bug report ([Finding].Page), and with --bugs files its bug in the collection, unless that is done already. A hit of an open
// bug is ruled a duplicate. track returns the files that the bug adds to the finding's folder.
func (t *Triage) track(g *Finding, found *tracker.Bug) []evidence.File {
	if g.Kind.OfOracle() {
		return nil
	}
	g.ReferenceFailed = g.ReferenceFailed || tracker.HasShipped(t.bugs, g.Signature)
	counts := t.counts(g)
	canFile := !tracker.IsFiled(found) && t.opts.Bugs.IsStored()
	if canFile && (counts || t.isFirstInherited(g)) {
		found.Fuzzer, found.Status = t.opts.Fuzzer, tracker.Open
		if counts {
			found.Status = tracker.New
		}
		asked := CanAsk(t.opts.Oracle, t.opts.Target) && !g.OutOfTime && g.Ruling != outcome.Unasked
		if found.Signature != "" && (asked || g.Ruling.IsInherited()) {
			found.Inherited = tracker.AnswerOf(g.Ruling.IsInherited())
		}
		filed := t.opts.Bugs.File(t.withTrigger(found))
		found.ID, found.Status = filed.ID, filed.Status
	}
	isOpen := tracker.IsFiled(found) && !found.Status.Fails()
	isProvenHit := counts || g.Outcome() == outcome.VirtualOnly
	if isOpen && isProvenHit || t.isUnprovenHit(g, found) {
		g.Rule(outcome.Duplicate)
	}
	if counts {
		g.BugID = found.ID
		t.settleSightings(g)
	}
	if !t.opts.Bugs.IsStored() {
		found.Status = ""
	}
	found.Last = t.opts.Build
	g.Inherited, g.Page = cmp.Or(g.Inherited, found.Row), *found.Described()
	return found.Files()
}

// isFirstInherited reports whether a finding is a failure of the server's process, other than a hang, that the reference has too, and that the campaign
// has not met before.
func (t *Triage) isFirstInherited(g *Finding) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	endsProcess := g.Signature.OfProcess() && g.Signature != failure.Hang
	return g.Ruling.IsInherited() && endsProcess && t.byKey[g.key()] == nil
}

// match returns the stored bug that matches a failure, assuming that only the target has the failure. It returns nil if there is none.
func (t *Triage) match(found tracker.Bug) *tracker.Bug {
	if !t.bugs.IsStored() {
		return nil
	}
	if t.opts.Oracle != nil {
		found.Inherited = tracker.No
	}
	return t.bugs.Match(&found)
}

// isUnprovenHit reports whether a failure that was not confirmed has the stack of an open bug. Its trial could only have identified it as that bug.
func (t *Triage) isUnprovenHit(g *Finding, found *tracker.Bug) bool {
	return g.Outcome() == outcome.Unconfirmed && found.Signature.HasStack() && t.match(*found) != nil
}

// isOpenBug reports whether a finding is a stored bug: it has the same row in the table of known bugs, or the same symptom and trigger. Such a finding
// needs no trial and no reduction.
func (t *Triage) isOpenBug(f *caseCause) bool {
	if !t.bugs.IsStored() || f.cause.Kind.OfOracle() {
		return false
	}
	f.reduced, _ = cut(f.original, f.result)
	found := t.bugOf(f)
	if found.Row != "" || slices.ContainsFunc(t.bugs.Unfixed(tracker.Case), func(b *tracker.Bug) bool {
		return b.IsSmall() && slices.Equal(b.Trigger, found.Trigger) && tracker.Same(b, found)
	}) {
		f.open = t.match(*found)
	}
	return f.open != nil
}

// withTrigger fills in the trigger of a bug that was only read from its file, by parsing the bug's input.
func (t *Triage) withTrigger(b *tracker.Bug) *tracker.Bug {
	if replayer := t.Bench(); b.Trigger == nil && replayer.Takes(b) {
		read, _ := replayer.Read(t.running, b.Kind.File(), b) // the next review of the stored bugs reports an error
		return cmp.Or(read, b)
	}
	return b
}

// resume adds a restored finding to the collection, as a bug or as a waiting failure. It skips a folder that cannot be read.
func (t *Triage) resume(g *Finding) {
	folder := filepath.Join(t.opts.Dir, filepath.Base(g.Dir))
	if _, err := os.Stat(folder); err == nil && g.Dir != "" && g.Outcome().Waits() {
		_ = t.bugs.ResumeUnclear(folder) // the collection reports the error at the end
	}
	if t.opts.Bugs == nil || !t.counts(g) && !g.Ruling.IsInherited() {
		return
	}
	b, err := tracker.ReadFile(tracker.ReproducerIn(folder))
	if err != nil {
		return
	}
	if g.BugID == "" && t.opts.Bugs.IsStored() { // the campaign has not filed it
		return
	}
	if g.BugID == "" && !b.Reduced { // its trigger is not known
		return
	}
	b.Fuzzer, b.Title, b.Row, b.Status = t.opts.Fuzzer, tracker.Title(nil, g.Title), g.Inherited, tracker.Open
	if t.counts(g) {
		b.Status = tracker.New
	}
	if g.Ruling.IsInherited() {
		b.Inherited = tracker.Yes
	}
	t.opts.Bugs.Resume(t.withTrigger(b))
}
