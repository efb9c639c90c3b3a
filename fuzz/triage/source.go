package triage

import (
	"cmp"
	"context"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/reduce"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
)

// Source connects the search of one fuzzer with the [Queue]. It submits the fuzzer's candidates, and delays new episodes while candidates pile up, so
// that little is left to confirm when the time is up. A search never waits for the tasks of another source.
type Source struct {
	queue  *Queue
	triage *Triage
	limits Limits

	// pending counts the source's waiting and running tasks, and workers those that occupy a worker. episodes counts the running episodes, and the
	// tasks that count as one.
	pending, workers, episodes int
	// running counts the source's running tasks by key. finished has the keys of the tasks that have ended.
	running  map[string]int
	finished map[string]bool
	pauses   pauseLog
	// examining counts the calls of [Examining] that have not ended.
	examining int
}

// Limits say how much a [Source] may do at once.
type Limits struct {
	// Workers bounds the candidates that are triaged at once, and Episodes the episodes. Both are at least 1.
	Workers, Episodes int
	// Serial makes [Source.Submit] wait until the candidate is filed.
	Serial bool
	// KeepSearching lets episodes begin even during a [PauseSearch].
	KeepSearching bool
	// UntilFinding pauses the search while anything that it has seen awaits a verdict. It is for --fail-fast, where the first finding ends the
	// campaign.
	UntilFinding bool
	// ReduceUntil is when the last reduction must end. It may be zero.
	ReduceUntil time.Time
}

// NewSource returns a source that hands its candidates to t.
func (q *Queue) NewSource(t *Triage, l Limits) *Source {
	return &Source{queue: q, triage: t, limits: l, running: map[string]int{}, finished: map[string]bool{}}
}

// Context returns the context for the episodes and the tasks of the source.
func (s *Source) Context(ctx context.Context) context.Context {
	return context.WithValue(ctx, sourceKey{}, s)
}

type sourceKey struct{}

// sourceIn returns the source in ctx. Outside a campaign, it returns a new source with its own queue.
func sourceIn(ctx context.Context) *Source {
	if s, ok := ctx.Value(sourceKey{}).(*Source); ok {
		return s
	}
	return NewQueue().NewSource(nil, Limits{Workers: 1, Episodes: 1})
}

// Submit counts a candidate as a hit of an earlier finding or a known bug, or else queues it. The context search ends when the campaign stops
// searching. filed is called once, when triage has finished with the candidate; known is set for a hit of a known bug, which has no group.
func (s *Source) Submit(ctx, search context.Context, c Candidate, filed func(known bool, err error)) {
	ruled := s.triage.storeCandidate(c)
	finish := func(known bool, err error) {
		if err == nil {
			ruled()
		}
		filed(known, err)
	}
	known, screenErr := s.triage.Screen(ctx, search, &c)
	if known || s.triage.Count(c) {
		finish(known, screenErr)
		return
	}
	t := &task{source: s, key: c.Text(), inherited: c.Inherited() != "", severity: c.Severity()}
	if f := c.Failure; f != nil {
		t.concurrent = isProbablyOld(f) // a probably old failure needs its own trial, whatever becomes of the others
		t.isEpisode = f.Engine.Format().Reruns == 0
	}
	t.run = func(backlog int) {
		s.triage.LimitReductions(s.reductionBudget(backlog))
		g, err := s.triage.Add(ctx, c)
		finish(g == nil && err == nil, cmp.Or(screenErr, err))
	}
	s.queue.add(t)
	if s.limits.Serial {
		s.Drain()
	}
}

// reductionBudget returns the time for the next reduction. The more candidates wait, the shorter it is, so that each of them is at least confirmed.
func (s *Source) reductionBudget(backlog int) time.Duration {
	left := 2 * cmp.Or(s.triage.opts.ReduceBudget, reduce.DefaultBudget)
	if until := s.limits.ReduceUntil; !until.IsZero() {
		left = min(left, time.Until(until))
	}
	return max(time.Nanosecond, left/time.Duration(1+backlog/s.limits.Workers))
}

// runOnEngine queues work for the engine's own servers, and waits for it. key may be empty.
func (s *Source) runOnEngine(key string, work func()) {
	done := make(chan struct{})
	s.queue.add(&task{source: s, key: key, onEngine: true, run: func(int) {
		defer close(done)
		work()
	}})
	<-done
}

// Drain waits for all tasks of the source.
func (s *Source) Drain() {
	s.await(context.Background(), func() bool { return s.pending == 0 })
}

// AwaitRoom waits until another episode may begin, or ctx ends.
func (s *Source) AwaitRoom(ctx context.Context) {
	s.await(ctx, func() bool { return !s.hasBacklog() && !s.isPaused() && s.episodes < s.maxEpisodes() })
}

// BeginEpisode counts an episode as under way, until end is called.
func (s *Source) BeginEpisode() (end func()) {
	s.queue.update(func() { s.episodes++ })
	return func() { s.queue.update(func() { s.episodes-- }) }
}

// AwaitTurn waits until turn is closed. Meanwhile the episode that ctx belongs to does not count as under way, so that another may begin.
func AwaitTurn(ctx context.Context, turn <-chan struct{}) {
	s := sourceIn(ctx)
	s.queue.update(func() { s.episodes-- })
	defer s.queue.update(func() { s.episodes++ })
	<-turn
}

func (s *Source) await(ctx context.Context, ready func() bool) {
	defer context.AfterFunc(ctx, func() { s.queue.update(func() {}) })()
	s.queue.updateWhen(func() bool { return ready() || ctx.Err() != nil }, func() {})
}

// hasBacklog reports whether triage has fallen behind: a task finds no worker, or too many tasks wait for another with the same key. The latter count
// only once a task with their key has finished, because until then they will probably turn out to be repeats that need no trial.
func (s *Source) hasBacklog() bool {
	inLine := 0
	for _, t := range s.queue.waitingOf(s) {
		switch {
		case t.onEngine:
		case !t.waitsForItsKey():
			return true
		case s.finished[t.key]:
			inLine++
		}
	}
	return inLine > s.longestLine()
}

// longestLine returns how many tasks may wait for another with the same key while the search goes on. Such tasks run one at a time, so pausing the
// search for them leaves the machine idle. It returns zero if a deadline could leave them unconfirmed, unless --bugs lets them wait for the next
// campaign.
func (s *Source) longestLine() int {
	waitsForNextNight := s.triage.bugs.IsStored() && s.triage.reference != refkind.OtherBuild
	if s.limits.ReduceUntil.IsZero() || waitsForNextNight {
		return s.limits.Workers
	}
	return 0
}

// maxEpisodes returns how many episodes may run at once. The limit is lower while a failure that is not filed yet is being reduced. A reduction is a
// long chain of runs, each of which would otherwise wait behind dozens of episodes. With [Limits].KeepSearching, no deadline ends it.
func (s *Source) maxEpisodes() int {
	const slowdown = 6
	if s.triage.failures.reductions.Load() > 0 && !s.limits.KeepSearching {
		return max(1, s.limits.Episodes/slowdown)
	}
	return s.limits.Episodes
}
