package bus

import (
	"math/bits"
	"sync"

	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/cause"
)

// repeats keeps a frequent difference from being reduced at every hit. It is safe for concurrent use.
type repeats struct {
	faults sync.Map // *repeat by signature
}

type repeat struct {
	mu   sync.Mutex // held during a reduction, so that later hits are counted with its result
	hits uint
	kind cause.Kind
	note string
}

// candidate returns what to report for a hit. Hits 1, 4, 16 and so on of a signature are shrunk, because two bugs may look alike until they are
// reduced. Other hits are reported as they are, under the note of the last one that was shrunk.
func (r *repeats) candidate(signature string, report func(shrink bool) *triage.Candidate) *triage.Candidate {
	entry, _ := r.faults.LoadOrStore(signature, &repeat{})
	f := entry.(*repeat)
	f.mu.Lock()
	defer f.mu.Unlock()
	f.hits++
	c := report(powerOfFour(f.hits))
	switch {
	case c.Asked != nil: // an excused hit must not represent later hits
		f.hits--
	case powerOfFour(f.hits):
		f.kind, f.note = c.Kind, c.Note
	default:
		c.Kind, c.Note, c.Again = f.kind, f.note, true
	}
	return c
}

func powerOfFour(n uint) bool { return bits.OnesCount(n) == 1 && bits.TrailingZeros(n)%2 == 0 }
