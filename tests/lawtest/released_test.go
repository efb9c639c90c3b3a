//go:build slow

package lawtest

import (
	"bytes"
	"testing"

	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/internal/setuptest"
)

// The fixture has the lines that release 2c566f73 wrote for a changed answer, a new and an inherited crash, and a finding of the swarm.
func TestReleasedSamplesKeepTheirRulings(t *testing.T) {
	for line := range bytes.Lines(setuptest.Read(t, "testdata/2c566f73/samples.jsonl")) {
		var saved judge.Trial
		setuptest.Decode(t, line, &saved)
		if got, _ := judge.Rule(saved.Table, saved.Policy); saved.Runs == 0 || got.Ruling != saved.Ruling || got.Hits != saved.Hits {
			t.Errorf("got %+v for %s", got, line)
		}
	}
}
