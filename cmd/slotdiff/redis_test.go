package main

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/internal/base/setuptest"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

// passOnRedis runs a command line that must exit with 0, in dir, and decodes the summary that it prints.
func passOnRedis(t *testing.T, dir, line string, summary any) {
	t.Helper()
	oracletest.Binary(t) // or the test is skipped
	var stderr strings.Builder
	cmd := exec.CommandContext(t.Context(), "slotdiff", append(strings.Fields(line), "--format", "json")...)
	cmd.Dir, cmd.Stderr = dir, &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("slotdiff %s: %v\n%s%s", line, err, &stderr, out)
	}
	setuptest.Decode(t, out, summary)
}

// A sample of the cases passes against live Redis. .ci/run runs all of them.
func TestCasesOnRedis(t *testing.T) {
	t.Parallel()
	var sum evidence.Summary
	passOnRedis(t, t.TempDir(), "run --oracle process redirect/moved* gossip/smaller* publish/between*", &sum)
	if len(sum.Cases) < 10 {
		t.Errorf("only %d cases ran", len(sum.Cases))
	}
}

// Each fuzzer completes a small episode with live Redis, and finds nothing.
func TestFuzzersOnRedis(t *testing.T) {
	t.Parallel()
	for engine, flags := range map[string]string{
		"commands": "--oracle process --execs 1 --batch 500 --large 0",
		"bus":      "--oracle process --execs 1 --parallel 1 --generated-only",
		"garbage":  "--target process --execs 1 --parallel 1 --generated-only",
		"cases":    "--oracle process --execs 1 --batch 4",
		"sweep":    "--oracle process --execs 1",
		"cluster":  "--oracle process --replay schedule",
	} {
		t.Run(engine, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			setuptest.Write(t, filepath.Join(dir, "schedule"), "cluster seed=1 nodes=3 masters=3 timeout=5000 barrier=1 meet=true\n+500 wait\n")
			var sum campaign.Summary
			passOnRedis(t, dir, "fuzz "+engine+" "+flags, &sum)
			if sum.Totals.Episodes != 1 || sum.Totals.Commands+sum.Totals.Packets == 0 || !strings.Contains(sum.Oracle+sum.Target, "redis 8.6") {
				t.Errorf("%s against %s: %+v", sum.Target, sum.Oracle, sum.Totals)
			}
		})
	}
}
