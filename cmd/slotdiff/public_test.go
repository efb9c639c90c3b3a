package main

import (
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/base/longtest"
	"github.com/slotdiff/slotdiff/internal/base/setuptest"
	"github.com/slotdiff/slotdiff/internal/test/flawed"
)

// Each fuzzer meets a crash of both builds, and neither prints nor saves a word of it.
func TestFuzzersPublishNoShippedCrash(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	spec := buildMock(t)
	for _, tc := range []struct {
		args, crashes string
		long          bool
	}{
		{"commands --only strlen --batch 200 --execs 1", "STRLEN", true},
		{"cases --batch 3 --execs 1 --format json", "CLUSTER ADDSLOTSRANGE", false},
		{"bus --parallel 1 --max-time 5s", "CLUSTER LINKS", true},
		{"sweep --parallel 2 --max-time 5s", "SET", true},
		{"cluster --replicas 0 --faults none --execs 1", "SET", true},
		{"swarm --parallel 1 --execs 6", "DBSIZE", true},
		{"--fuzzers commands,cases --parallel 1 --max-time 10s", "SET", true},
	} {
		t.Run(strings.Fields(tc.args)[0], func(t *testing.T) {
			if tc.long {
				longtest.Skip(t)
			}
			t.Parallel()
			w, server := plainWorkspace(t, evidence.ShippedVariable+"=omit", "GITHUB_RUN_ID=1", "GITHUB_STEP_SUMMARY=step.md"), spec(flawed.Server{Crashes: tc.crashes})
			code, out := w.tool(t, append(strings.Fields("fuzz "+tc.args), "--new", "--oracle", server, "--target", server, "--out", "shard")...)
			_, merge := w.tool(t, "merge", "shard", "--format", "github", "--out", "merged", "--junit", "junit.xml")
			marker := strings.Fields(flawed.Panic)[0]
			files := setuptest.FilesWith(t, w.dir, marker)
			if code == verdict.ExitDivergence || files != nil || strings.Contains(out+merge, marker) || !strings.Contains(out, "withheld") {
				t.Errorf("exit code %d; the marker is in %s\n%s\n%s", code, files, out, merge)
			}
		})
	}
}
