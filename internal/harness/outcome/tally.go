package outcome

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// The exit codes of a run or a campaign.
const (
	ExitOK           = 0
	ExitDifferent    = 1
	ExitInconclusive = 2
	ExitNothing      = 3 // nothing was compared
)

// ExitMeanings says what each exit code means, for the help and the manual.
var ExitMeanings = [...]string{
	ExitOK:           "something was compared, and nothing differs but what is accepted",
	ExitDifferent:    "the target differs, crashes, hangs or lacks a feature",
	ExitInconclusive: "inconclusive: a fault of the target could be neither confirmed nor excused, or the reference differs from its own recording, crashes or hangs",
	ExitNothing:      "usage or internal error, an incomplete run, or nothing was compared",
}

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
func (t Tally) String() string { return t.text(true) }

// Brief is [Tally.String] without the reasons.
func (t Tally) Brief() string { return t.text(false) }

func (t Tally) text(withReasons bool) string {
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
		case withReasons && reasons != nil:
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

// Policy holds the user's choices that bear on the exit code.
type Policy struct {
	// OnlyNew lets inherited and fixed faults pass.
	OnlyNew bool `json:"new,omitempty"`
	// FailFlaky fails what passed only when it was retried.
	FailFlaky bool `json:"fail_flaky,omitempty"`
	// KeepsUnclear lets a failure pass that [Outcome.Waits]. It is set for a campaign with a directory of bugs.
	KeepsUnclear bool `json:"keeps_unclear,omitempty"`
}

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

// Exit returns the exit code that one outcome asks for.
func (p Policy) Exit(o Outcome) int {
	switch r := o.Rule(); {
	case p.FailFlaky && r.FlakyExit != 0:
		return r.FlakyExit
	case p.OnlyNew && r.NotNew, p.KeepsUnclear && o.Waits():
		return ExitOK
	default:
		return r.Exit
	}
}

// ExitCode returns the exit code of a run or a campaign. A difference outweighs what is inconclusive. A run in which every case was
// skipped, and a campaign that compared no input, prove nothing.
func (c Counts) ExitCode(p Policy) int {
	proves := len(c.Ends) == 0 && c.Steps.Total() > c.Steps.Of(KindNotCompared)
	for o := range c.Ends {
		proves = proves || !o.Rule().Skips
	}
	asked := map[int]bool{}
	ask := func(t Tally, keepsUnclear bool) {
		for o := range t {
			asked[Policy{p.OnlyNew, p.FailFlaky, keepsUnclear}.Exit(o)] = true
		}
	}
	ask(c.Steps, p.KeepsUnclear && proves) // otherwise such a failure is all there is to report
	ask(c.Ends, false)
	ask(c.Facts, false) // a fact has no input that could wait
	switch {
	case asked[ExitDifferent]:
		return ExitDifferent
	case asked[ExitInconclusive]:
		return ExitInconclusive
	case !proves || asked[ExitNothing]:
		return ExitNothing
	}
	return ExitOK
}

// Advice says that --new would turn a red run green. It is empty if it would not.
func (c Counts) Advice(p Policy) string {
	onlyNew := p
	onlyNew.OnlyNew = true
	if c.ExitCode(p) == ExitOK || c.ExitCode(onlyNew) != ExitOK {
		return ""
	}
	return "nothing is new in the target: with --new, the exit code is 0"
}
