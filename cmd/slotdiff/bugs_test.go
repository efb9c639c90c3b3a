//go:build slow

package main

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

const (
	withReplica = "swarm 1\nnodes master replica\n"
	// Redis 8.6.3 creates this key on the master only.
	failedBitfield = withReplica + "master/c do BITFIELD {b}k OVERFLOW FAIL SET u8 0 999\n"
)

// onRedis runs a trace once on the recorded release, without a reference.
func onRedis(t *testing.T, w *workspace, text string, flags ...string) (code int, out string) {
	t.Helper()
	oracletest.Release(t, "redis", "8.6.3")
	w.write(t, "one.trace", text)
	words := []string{"fuzz", "swarm", "--oracle", "none", "--target", redisWith(t, "", ""), "--replay", "one.trace", "--execs", "1"}
	return w.tool(t, append(words, flags...)...)
}

func TestFindingNamesItsRowAndShowsItsSteps(t *testing.T) {
	t.Parallel()
	w, dir := plainWorkspace(t), t.TempDir()
	if code, out := onRedis(t, w, failedBitfield, "--out", dir); code != 1 || !strings.Contains(out, "failed-bitfield-is-not-replicated") {
		t.Errorf("exit code %d\n%s", code, out)
	}
	transcript := regexp.MustCompile(`OVERFLOW FAIL SET u8 0 999\n *1\) \(nil\)`)
	for _, name := range []string{"summary.md", "report.html"} {
		if page := string(setuptest.Read(t, filepath.Join(dir, "latest", name))); !transcript.MatchString(page) {
			t.Errorf("%s lacks the transcript:\n%s", name, page)
		}
	}
}

func TestBaselineAcceptsATriggerAndNoSymptom(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	const symptom = "ok case=fuzz | invariant swarm replicas: a replica differs from its master in the "
	w := plainWorkspace(t)
	w.write(t, "known.txt", "format 5\n"+symptom+"set of keys | old\n"+symptom+"consumers of a stream after XAUTOCLAIM COUNT | reported\n")
	flags := []string{"--baseline", "known.txt"}
	if code, out := onRedis(t, w, failedBitfield, append(flags, "--update-baseline")...); code != 0 {
		t.Fatalf("exit code %d\n%s", code, out)
	}
	for text, want := range map[string]int{
		withReplica + "master/c do EVAL \"redis.set_repl(0) redis.call('SET', KEYS[1], 1)\" 1 {b}k\n":                                      1,
		withReplica + "master/c do XGROUP CREATE {b}s g 0 MKSTREAM\nmaster/c do XAUTOCLAIM {b}s g c 20 0 COUNT 1\nmaster/c do XLEN {b}s\n": 0,
	} {
		if code, out := onRedis(t, w, text, flags...); code != want {
			t.Errorf("%s: exit code %d, want %d\n%s", text, code, want, out)
		}
	}
}

// The trace was saved for a crash that is fixed, and has an old bug too.
func TestReplaySpeaksOfTheFindingItself(t *testing.T) {
	t.Parallel()
	oracletest.Release(t, "redis", "8.6.3")
	w := plainWorkspace(t)
	w.write(t, "old.trace", "# signal 11 in f: master ends\n# reproduced in 3 of 3 runs\n"+failedBitfield)
	code, out := w.tool(t, "replay", "old.trace", "--times", "1", "--oracle", "none", "--target", redisWith(t, "", ""))
	if before, _, _ := strings.Cut(out, "a replica differs"); code != 1 || !strings.Contains(before, "the finding does not reproduce in 1 runs: signal 11 in f") {
		t.Errorf("exit code %d\n%s", code, out)
	}
}
