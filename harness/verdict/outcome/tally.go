package outcome

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Tally counts comparisons by outcome. The zero value is ready to use.
type Tally map[Outcome]int

// Add counts n comparisons.
func (t *Tally) Add(o Outcome, n int) {
	if n == 0 {
		return
	}
	if *t == nil {
		*t = Tally{}
	}
	if (*t)[o] += n; (*t)[o] == 0 {
		delete(*t, o)
	}
}

// Merge adds the counts of another tally.
func (t *Tally) Merge(other Tally) {
	for o, n := range other {
		t.Add(o, n)
	}
}

// Total counts all comparisons.
func (t Tally) Total() (n int) {
	for _, count := range t {
		n += count
	}
	return n
}

// Of counts the comparisons of a kind.
func (t Tally) Of(k Kind) (n int) {
	for o, count := range t {
		if o.Rule().Kind == k {
			n += count
		}
	}
	return n
}

// String is "12: 9 equal, 3 excused (mask 2, late 1)". The most frequent reason comes first.
func (t Tally) String() string {
	byCount := slices.Sorted(maps.Keys(t))
	slices.SortStableFunc(byCount, func(a, b Outcome) int { return t[b] - t[a] })
	var parts []string
	for _, k := range Kinds() {
		var reasons []string
		for _, o := range byCount {
			if o.Rule().Kind == k && o != Equal && o != Different {
				reasons = append(reasons, fmt.Sprint(o, " ", t[o]))
			}
		}
		switch n := t.Of(k); {
		case reasons != nil:
			parts = append(parts, fmt.Sprintf("%d %s (%s)", n, k, strings.Join(reasons, ", ")))
		case n > 0:
			parts = append(parts, fmt.Sprint(n, " ", k))
		}
	}
	if parts == nil {
		return "0"
	}
	return fmt.Sprintf("%d: %s", t.Total(), strings.Join(parts, ", "))
}

// Counts holds the outcomes of a case, a run or a campaign.
type Counts struct {
	// Steps has one outcome for each planned step of a case, or for each input of a fuzzer.
	Steps Tally `json:"steps,omitempty"`
	// Ends has one for the final state of each case: its snapshot and its invariants.
	Ends Tally `json:"final_states,omitempty"`
	// Facts has one for each fact of the snapshots that were taken, and for each check of a state that was left out.
	Facts Tally `json:"facts,omitempty"`
}

// Merge adds other counts.
func (c *Counts) Merge(other Counts) {
	c.Steps.Merge(other.Steps)
	c.Ends.Merge(other.Ends)
	c.Facts.Merge(other.Facts)
}

// Has reports whether anything has that outcome.
func (c Counts) Has(o Outcome) bool { return c.Steps[o]+c.Ends[o]+c.Facts[o] > 0 }

// Waits reports whether an outcome is that of an unconfirmed failure, which a directory of bugs keeps for the next campaign.
func (o Outcome) Waits() bool { return o == Unconfirmed || o == Rare || o == Sighted }

// Waiting counts the outcomes for which [Outcome.Waits] is true.
func (t Tally) Waiting() (n int) {
	for o, count := range t {
		if o.Waits() {
			n += count
		}
	}
	return n
}
