package triage

import (
	"cmp"
	"slices"
	"sync"

	"github.com/slotdiff/slotdiff/fuzz/input/subject"
	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
)

// This file keeps each failure of the target in the folder of --bugs from the moment that it is seen until it has a ruling, so that the next campaign
// knows it even if this one is killed. A crash is stored when the register records it, and again with its input when an engine reports it.

// storedRows has the rows of the register that are stored, and that no engine has reported yet.
type storedRows struct {
	mu   sync.Mutex
	rows []storedRow
}

type storedRow struct {
	register.Row
	// ruled removes it from the folder of --bugs.
	ruled func()
}

// StoreFailures stores the target's crashes and reports as the register records them, until stop is called. It does nothing without --bugs.
func (t *Triage) StoreFailures() (stop func()) {
	if !t.bugs.IsStored() {
		return func() {}
	}
	unfollow := t.register.Target.Follow(t.storeRow)
	return func() {
		unfollow()
		t.dropRuledRows()
	}
}

func (t *Triage) storeRow(row register.Row) {
	s := row.Signature
	if !s.Crashed() && !s.Leaks() { // any other failure may be the machine's or the input's, which only its engine can tell
		return
	}
	if t.bugs.IsUnfixed(s) { // each replay of that bug would be stored
		return
	}
	b := new(tracker.Bug)
	if row.Input.File != nil {
		_, text := row.Input.File()
		if input := tracker.OfText(text); t.Bench().Takes(input) {
			b = input
		}
	}
	ca := causeOf(row)
	b.Cause, b.Title, b.Signature = ca.Key(), ca.Title, s
	t.stored.mu.Lock()
	defer t.stored.mu.Unlock()
	if !t.register.IsRuled(row) {
		t.stored.rows = append(t.stored.rows, storedRow{row, t.bugs.Sight(b, row.Log, t.needsNoRerun(judge.Fatal))})
	}
}

// dropRows removes the chosen rows from the folder of --bugs.
func (t *Triage) dropRows(chosen func(register.Row) bool) {
	t.stored.mu.Lock()
	defer t.stored.mu.Unlock()
	t.stored.rows = slices.DeleteFunc(t.stored.rows, func(r storedRow) bool {
		if !chosen(r.Row) {
			return false
		}
		r.ruled()
		return true
	})
}

func (t *Triage) dropRuledRows() { t.dropRows(t.register.IsRuled) }

// needsNoRerun reports whether one sighting confirms a failure of some class.
func (t *Triage) needsNoRerun(c judge.Class) bool {
	return c == judge.Fatal && t.reference != refkind.OtherBuild
}

// storeCandidate stores a candidate that is a failure of the target. The caller calls ruled once triage has finished with it.
func (t *Triage) storeCandidate(c Candidate) (ruled func()) {
	if !t.bugs.IsStored() {
		return func() {}
	}
	var seen firstSight
	switch {
	case c.Failure != nil:
		seen = t.sightOfFailure(c.Failure)
	case c.Case != nil && c.judged == nil:
		seen = t.sightOfCase(c)
	}
	drop := func() {}
	if seen.bug != nil {
		drop = t.bugs.Sight(seen.bug, c.Log, t.needsNoRerun(seen.class))
	}
	t.dropRows(func(row register.Row) bool { return !row.Input.Probe && row.Signature.SamePlace(seen.signature) })
	return func() {
		drop()
		t.dropRuledRows()
	}
}

// firstSight is a candidate before any rerun. bug is nil if the next campaign need not know of it.
type firstSight struct {
	signature failure.Signature
	class     judge.Class
	bug       *tracker.Bug
}

func (t *Triage) sightOfFailure(f *subject.Failure) firstSight {
	if f.Cause.Kind.OfOracle() {
		return firstSight{}
	}
	seen := firstSight{signature: f.Signature, class: classOf(f)}
	switch {
	case f.Shared != "": // the other build has failed in the same run
	case f.Kind == subject.Measurement, f.Kind == subject.VirtualOnly: // it is no failure until its trial says so
	default:
		seen.bug = t.bugOfFailure(f, subject.Proof{Rate: "seen once", Original: f})
	}
	return seen
}

func (t *Triage) sightOfCase(c Candidate) firstSight {
	if c.Kind != causekey.TargetCrash && c.Kind != causekey.TargetHang && c.Kind != cause.Invariant {
		return firstSight{}
	}
	original, err := prepare(c, "")
	if err != nil { // [Triage.Add] reports it
		return firstSight{}
	}
	f := &caseCause{cause: t.causeSeen(c)}
	if c.Result != nil {
		f.cause = failureAmong(name(nil, original, renumbered(c.Result, c.Case, original)), false)
	}
	seen := firstSight{signature: f.cause.signature, class: f.class()}
	switch {
	case seen.class == judge.Difference: // it is no failure until its trial says so
	case c.settled() || c.onBoth():
	case c.isCaseOfItsRow(): // the next campaign sends that packet anyway
	default:
		seen.bug = tracker.OfText(scenario.Format(original))
		seen.bug.Cause, seen.bug.Title, seen.bug.Signature = f.cause.Key(), cmp.Or(f.cause.Title, f.cause.Core), seen.signature
		seen.bug.Seed = c.runSeed()
	}
	return seen
}
