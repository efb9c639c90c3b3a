package report

import (
	"sort"
	"time"
)

// Expect tells a printer how much work a case is, in any unit that all cases share. A run begins with its cheapest cases, so their number alone
// would promise an end that keeps moving away. Call Expect once for each time that the case runs, before the first case ends.
func Expect(p Printer, name, mode string, cost int) {
	if t, ok := p.(interface{ expect(key string, cost int) }); ok {
		t.expect(name+" ["+mode+"]", cost)
	}
}

func (t *terminal) expect(key string, cost int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.work.costs == nil {
		t.work.costs = map[string]int{}
	}
	t.work.costs[key] = cost
	t.work.total += cost
}

// work adds up the costs of a run's cases. Without costs, each case counts as one.
type work struct {
	costs       map[string]int
	done, total int
	pace        pace
}

// finish records that the case with a key has ended at the given time.
func (w *work) finish(at time.Duration, key string) {
	w.done += max(1, w.costs[key])
	w.pace.note(at, w.done)
}

// left is [pace.left] for a run of so many cases.
func (w *work) left(elapsed time.Duration, cases int) (time.Duration, bool) {
	return w.pace.left(elapsed, w.done, max(w.total, cases))
}

// pace records how a run advances, to estimate when it ends. The zero value is a run that has just begun.
type pace []milestone

// minObserved is the shortest time from which a rate, or a stall, is inferred.
const minObserved = 5 * time.Second

// milestone says how much work was done at a given time after the run began.
type milestone struct {
	at   time.Duration
	done int
}

// note records how much work is done at the given time. It keeps at most one milestone a second.
func (p *pace) note(at time.Duration, done int) {
	if n := len(*p); n == 0 || at >= (*p)[n-1].at+time.Second {
		*p = append(*p, milestone{at, done})
	}
}

// left estimates the remaining time from the rate of the later half of the work that is done. The earlier half includes the start, in
// which servers come up and no case ends. ok is false while too little is known, and once no case has ended for longer than the
// estimate itself: the last cases of a run may be slow ones, or in their reruns, and the rate says nothing about those.
func (p pace) left(elapsed time.Duration, done, total int) (d time.Duration, ok bool) {
	if elapsed < minObserved || done*10 < total || done >= total {
		return 0, false
	}
	var half milestone
	if i := sort.Search(len(p), func(i int) bool { return p[i].done > done/2 }); i > 0 {
		half = p[i-1]
	}
	d = time.Duration(float64(elapsed-half.at) * float64(total-done) / float64(done-half.done))
	stalled := len(p) > 0 && elapsed-p[len(p)-1].at > max(d, minObserved)
	return d, !stalled
}
