package campaign

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/internal/plural"
)

// Measure sums up one figure over the episodes that had it.
type Measure struct {
	Episodes uint64  `json:"episodes"`
	Sum      float64 `json:"sum"`
	Max      float64 `json:"max"`
}

func (t *Totals) writeMeasures(b *strings.Builder) {
	for _, name := range slices.Sorted(maps.Keys(t.Measures)) {
		m := t.Measures[name]
		fmt.Fprintf(b, "%s: mean %.1f, max %.1f in %s\n", name, m.Sum/float64(m.Episodes), m.Max, plural.Of(m.Episodes, "episode"))
	}
	for _, text := range slices.Sorted(maps.Keys(t.Remarks)) {
		fmt.Fprintf(b, "in %s %s\n", plural.Of(t.Remarks[text], "episode"), text)
	}
}

// keepTimeline moves an episode's page to the campaign's directory.
func (r *runner) keepTimeline(s *Stats) {
	if s.Timeline == nil {
		return
	}
	r.saving.Lock()
	defer r.saving.Unlock()
	if err := os.WriteFile(filepath.Join(r.dir, timelineFile), s.Timeline, 0o644); err != nil {
		r.fail(fmt.Errorf("campaign: %w", err))
	}
	s.Timeline = nil
}
