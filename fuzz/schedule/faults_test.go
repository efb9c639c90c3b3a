//go:build slow

package schedule

import (
	"errors"
	"flag"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/sim"
	"github.com/slotdiff/slotdiff/internal/setuptest"
)

var update = flag.Bool("update", false, "write the table of injected faults into docs/generated/simulator-faults.md")

// tableHead begins the table, which ends the page.
const tableHead = "| fault | what goes wrong | detected by | seeds |\n|---|---|---|---|\n"

// Each injected fault is detected within a few seeds, by an invariant that is listed for it, and docs/generated/simulator-faults.md says so.
func TestFaultsAreDetected(t *testing.T) {
	const most = 60
	var rows strings.Builder
	page := filepath.Join("..", "..", "docs", "generated", "simulator-faults.md")
	text := setuptest.Read(t, page)
	head, table, found := strings.Cut(string(text), tableHead)
	if !found {
		t.Fatalf("%s has no table of injected faults", page)
	}
	if len(sim.Faults()) < 25 {
		t.Errorf("only %d faults can be injected", len(sim.Faults()))
	}
	for _, p := range sim.Faults() {
		seed, b := firstViolation(t, p.Name, most)
		if b == nil {
			t.Errorf("%s: %d seeds and nothing was detected", p.Name, most)
			continue
		}
		if !slices.Contains(p.Noticed, b.Invariant) {
			t.Errorf("%s: seed %d breaks %v, want one of %v", p.Name, seed, b, p.Noticed)
		}
		// The number of seeds may change with the core, so it is not compared.
		row := fmt.Sprintf("| `%s` | %s | `%s` | ", p.Name, p.Text, b.Invariant)
		if !strings.Contains(table, row) && !*update {
			t.Errorf("%s: the page has no row %q", p.Name, row)
		}
		fmt.Fprintf(&rows, "%s%d |\n", row, seed)
		t.Logf("%s: seed %d: %v", p.Name, seed, b)
	}
	if *update && !t.Failed() {
		setuptest.Write(t, page, head+tableHead+rows.String())
	}
}

// firstViolation runs seeds from 1 until one violates an invariant.
func firstViolation(t *testing.T, p sim.Fault, most uint64) (uint64, *sim.Broken) {
	t.Helper()
	for seed := uint64(1); seed <= most; seed++ {
		_, err := sim.Run(Generate(seed, DefaultNodes), sim.Options{Plant: p})
		var b *sim.Broken
		switch {
		case errors.As(err, &b):
			return seed, b
		case err != nil:
			t.Fatal(err)
		}
	}
	return 0, nil
}
