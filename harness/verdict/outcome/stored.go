package outcome

import (
	"cmp"
	"encoding/json"
)

// retired has the outcomes that only stored results of earlier releases contain, each with the outcome that it is read as.
var retired = map[Outcome]Outcome{"old-baseline": BuiltInBaseline, "new-case": Skipped, "unreduced": Different}

// UnmarshalText reads a stored outcome.
func (o *Outcome) UnmarshalText(text []byte) error {
	*o = Outcome(text)
	if current, ok := retired[*o]; ok {
		*o = current
	}
	return nil
}

// UnmarshalJSON reads a stored tally. A retired outcome is counted under the outcome that replaces it.
func (t *Tally) UnmarshalJSON(data []byte) error {
	var counts map[string]int
	if err := json.Unmarshal(data, &counts); err != nil || counts == nil {
		return err
	}
	*t = Tally{}
	for name, n := range counts {
		t.Add(cmp.Or(retired[Outcome(name)], Outcome(name)), n)
	}
	return nil
}
