// Package diagnose compares the failures of a run with those that known faults cause.
//
// It is a fault dictionary: calibrate injects each fault, and fixtures/symptoms.jsonl records which cases fail and how. A match only
// orders and explains failures. It never changes a verdict.
package diagnose

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"slices"
	"sync"

	"github.com/slotdiff/slotdiff/fixtures"
)

// Symptoms maps the name of a case to the [Digest] of its first difference. In the symptoms of a run, a case that passed maps to "".
type Symptoms map[string]string

// Digest shortens the key of a cause.
func Digest(cause string) string {
	return fmt.Sprintf("%04x", uint16(crc32.ChecksumIEEE([]byte(cause))))
}

// Fault is a known fault and the failures that it causes.
type Fault struct {
	Name     string   `json:"mistake"`
	Scenario string   `json:"scenario"`
	Doc      string   `json:"doc"`
	Failed   Symptoms `json:"failed"`
}

// Dictionary is a list of known faults.
type Dictionary []Fault

// Builtin returns the dictionary in fixtures/symptoms.jsonl. Callers must not change it.
func Builtin() Dictionary { return builtin() }

var builtin = sync.OnceValue(func() (d Dictionary) {
	for line := range bytes.Lines(fixtures.Symptoms) {
		var m Fault
		if err := json.Unmarshal(line, &m); err != nil {
			panic(fmt.Sprintf("fixtures/symptoms.jsonl:%d: %v", len(d)+1, err))
		}
		d = append(d, m)
	}
	return d
})

// Match is a fault that shares failures with a run.
type Match struct {
	*Fault // the fault
	// Similarity is the Jaccard index of the two sets of symptoms: 1 if the same cases fail in the same way,
	// 1/3 if the same cases fail differently.
	Similarity float64
}

// Matches returns the faults that share a failing case with a run, the most similar first. Cases that the run lacks are ignored.
func (d Dictionary) Matches(run Symptoms) (out []Match) {
	failed := 0
	for _, how := range run {
		if how != "" {
			failed++
		}
	}
	for i := range d {
		// A failure is two symptoms: that the case fails, and how.
		all, shared := 2*failed, 0
		for name, want := range d[i].Failed {
			got, ran := run[name]
			if ran {
				all += 2
			}
			if got != "" {
				shared++
			}
			if got == want {
				shared++
			}
		}
		if shared > 0 {
			out = append(out, Match{&d[i], float64(shared) / float64(all-shared)})
		}
	}
	slices.SortStableFunc(out, func(a, b Match) int { return cmp.Compare(b.Similarity, a.Similarity) })
	return out
}
