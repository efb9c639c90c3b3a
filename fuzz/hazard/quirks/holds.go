package quirks

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/internal/suggest"
)

// bugTerm selects the packets of known bugs of Redis by their names. It stands alone in a hold.
const bugTerm = "bug="

// holdBugs returns a hold for each of the names, which commas separate. "all" stands for every known bug.
func holdBugs(names string) (holds []*Quirk, err error) {
	known, err := Load()
	if err != nil {
		return nil, err
	}
	var all []string
	for _, q := range known.quirks {
		all = append(all, q.Name)
	}
	wanted := all
	if names != "all" {
		wanted = strings.Split(names, ",")
	}
	for _, name := range wanted {
		i := slices.Index(all, name)
		if i < 0 {
			return nil, fmt.Errorf("unknown bug %q (%s)", name, cmp.Or(suggest.DidYouMean(name, all), "see docs/generated/unsafe-packets.md"))
		}
		holds = append(holds, &Quirk{Name: bugTerm + name, When: bugTerm + name, terms: known.quirks[i].terms, bug: name})
	}
	return holds, nil
}

// With returns a copy of the list with a hold for each text of terms. A hold selects packets that the target must not get, in any version.
func (l *List) With(whens []string) (*List, error) {
	out := &List{}
	if l != nil {
		*out = *l
	}
	out.holds = slices.Clone(out.holds)
	for _, when := range whens {
		if names, ok := strings.CutPrefix(when, bugTerm); ok {
			holds, err := holdBugs(names)
			if err != nil {
				return nil, fmt.Errorf("term %q: %w", when, err)
			}
			out.holds = append(out.holds, holds...)
			continue
		}
		terms, err := parseTerms(when)
		if err != nil {
			return nil, err
		}
		out.holds = append(out.holds, &Quirk{Name: when, When: when, terms: terms})
	}
	return out, nil
}

// Holds reports whether the list has holds.
func (l *List) Holds() bool { return l != nil && len(l.holds) > 0 }

// MatchHold returns the first hold that matches, or nil.
func (l *List) MatchHold(in *Input) *Quirk {
	if !l.Holds() {
		return nil
	}
	s := decode(in)
	for _, q := range l.holds {
		if q.matches(s) {
			return q
		}
	}
	return nil
}
