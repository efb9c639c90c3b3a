package report

import (
	"sort"
	"time"
)

// pace records how a run advances, to estimate when it ends. The zero value is a run that has just begun.
type pace []milestone

// minObserved is the shortest time from which a rate, or a stall, is inferred.
const minObserved = 5 * time.Second

// milestone says how many cases were done at a given time after the run began.
type milestone struct {
	at   time.Duration
	done int
}

// note records that done cases are done at the given time. It keeps at most one milestone a second.
func (p *pace) note(at time.Duration, done int) {
	if n := len(*p); n == 0 || at >= (*p)[n-1].at+time.Second {
		*p = append(*p, milestone{at, done})
	}
}

// left estimates the remaining time from the rate of the later half of the cases that are done. The earlier half includes the start, in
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
