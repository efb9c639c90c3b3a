package judge

import (
	"sync"

	"github.com/slotdiff/slotdiff/internal/harness/failure"
)

// Failures counts how often each failure has been ruled inherited in a run or a campaign, so that it is examined only once. The zero value is
// ready to use, and it is safe for concurrent use.
type Failures struct {
	mu   sync.Mutex
	hits map[failure.Signature]int
}

// Note takes the ruling of a trial.
func (f *Failures) Note(t Trial) {
	if seen, _ := t.Table.sides(t.Table.Seen); t.Ruling == Inherited && !t.OutOfTime {
		f.add(seen.Failure, 1)
	}
}

// Examined returns [Observation].Examined for a failure.
func (f *Failures) Examined(s failure.Signature) bool { return f.add(s, 0) > 0 }

func (f *Failures) add(s failure.Signature, n int) int {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.hits == nil {
		f.hits = map[failure.Signature]int{}
	}
	f.hits[s] += n
	return f.hits[s]
}
