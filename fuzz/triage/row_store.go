package triage

import (
	"slices"
	"sync"

	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
)

// RowStore keeps the target's crashes, hangs and reports in the folder of --bugs, from the moment that the register records one until an engine
// reports it or it has a ruling. So the next campaign knows it even if this one is killed, or never gets past its probes. A nil store keeps nothing.
type RowStore struct {
	register  register.Register
	bugs      *tracker.Collection
	reference refkind.Kind
	unfollow  func()

	mu   sync.Mutex
	rows []storedRow
	// canReplay is that of the fuzzer that is searching. It is nil before the first one.
	canReplay func(*tracker.Bug) bool
}

type storedRow struct {
	register.Row
	// ruled removes it from the folder of --bugs.
	ruled func()
}

// StoreRows begins to store the rows of a register. It returns nil without --bugs. The caller must close the store.
func StoreRows(r register.Register, bugs *tracker.Collection, reference refkind.Kind) *RowStore {
	if !bugs.IsStored() {
		return nil
	}
	s := &RowStore{register: r, bugs: bugs, reference: reference}
	s.unfollow = r.Target.Follow(s.store)
	return s
}

// Close ends the storing. The rows without a ruling stay for the next campaign.
func (s *RowStore) Close() {
	if s != nil {
		s.unfollow()
		s.dropRuled()
	}
}

// StoreFailures has [Options].Rows store rows with the inputs that this triage can replay, until stop is called. Without such a store, it begins one.
func (t *Triage) StoreFailures() (stop func()) {
	stop = t.opts.Rows.dropRuled
	if t.opts.Rows == nil {
		t.opts.Rows = StoreRows(t.register, t.bugs, t.reference)
		stop = t.opts.Rows.Close
	}
	if s := t.opts.Rows; s != nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.canReplay = func(b *tracker.Bug) bool { return t.Bench().Takes(b) }
	}
	return stop
}

func (s *RowStore) store(row register.Row) {
	class := judge.Fatal
	switch sig := row.Signature; {
	case s.bugs.IsUnfixed(sig): // each replay of that bug would be stored
		return
	case sig.Crashed(), sig.Leaks():
	case sig == failure.Hang && !row.Input.HangNeedsRerun:
	case row.Input.Probe && !sig.Refuses(): // no engine reports it, and the machine may be to blame
		class = judge.Broken
	default: // it may be the machine's or the input's, which only its engine can tell
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	b := new(tracker.Bug)
	if row.Input.File != nil && s.canReplay != nil {
		_, text := row.Input.File()
		if input := tracker.OfText(text); s.canReplay(input) {
			b = input
		}
	}
	ca := causeOf(row)
	b.Cause, b.Title, b.Signature = ca.Key(), ca.Title, row.Signature
	if !s.register.IsRuled(row) {
		s.rows = append(s.rows, storedRow{row, s.bugs.Sight(b, row.Log, needsNoRerun(class, s.reference))})
	}
}

// drop removes the chosen rows from the folder of --bugs.
func (s *RowStore) drop(chosen func(register.Row) bool) {
	if s == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.rows = slices.DeleteFunc(s.rows, func(r storedRow) bool {
		if !chosen(r.Row) {
			return false
		}
		r.ruled()
		return true
	})
}

func (s *RowStore) dropRuled() {
	s.drop(func(row register.Row) bool { return s.register.IsRuled(row) })
}
