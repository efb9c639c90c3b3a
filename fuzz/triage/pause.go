package triage

import (
	"context"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/harness/judge"
)

// A failure that may be new in one of two builds takes dozens of reruns, and decides the exit code. So its fuzzer pauses the search during the trial.
// The search also pauses for the reduction of a bug that is about to be announced.

// pauseLog records the calls of [PauseSearch] for one fuzzer.
type pauseLog struct {
	// active counts the pauses that have not ended, and since is when that count last rose from zero.
	active int
	since  time.Time
	// total is the paused time before since, and longest the longest single pause that has ended.
	total, longest time.Duration
}

// PauseSearch keeps the fuzzer that ctx belongs to from beginning episodes, until resume is called.
func PauseSearch(ctx context.Context) (resume func()) {
	s, began := sourceIn(ctx), time.Now()
	p := &s.pauses
	s.queue.update(func() {
		if p.active++; p.active == 1 {
			p.since = began
		}
	})
	return func() {
		s.queue.update(func() {
			p.longest = max(p.longest, time.Since(began))
			if p.active--; p.active == 0 {
				p.total += time.Since(p.since)
			}
		})
	}
}

// pauseIfUnannounced is [PauseSearch] for the reduction of a stored bug that this campaign is going to announce.
func pauseIfUnannounced(ctx context.Context, b *tracker.Bug) (resume func()) {
	if b.Status != tracker.New {
		return func() {}
	}
	return PauseSearch(ctx)
}

// AwaitResume waits until the search of the fuzzer that ctx belongs to is not paused, or ctx ends. It is for an episode that may report many failures.
func AwaitResume(ctx context.Context) {
	s := sourceIn(ctx)
	s.await(ctx, func() bool { return !s.isPaused() })
}

func (s *Source) isPaused() bool {
	return s.pauses.active > 0 && !s.limits.KeepSearching || s.awaitsVerdict()
}

// Examining tells the queue that an engine has seen something, and is still working on it before it submits a candidate. The engine calls done when it
// has finished.
func Examining(ctx context.Context) (done func()) {
	s := sourceIn(ctx)
	s.queue.update(func() { s.examining++ })
	return func() { s.queue.update(func() { s.examining-- }) }
}

// AwaitVerdicts matters only with --fail-fast, where the first finding ends the campaign. It then waits until everything that the fuzzer has seen so
// far has a verdict. An episode of many parts calls it before each part.
func AwaitVerdicts(ctx context.Context) {
	s := sourceIn(ctx)
	s.await(ctx, func() bool { return !s.awaitsVerdict() })
}

func (s *Source) awaitsVerdict() bool { return s.limits.UntilFinding && s.pending+s.examining > 0 }

// Paused returns for how long the search has been paused in all, and the longest pause that has ended.
func (s *Source) Paused() (total, longest time.Duration) {
	s.queue.mu.Lock()
	defer s.queue.mu.Unlock()
	p := s.pauses
	if p.active > 0 {
		p.total += time.Since(p.since)
	}
	return p.total, p.longest
}

// tryUrgently is [judge.Try], with the search paused if two builds are compared on a failure of the target.
func tryUrgently(ctx context.Context, in judge.Input, o judge.Observation, p judge.Policy) judge.Trial {
	if p.Sequential && in.Pools(o) {
		defer PauseSearch(ctx)()
	}
	return judge.Try(ctx, in, o, p)
}
