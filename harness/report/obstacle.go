package report

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/scenario/profile"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/plural"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

var (
	bothLack   = lazyre.New(`^(?:.*: )?needs (.*?)(?:, which .*)?$`)
	bothFailed = lazyre.New(`^set-up failed on both sides at line \d+: (.*)`)
)

// obstacle says what to work on if too few steps of two builds could be compared. It names the thing that has stopped the most cases about clients, or
// else the most cases of all. It is empty if most steps were compared, unless the run is inconclusive for that reason.
func obstacle(s *evidence.Summary) string {
	lostIn := func(c outcome.Counts) int { return c.Steps[outcome.ReferenceLacks] + c.Steps[outcome.ReferenceStops] }
	stops := s.Outcomes.Steps[outcome.ReferenceStops] > 0 && doubt(s) != ""
	if s.Campaign != nil {
		return ""
	}
	if s.Policy.ReferenceKind != refkind.OtherBuild || !stops && 2*lostIn(s.Outcomes) <= s.Outcomes.Steps.Total() {
		return ""
	}
	advice := map[*evidence.CaseEntry]string{}
	for _, r := range s.Ruled() {
		for _, c := range r.Cases {
			advice[c] = "fix " + r.Title
		}
	}
	cases, ofClients, example := map[string]int{}, map[string]int{}, map[string]string{}
	for i := range s.Cases {
		c := &s.Cases[i]
		if lostIn(c.Outcomes) == 0 || stops && !c.Outcomes.Has(outcome.ReferenceStops) {
			continue
		}
		if m := bothFailed.FindStringSubmatch(firstLine(c.Cause)); m != nil {
			advice[c] = "make the set-up work (" + m[1] + ")"
		} else if m := bothLack.FindStringSubmatch(firstLine(c.Cause)); m != nil {
			advice[c] = "implement " + m[1]
		}
		if id := digits.ReplaceAllString(advice[c], ""); id != "" {
			cases[id], example[id] = cases[id]+1, cmp.Or(example[id], advice[c])
			if c.Profile == profile.Routing {
				ofClients[id]++
			}
		}
	}
	if len(cases) == 0 {
		return ""
	}
	worst := slices.MaxFunc(slices.Sorted(maps.Keys(cases)), func(a, b string) int { return cmp.Or(ofClients[a]-ofClients[b], cases[a]-cases[b]) })
	return fmt.Sprintf("for %s that could not be compared, %s", plural.Of(cases[worst], "case"), safetext.Ellipsis(safetext.EscapeAll(example[worst]), maxHeadline))
}
