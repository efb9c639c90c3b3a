package register

import (
	"slices"

	"github.com/slotdiff/slotdiff/harness/verdict/failure"
)

// Counts are the reruns that both builds have had for one failure of the target.
type Counts struct {
	Runs int `json:"reruns"`
	// Hits counts the reruns in which the target has failed, and Shared those in which the reference has.
	Hits   int `json:"hits"`
	Shared int `json:"shared"`
}

// Plus returns the sum of two counts.
func (c Counts) Plus(other Counts) Counts {
	return Counts{c.Runs + other.Runs, c.Hits + other.Hits, c.Shared + other.Shared}
}

// Pooled is what the rest of a run has shown about a failure of the target.
type Pooled struct {
	// ByInput are the counts of earlier trials of the same input, and BySignature those of all inputs.
	ByInput     Counts `json:"by_input,omitzero"`
	BySignature Counts `json:"by_signature,omitzero"`
	// Elsewhere is set if the reference has a row with the signature.
	Elsewhere bool `json:"elsewhere,omitempty"`
	// Examined is set if an earlier trial has found the failure on both builds, under any signature.
	Examined bool `json:"examined,omitempty"`
	// Sightings is how often a search has hit the failure.
	Sightings int `json:"sightings,omitempty"`
}

// Standing says what the rulings on a failure leave to a later process.
type Standing int

// The standings. The zero value is that of a failure without a ruling.
const (
	Passed    Standing = iota + 1 // nothing is left
	Postponed                     // its trial was cut short
	Blamed                        // a result of this process reports it
)

// trials has the counts and the rulings of a build's failures. The build's mutex guards it.
type trials struct {
	counts map[failureKey]Counts
	// These maps are keyed by the signature's place. excused counts the rulings that let a failure pass, and reported has the failures that have a
	// finding.
	sightings, excused map[string]int
	reported           map[string]bool
	standing           map[string]Standing
	// tried has the rows that have had a trial of their own.
	tried map[failureKey]bool
}

func newTrials() trials {
	return trials{
		counts: map[failureKey]Counts{}, sightings: map[string]int{}, excused: map[string]int{}, reported: map[string]bool{},
		tried: map[failureKey]bool{}, standing: map[string]Standing{},
	}
}

// lock returns the target's trials, which the caller may use until it calls unlock.
func (r Register) lock() (t *trials, unlock func()) {
	r.Target.mu.Lock()
	return &r.Target.trials, r.Target.mu.Unlock
}

// covers reports whether a row has had its ruling. An excuse for another input does not cover a probe.
func (t *trials) covers(row Row) bool {
	if place := row.Signature.Place(); t.reported[place] || !row.Input.Probe && t.excused[place] > 0 {
		return true
	}
	return t.tried[row.key()]
}

// Pooled returns what is known about a failure on the input with a name, which may be empty.
func (r Register) Pooled(input string, s failure.Signature) Pooled {
	elsewhere := r.Reference.Has(s)
	t, unlock := r.lock()
	defer unlock()
	p := Pooled{BySignature: t.counts[failureKey{place: s.Place()}], Elsewhere: elsewhere, Sightings: t.sightings[s.Place()]}
	p.Examined = p.BySignature.Shared > 0
	if input != "" {
		p.ByInput = t.counts[failureKey{input, s.Place()}]
	}
	return p
}

// Count adds the reruns of a trial.
func (r Register) Count(input string, s failure.Signature, c Counts) {
	t, unlock := r.lock()
	defer unlock()
	for _, name := range slices.Compact([]string{"", input}) {
		key := failureKey{name, s.Place()}
		t.counts[key] = t.counts[key].Plus(c)
	}
}

// Sight notes that a search has hit a failure, and returns how often it has.
func (r Register) Sight(s failure.Signature) int {
	t, unlock := r.lock()
	defer unlock()
	t.sightings[s.Place()]++
	return t.sightings[s.Place()]
}

// Excuse notes a ruling that lets a failure pass on some input.
func (r Register) Excuse(s failure.Signature) {
	t, unlock := r.lock()
	t.excused[s.Place()]++
	isFirst := t.excused[s.Place()] == 1
	unlock()
	if isFirst {
		r.Target.changed()
	}
}

// Excused returns how many rulings have let a failure pass.
func (r Register) Excused(s failure.Signature) int {
	t, unlock := r.lock()
	defer unlock()
	return t.excused[s.Place()]
}

// Report notes that a failure counts against the target, or is accepted by name. Its other rows can add nothing to that.
func (r Register) Report(s failure.Signature) {
	t, unlock := r.lock()
	defer unlock()
	t.reported[s.Place()] = true
}

// Stand notes the standing that a ruling gives a failure. Once it is blamed, no other ruling changes that.
func (r Register) Stand(s failure.Signature, now Standing) {
	t, unlock := r.lock()
	before := t.standing[s.Place()]
	if before != Blamed {
		t.standing[s.Place()] = now
	}
	unlock()
	if before != now {
		r.Target.changed()
	}
}

// Close notes that a row of [Register.Unruled] has had its trial.
func (r Register) Close(row Row) {
	t, unlock := r.lock()
	t.tried[row.key()] = true
	unlock()
	r.Target.changed()
}
