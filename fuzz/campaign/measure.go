package campaign

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Measure sums up one figure over the episodes that had it.
type Measure struct {
	Episodes uint64  `json:"episodes"`
	Sum      float64 `json:"sum"`
	Max      float64 `json:"max"`
}

func (t *Totals) measure(s *Stats) {
	measures, remarks := map[string]Measure{}, map[string]uint64{}
	for name, value := range s.Measures {
		measures[name] = Measure{1, value, value}
	}
	for _, text := range s.Remarks {
		remarks[text] = 1
	}
	t.joinMeasures(measures, remarks)
}

func (t *Totals) joinMeasures(measures map[string]Measure, remarks map[string]uint64) {
	for name, m := range measures {
		if t.Measures == nil {
			t.Measures = map[string]Measure{}
		}
		old := t.Measures[name]
		t.Measures[name] = Measure{old.Episodes + m.Episodes, old.Sum + m.Sum, max(old.Max, m.Max)}
	}
	for text, n := range remarks {
		if t.Remarks == nil {
			t.Remarks = map[string]uint64{}
		}
		t.Remarks[text] += n
	}
}

func (t *Totals) writeMeasures(b *strings.Builder) {
	for _, name := range slices.Sorted(maps.Keys(t.Measures)) {
		m := t.Measures[name]
		fmt.Fprintf(b, "%s: mean %.1f, max %.1f in %d episodes\n", name, m.Sum/float64(m.Episodes), m.Max, m.Episodes)
	}
	for _, text := range slices.Sorted(maps.Keys(t.Remarks)) {
		fmt.Fprintf(b, "in %d episodes %s\n", t.Remarks[text], text)
	}
}

// keepTimeline moves an episode's page to the campaign's directory.
func (r *runner) keepTimeline(s *Stats) {
	if s.Timeline == nil {
		return
	}
	r.saving.Lock()
	defer r.saving.Unlock()
	if err := os.WriteFile(filepath.Join(r.dir, "timeline.html"), s.Timeline, 0o644); err != nil {
		r.fail(fmt.Errorf("campaign: %w", err))
	}
	s.Timeline = nil
}
