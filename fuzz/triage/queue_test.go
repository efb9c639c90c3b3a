package triage

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
)

func sourceOf(q *Queue, workers int) *Source {
	return q.NewSource(New(Options{}), Limits{Workers: workers, Episodes: 1})
}

// block queues a task that runs until the returned function is called.
func block(t task) (release func()) {
	released := make(chan struct{})
	t.run = func(int) { <-released }
	t.source.queue.add(&t)
	return func() { close(released) }
}

// Even a lesser fault of the target alone is confirmed before a crash that Redis has too.
func TestQueueOrder(t *testing.T) {
	s := sourceOf(NewQueue(), 1)
	release := block(task{source: s})
	var order []string
	for _, c := range []Candidate{{Kind: causekey.TargetCrash, Note: "inherited"}, {Kind: causekey.Divergence, Note: "answer"}, {Kind: causekey.TargetCrash, Note: "crash"}} {
		s.queue.add(&task{source: s, inherited: c.Note == "inherited", severity: c.Severity(), run: func(int) { order = append(order, c.Note) }})
	}
	release()
	s.Drain()
	if want := []string{"crash", "answer", "inherited"}; !slices.Equal(order, want) {
		t.Errorf("%v, want %v", order, want)
	}
}

// The bubble fails if the second source waits for the first.
func TestSourceIsNotHeldUpByAnother(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := NewQueue()
		first, second := sourceOf(q, 4), sourceOf(q, 1)
		for range 5 {
			defer block(task{source: first})()
		}
		defer PauseSearch(first.Context(t.Context()))()
		second.AwaitRoom(t.Context())
		block(task{source: second})()
		second.Drain()
		first.runOnEngine("", func() {})
	})
}

func TestWhatHoldsEpisodesBack(t *testing.T) {
	pause := func(s *Source) func() { return PauseSearch(s.Context(t.Context())) }
	for what, tc := range map[string]struct {
		hold                 func(*Source) (release func())
		keepSearching, waits bool
	}{
		"a pause":                   {pause, false, true},
		"a pause that is ignored":   {pause, true, false},
		"a task without a worker":   {func(s *Source) func() { return block(task{source: s, key: "other"}) }, false, true},
		"another hit of a finding":  {func(s *Source) func() { return block(task{source: s, key: "first"}) }, false, false},
		"the failure of a schedule": {func(s *Source) func() { return block(task{source: s, key: "first", isEpisode: true}) }, false, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			s, admitted := sourceOf(NewQueue(), 1), make(chan bool, 1)
			s.limits.KeepSearching = tc.keepSearching
			defer block(task{source: s, key: "first"})()
			defer tc.hold(s)()
			go func() {
				s.AwaitRoom(context.Background())
				admitted <- true
			}()
			synctest.Wait()
			if waits := len(admitted) == 0; waits != tc.waits {
				t.Errorf("%s: the search waits: %v", what, waits)
			}
		})
	}
}

// Failures with one symptom are reduced one after the other, which may take minutes and little of the machine.
func TestSearchGoesOnBesideAShortLine(t *testing.T) {
	const workers = 3
	night, err := tracker.Load(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	deadline := time.Now()
	for name, row := range map[string]struct {
		inLine int
		until  time.Time
		opts   Options
		waits  bool
	}{
		"a short line":          {inLine: workers},
		"a long line":           {inLine: workers + 1, waits: true},
		"a deadline":            {inLine: 1, until: deadline, waits: true},
		"a night":               {inLine: workers, until: deadline, opts: Options{Bugs: night}},
		"a night of two builds": {inLine: 1, until: deadline, opts: Options{Bugs: night, ReferenceKind: refkind.OtherBuild}, waits: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := NewQueue().NewSource(New(row.opts), Limits{Workers: workers, Episodes: 1, ReduceUntil: row.until})
			block(task{source: s, key: "symptom"})()
			s.Drain()
			for range 1 + row.inLine {
				defer block(task{source: s, key: "symptom"})()
			}
			if got := s.hasBacklog(); got != row.waits {
				t.Errorf("%s: the search waits: %v", name, got)
			}
		})
	}
}
