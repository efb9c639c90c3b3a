package fuzzphase

import (
	"path/filepath"
	"testing"

	"github.com/slotdiff/slotdiff/internal/base/setuptest"
	"github.com/slotdiff/slotdiff/internal/harness/gate"
)

func TestOldBaselineTurnsAPhaseOff(t *testing.T) {
	for format, want := range map[string][2]bool{"4": {false, false}, "7": {true, false}, "8": {true, true}} {
		file := filepath.Join(t.TempDir(), "baseline.txt")
		setuptest.Write(t, file, "format "+format+"\n")
		rules, err := gate.New(gate.Options{New: true, Baselines: []string{file}})
		if err != nil {
			t.Fatal(err)
		}
		suite, plans := &gate.Suite{Gate: rules}, DefaultPlans()
		if got := [2]bool{plans.Swarm.Runs(suite), plans.Bus.Runs(suite)}; got != want {
			t.Errorf("format %s: the swarm and the bus run: %v", format, got)
		}
		if plans.Bus.Asked = true; !plans.Bus.Runs(suite) {
			t.Errorf("format %s overrides the flag", format)
		}
	}
}
