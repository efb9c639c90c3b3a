package commands

import (
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

// BenchmarkEpisode runs streams against Redis and the bundled node. Its CPU profile shows only the fuzzer.
func BenchmarkEpisode(b *testing.B) {
	redis := oracletest.Redis(b)
	exe := filepath.Join(b.TempDir(), "slotnode")
	if out, err := exec.Command("go", "build", "-o", exe, "github.com/slotdiff/slotdiff/cmd/slotnode").CombinedOutput(); err != nil {
		b.Fatalf("%v\n%s", err, out)
	}
	for _, lockstep := range []bool{false, true} {
		b.Run(map[bool]string{false: "windowed", true: "lockstep"}[lockstep], func(b *testing.B) {
			e := newEngine(b, Options{Oracle: redis, Target: open(b, exe, 0), Commands: b.N, Lockstep: lockstep, ShrinkBudget: -1})
			speed, err := e.Bench(b.Context(), 1, 1)
			if err != nil {
				b.Fatal(err)
			}
			b.ReportMetric(speed.Pairs, "pairs/s")
			b.ReportMetric(speed.Ratio(), "of-ceiling")
		})
	}
}
