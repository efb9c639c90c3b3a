package main

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

// This file has the only quick tests that start processes: one on real Redis for each of the three uses.

// passOnRedis runs a command against live Redis. It must exit with 0, and its summary.json is decoded.
func passOnRedis(t *testing.T, line string, summary any) {
	t.Helper()
	oracletest.Binary(t) // or the test is skipped
	cmd := exec.CommandContext(t.Context(), "slotdiff", strings.Fields(line+" --oracle process --out out")...)
	cmd.Dir = t.TempDir()
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("slotdiff %s: %v\n%s", line, err, out)
	}
	setuptest.Decode(t, setuptest.Read(t, filepath.Join(cmd.Dir, "out", "latest", "summary.json")), summary)
}

// A sample of the cases passes against live Redis. .ci/run runs all of them.
func TestCasesOnRedis(t *testing.T) {
	t.Parallel()
	var sum evidence.Summary
	passOnRedis(t, "run redirect/moved* gossip/smaller_secret_wins", &sum)
	passed := 0
	for _, c := range sum.Cases {
		if c.Verdict == verdict.Pass {
			passed++
		}
	}
	if passed < 10 {
		t.Errorf("only %d of %d cases passed", passed, len(sum.Cases))
	}
}

// fuzz cluster completes a short episode on a cluster of Redis. The other fuzzers meet Redis in the tests of their packages.
func TestFuzzClusterOnRedis(t *testing.T) {
	t.Parallel()
	var sum campaign.Summary
	passOnRedis(t, "fuzz cluster --faults none --replicas 0 --execs 1", &sum)
	if sum.Totals.Episodes == 0 || sum.Totals.Commands == 0 {
		t.Errorf("%s against %s: %+v", sum.Target, sum.Oracle, sum.Totals)
	}
}

// The replay of a known bug of Redis shows it.
func TestReplayOnRedis(t *testing.T) {
	t.Parallel()
	oracletest.Release(t, "redis", "8.6.3")
	const file = "../../fixtures/traces/failed-bitfield-is-not-replicated.trace"
	cmd := exec.CommandContext(t.Context(), "slotdiff", "replay", file, "--oracle", "none", "--target", "redis@8.6", "--out", t.TempDir())
	if out, _ := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != 1 || !strings.Contains(string(out), "a replica differs from its master") {
		t.Errorf("%v\n%s", cmd.ProcessState, out)
	}
}
