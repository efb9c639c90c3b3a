package packets

import (
	"math/bits"
	"sync"

	"github.com/slotdiff/slotdiff/fuzz/triage"
)

// repeats keeps a frequent failure from being reduced at every hit. It is safe for concurrent use.
type repeats struct {
	faults sync.Map // *repeat by signature
}

type repeat struct {
	mu   sync.Mutex // held during a reduction, so that later hits are counted with its result
	hits uint
	last *triage.Candidate
}

// candidate returns what to report for a hit. It calls reduce for the first hit of a signature and then at every power of four, because
// two bugs may look alike until they are reduced. Other hits repeat the last candidate. reduce returns nil for a hit that did not
// reproduce.
func (r *repeats) candidate(signature string, reduce func() *triage.Candidate) *triage.Candidate {
	entry, _ := r.faults.LoadOrStore(signature, &repeat{})
	f := entry.(*repeat)
	f.mu.Lock()
	defer f.mu.Unlock()
	f.hits++
	if powerOfFour := bits.OnesCount(f.hits) == 1 && bits.TrailingZeros(f.hits)%2 == 0; f.last != nil && !powerOfFour {
		return &triage.Candidate{Case: f.last.Case, Kind: f.last.Kind, Note: f.last.Note, Again: true}
	}
	c := reduce()
	if c != nil {
		f.last = c
	}
	return c
}
