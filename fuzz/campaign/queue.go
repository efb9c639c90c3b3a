package campaign

import (
	"context"
	"slices"
	"sync"

	"github.com/slotdiff/slotdiff/fuzz/internal/triage"
	"github.com/slotdiff/slotdiff/harness/cause"
)

// maxQueued is how many candidates may wait for triage before the engine blocks.
const maxQueued = 256

// queue holds the candidates that wait for a worker. The target's own faults leave before those that Redis has too, and of these the
// most severe first. Those with one text leave one at a time, so that no worker waits for another.
type queue struct {
	mu       sync.Mutex
	changed  sync.Cond
	waiting  []job
	taken    map[string]int  // how many workers have each text
	filed    map[string]bool // the texts that they have had
	episodes int             // those under way, unless the engine overlaps them itself
	closed   bool
}

// job is a candidate with its text and its severity.
type job struct {
	triage.Candidate
	text     string
	severity cause.Severity
}

func (j *job) before(other *job) bool {
	if own := j.Inherited() == ""; own != (other.Inherited() == "") {
		return own
	}
	return j.severity < other.severity
}

func newQueue() *queue {
	q := &queue{taken: map[string]int{}, filed: map[string]bool{}}
	q.changed.L = &q.mu
	return q
}

// update makes a change once ready holds.
func (q *queue) update(ready func() bool, change func()) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for ready != nil && !ready() {
		q.changed.Wait()
	}
	change()
	q.changed.Broadcast()
}

func (q *queue) put(c triage.Candidate) {
	j := job{c, c.Text(), c.Severity()}
	q.update(func() bool { return len(q.waiting) < maxQueued }, func() {
		at := slices.IndexFunc(q.waiting, func(w job) bool { return j.before(&w) })
		if at < 0 {
			at = len(q.waiting)
		}
		q.waiting = slices.Insert(q.waiting, at, j)
	})
}

func (q *queue) mayLeave(j job) bool { return j.text == "" || q.taken[j.text] == 0 || j.Overlaps() }

// behind reports whether candidates wait that will cost time. Further hits of the first candidate with a text are likely to be only counted.
func (q *queue) behind() bool {
	return slices.ContainsFunc(q.waiting, func(w job) bool { return q.mayLeave(w) || q.filed[w.text] })
}

// catchUp waits until the workers are not behind and fewer episodes than a limit are under way, or ctx ends.
func (q *queue) catchUp(ctx context.Context, limit func() int) {
	defer context.AfterFunc(ctx, func() { q.update(nil, func() {}) })()
	q.update(func() bool { return !q.behind() && q.episodes < limit() || ctx.Err() != nil }, func() {})
}

// enter counts an episode as under way, until leave is called.
func (q *queue) enter() (leave func()) {
	q.update(nil, func() { q.episodes++ })
	return func() { q.update(nil, func() { q.episodes-- }) }
}

func (q *queue) close() { q.update(nil, func() { q.closed = true }) }

// work calls file for one candidate after another, until the queue is closed and empty. behind is how many other texts are waiting.
func (q *queue) work(file func(c triage.Candidate, behind int)) {
	for {
		var c job
		at, behind := -1, map[string]bool{}
		q.update(func() bool {
			at = slices.IndexFunc(q.waiting, q.mayLeave)
			return at >= 0 || q.closed && len(q.waiting) == 0
		}, func() {
			if at < 0 {
				return
			}
			c, q.waiting = q.waiting[at], slices.Concat(q.waiting[:at], q.waiting[at+1:])
			q.taken[c.text]++
			for _, w := range q.waiting {
				behind[w.text] = true
			}
			delete(behind, c.text)
		})
		if at < 0 {
			return
		}
		file(c.Candidate, len(behind))
		q.update(nil, func() {
			q.taken[c.text]--
			q.filed[c.text] = true
		})
	}
}
