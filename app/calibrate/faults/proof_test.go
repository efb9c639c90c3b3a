//go:build slow

package faults

import (
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"testing"

	"github.com/slotdiff/slotdiff/app/calibrate/planted"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/oracle/bundled"
	"github.com/slotdiff/slotdiff/tests/casetest"
)

// Every fault of the yardstick shows on the wire: a case recorded from Redis passes without it and fails with it. Subtests have the
// numbers of the faults, so that the output reveals nothing about the held-out ones.
func TestYardstickProofs(t *testing.T) {
	faults := Yardstick()
	overlay, err := Combine(root, faults)
	if err != nil {
		t.Fatal(err)
	}
	exe, err := overlay.Build(t.Context(), t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	// The cases mostly wait, so more of them run at once than t.Parallel would allow.
	running := make(chan struct{}, 12)
	var wg sync.WaitGroup
	for i, f := range faults {
		wg.Go(func() {
			running <- struct{}{}
			defer func() { <-running }()
			t.Run(strconv.Itoa(i+1), func(t *testing.T) {
				if got := runProof(t, exe, f.Name, 0); got != verdict.Pass {
					t.Errorf("without the fault: %s, want %s", got, verdict.Pass)
				}
				if got := runProof(t, exe, f.Name, i+1); got != verdict.Fail {
					t.Errorf("with the fault: %s, want %s", got, verdict.Fail)
				}
			})
		})
	}
	wg.Wait()
}

// runProof runs a proof on the node with one fault, or with none if number is 0.
func runProof(t *testing.T, exe, name string, number int) verdict.Verdict {
	path := filepath.Join("testdata", "proofs", name+scenario.Ext)
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	target, err := bundled.OpenProgram(t.Context(), exe, planted.Choose(number), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer target.Close()
	cfg := runner.Config{Target: target, Seed: 1, Mode: verdict.Strict, Pace: 10}
	return runner.Run(t.Context(), casetest.Parse(t, path, string(text)), cfg).Verdict
}
