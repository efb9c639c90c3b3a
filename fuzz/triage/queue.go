package triage

import (
	"slices"
	"sync"

	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/internal/ownbug"
)

// Queue has all the work of triage in one campaign, whichever fuzzer it comes from. A task may still run after its fuzzer's turn has ended.
//
// Invariant: tasks start in order of priority as soon as their [Source] may start them, and every task runs exactly once. A campaign that
// runs out of time cancels the context of its tasks, which then file what they have.
type Queue struct {
	// mu also guards the mutable fields of each source. changed signals any change.
	mu      sync.Mutex
	changed sync.Cond
	waiting []*task
	// workers counts the running tasks that occupy a worker.
	workers int
}

// task is a candidate to confirm, reduce and file, or the trial of a stream.
type task struct {
	source *Source
	// key is equal for the hits of one bug. They run one at a time unless concurrent is set, because the first may settle the others.
	key        string
	concurrent bool
	// onEngine is set if the task runs on servers that the engine already has, and so needs no worker.
	onEngine bool
	// isEpisode is set if the task counts against the limit on concurrent episodes until it has ended.
	isEpisode bool
	// inherited is set if the task's input triggers a known bug of Redis. Such a task runs after the others.
	inherited bool
	severity  causekey.Severity
	// run does the work. backlog is how many different other keys the fuzzer's waiting tasks have. The larger it is, the less time the task gives
	// its reduction.
	run func(backlog int)
}

const (
	// maxWaiting is how many tasks of one fuzzer may wait before that fuzzer blocks.
	maxWaiting = 256
	// A fuzzer's [Source] shares the machine with the tasks that earlier fuzzers have left in the queue. It gets another worker only while the queue
	// has fewer than sharedWorkers times its own limit.
	sharedWorkers = 2
)

// NewQueue returns an empty queue.
func NewQueue() *Queue {
	q := new(Queue)
	q.changed.L = &q.mu
	return q
}

// before reports whether t runs before other. Tasks that trigger a known bug of Redis come last, and otherwise the most severe comes first.
func (t *task) before(other *task) bool {
	if t.inherited != other.inherited {
		return other.inherited
	}
	return t.severity < other.severity
}

func (t *task) waitsForItsKey() bool {
	return t.key != "" && !t.concurrent && t.source.running[t.key] > 0
}

// hasWorkerFor reports whether a task of s may start now. A source always gets its first worker, so that no fuzzer can starve another.
func (q *Queue) hasWorkerFor(s *Source) bool {
	return s.workers == 0 || s.workers < s.limits.Workers && q.workers < sharedWorkers*s.limits.Workers
}

// update makes a change, and starts the tasks that can then run.
func (q *Queue) update(change func()) { q.updateWhen(func() bool { return true }, change) }

// updateWhen waits until ready is true, and then acts like update.
func (q *Queue) updateWhen(ready func() bool, change func()) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for !ready() {
		q.changed.Wait()
	}
	change()
	for _, t := range slices.Clone(q.waiting) {
		if !t.waitsForItsKey() && (t.onEngine || q.hasWorkerFor(t.source)) {
			q.start(t)
		}
	}
	q.changed.Broadcast()
}

func (q *Queue) add(t *task) {
	s := t.source
	q.updateWhen(func() bool { return t.onEngine || len(q.waitingOf(s)) < maxWaiting }, func() {
		at := slices.IndexFunc(q.waiting, t.before)
		if at < 0 {
			at = len(q.waiting)
		}
		q.waiting = slices.Insert(q.waiting, at, t)
		t.countPending(1)
	})
}

// waitingOf returns the waiting tasks of s. q.mu must be held.
func (q *Queue) waitingOf(s *Source) []*task {
	return slices.DeleteFunc(slices.Clone(q.waiting), func(t *task) bool { return t.source != s })
}

// start takes t off the waiting list, and runs it in a goroutine. q.mu must be held.
func (q *Queue) start(t *task) {
	q.waiting = slices.DeleteFunc(q.waiting, func(other *task) bool { return other == t })
	backlog := map[string]bool{}
	for _, other := range q.waitingOf(t.source) {
		backlog[other.key] = true
	}
	delete(backlog, t.key)
	t.countRunning(1)
	go func() {
		defer q.update(func() {
			t.countRunning(-1)
			t.countPending(-1)
			t.source.finished[t.key] = true
		})
		defer ownbug.Recover()
		t.run(len(backlog))
	}()
}

func (t *task) countPending(n int) {
	t.source.pending += n
	if t.isEpisode {
		t.source.episodes += n
	}
}

func (t *task) countRunning(n int) {
	t.source.running[t.key] += n
	if !t.onEngine {
		t.source.workers += n
		t.source.queue.workers += n
	}
}
