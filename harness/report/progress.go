package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/charmbracelet/x/ansi"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/evidence/overview"
	"github.com/slotdiff/slotdiff/internal/plural"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// maxChanges is how many causes a run names for each trend, such as "newly right", without -v.
const maxChanges = 3

// progressText says which causes have come or gone since the same cases last ran. A replay also names the causes that are still there.
func progressText(s *evidence.Summary, opts Options) string {
	if s.Progress.Cases == 0 {
		return ""
	}
	isReplay := s.Command == "replay"
	var counts []string
	var b strings.Builder
	for _, trend := range overview.Trends() {
		changes := slices.DeleteFunc(slices.Clone(s.Progress.Changes), func(c overview.Change) bool { return c.Trend != trend })
		if len(changes) == 0 || trend == overview.StillWrong && !isReplay {
			continue
		}
		counts = append(counts, fmt.Sprint(len(changes), " ", trend))
		switch {
		case isReplay || opts.Verbose:
		case trend == overview.NewlyReached || trend == overview.NotReached: // a change of the baseline alone causes these trends
			continue
		default:
			changes = changes[:min(len(changes), maxChanges)]
		}
		for _, c := range changes {
			where := " (" + plural.Of(len(c.Cases), "case") + ")"
			fmt.Fprintln(&b, ansi.Truncate(fmt.Sprintf("  %s: %s", trend, safetext.EscapeAll(firstLine(c.Title))), opts.lineWidth()-len(where), "…")+where)
		}
	}
	return "since the last run: " + cmp.Or(strings.Join(counts, ", "), "nothing is newly right or wrong") + "\n" + b.String()
}
