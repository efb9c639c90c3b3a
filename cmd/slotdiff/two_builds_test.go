//go:build slow

package main

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kballard/go-shellquote"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

// redisWith returns the spec of a real Redis that a script starts with more arguments, after a line of its own.
func redisWith(t *testing.T, before, args string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "server")
	setuptest.WriteProgram(t, path, "#!/bin/sh\n"+before+"\nexec "+shellquote.Join(oracletest.Binary(t).Argv...)+` "$@" `+args+"\n")
	return "cmd:" + path
}

// runNew compares two builds in a directory, and returns the summary and the output.
func runNew(t *testing.T, dir, reference, target string, args ...string) (sum evidence.Summary, output string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "slotdiff", append([]string{"run", "--new", "--out", "out", "--oracle", reference, "--target", target}, args...)...)
	cmd.Dir = dir
	out, _ := cmd.CombinedOutput() // the summary has the exit code
	t.Logf("%s", out)
	setuptest.Decode(t, setuptest.Read(t, filepath.Join(dir, "out", "latest", "summary.json")), &sum)
	return sum, string(out)
}

func TestCompleteRunHasTheTLSCases(t *testing.T) {
	t.Parallel()
	redis := redisWith(t, "", "")
	refusing := redisWith(t, `! grep -q tls-port "$1" || exit 1`, "")
	for builds, want := range map[[2]string]string{{redis, refusing}: "", {refusing, redis}: "TLS is untested: the reference lacks it."} {
		sum, _ := runNew(t, t.TempDir(), builds[0], builds[1], "--max-time", "1ms")
		if planned := slices.Contains(sum.NotRun, "tls/client_port_at_runtime"); planned != (want == "") || strings.Join(sum.LeftOut, " ") != want {
			t.Errorf("planned: %t, left out: %q, want %q", planned, sum.LeftOut, want)
		}
	}
}

// What starts on the reference and not on the target is a change. The first shard has a case about TLS, and the last has none.
func TestOnlyTheReferenceNarrowsARun(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	for want, tc := range map[string]struct{ directive, ends, shard string }{
		"in a start with TLS":                 {"tls-port", "kill -SEGV $$", "1000/1000"},
		"lacks TLS":                           {"tls-port", "exit 1", "1/2000"},
		"does not start with repl-timeout 60": {"repl-timeout", "exit 1", "1000/1000"},
	} {
		t.Run(want, func(t *testing.T) {
			t.Parallel()
			target := redisWith(t, fmt.Sprintf(`ulimit -c 0; ! grep -q %s "$1" || %s`, tc.directive, tc.ends), "")
			if sum, out := runNew(t, t.TempDir(), redisWith(t, "", ""), target, "--shard", tc.shard, "--swarm-time", "0", "--bus-episodes", "0"); sum.ExitCode != 1 || !strings.Contains(out, want) {
				t.Errorf("exit %d with %+v", sum.ExitCode, sum.Causes)
			}
		})
	}
}

// The old replica panics on what the new master sends. That is a change, but the crash is the released server's.
func TestCrashOfTheReferenceInAMixedCluster(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	w := publicWorkspace(t)
	w.write(t, "mixed.trace", "swarm 1\nnodes master replica\nreference replica\nmaster/c do APPEND {b}k v\n")
	old := redisWith(t, "", `--propagation-error-behavior panic --rename-command APPEND ""`)
	code, out := w.tool(t, "fuzz", "swarm", "--replay", "mixed.trace", "--execs", "1", "--new", "--oracle", old, "--target", redisWith(t, "", ""))
	if files := setuptest.FilesWith(t, w.dir, "panicked"); code != 1 || files != nil || strings.Contains(out, "panicked") {
		t.Errorf("exit code %d; the report is in %s\n%s", code, files, out)
	}
}

func TestDefaultOfAHeldDirective(t *testing.T) {
	t.Parallel()
	sum, out := runNew(t, t.TempDir(), redisWith(t, "", ""), redisWith(t, "", "--tls-auth-clients no"), "matrix/live_reports_defaults", "--retries", "0")
	if sum.ExitCode != 1 || len(sum.Causes) != 1 || !strings.Contains(out, "CONFIG GET tls-auth-clients") {
		t.Errorf("exit %d with %+v", sum.ExitCode, sum.Causes)
	}
}

// The script calls a command that the new build lacks, which the debugger shows as it steps over that line.
func TestSessionOfTheLuaDebugger(t *testing.T) {
	t.Parallel()
	sum, out := runNew(t, t.TempDir(), redisWith(t, "", ""), redisWith(t, "", `--rename-command LPOP ""`), "matrix/live_debugger_sync", "--retries", "0")
	if sum.ExitCode != 1 || !strings.Contains(out, "a/debugger STEP") {
		t.Errorf("exit %d with %+v", sum.ExitCode, sum.Causes)
	}
}

// The new build looks for its data in another file, so it passes every restart of its own.
func TestUpgradeThatLosesTheData(t *testing.T) {
	t.Parallel()
	sum, out := runNew(t, t.TempDir(), redisWith(t, "", ""), redisWith(t, "", "--dbfilename new.rdb"), "matrix/live_files_upgrade_rdb", "--retries", "0")
	if sum.ExitCode != 1 || !strings.Contains(out, "DBSIZE") {
		t.Errorf("exit %d with %+v", sum.ExitCode, sum.Causes)
	}
}

func TestPreload(t *testing.T) {
	t.Parallel()
	w, steps := plainWorkspace(t), [][2]string{
		{"node a", "ok"},
		{"a CLUSTER ADDSLOTSRANGE 0 16383", "+OK"},
		{"wait a within=20s\nCLUSTER INFO | cluster_state", "cluster_state:ok"},
		{"a preload without=geoadd,SETBIT", "ok"},
		{"a INFO stats | total_error_replies", "total_error_replies:0"},
		{"a OBJECT ENCODING {b}used-quicklist", `"quicklist"`},
		{"a STRLEN {b}used-large", ":20000"},
		{"a FCALL kept 0", ":1"},
		{"a EXISTS {b}used-geo {b}used-bits {b}expired-fields", ":0"},
	}
	text := ""
	for _, step := range steps {
		text += step[0] + "\n----\n" + step[1] + "\n\n"
	}
	w.write(t, "own.case", text)
	if code, out := w.tool(t, "run", "own.case", "--oracle", "recorded", "--target", redisWith(t, "", "")); code != 0 {
		t.Errorf("exit code %d\n%s", code, out)
	}
}

// The sheet has five steps, and preload is the sixth.
func TestOldBaselineGetsTheUsedState(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	dir, redis := t.TempDir(), redisWith(t, "", "")
	setuptest.Write(t, filepath.Join(dir, "known.txt"), "format 5\n")
	sum, _ := runNew(t, dir, redis, redis, "matrix/live_alone_client_unblock", "--baseline", "known.txt")
	if sum.ExitCode != 0 || sum.Outcomes.Steps[outcome.Equal] != 6 || sum.LeftOut != nil {
		t.Errorf("exit %d, steps: %v, left out: %q", sum.ExitCode, sum.Outcomes.Steps, sum.LeftOut)
	}
}

// The new build rewrites its configuration with a directive that the old one refuses.
func TestBrokenDowngradeCanBeAccepted(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	dir, old, next := t.TempDir(), redisWith(t, `! grep -q slowlog-max-len "$1" || exit 1`, ""), redisWith(t, "", "--slowlog-max-len 77")
	steps := []string{"node a", "a CONFIG REWRITE", "restart a make=other keep=files", "a PING", ""}
	setuptest.WriteProgram(t, filepath.Join(dir, "down.case"), strings.Join(steps, "\n----\n\n"))
	if sum, out := runNew(t, dir, old, next, "down.case"); sum.ExitCode != 1 || len(sum.Causes) != 1 || !strings.Contains(out, "refused to start") {
		t.Fatalf("exit %d with %+v", sum.ExitCode, sum.Causes)
	}
	for _, update := range []string{"--update-baseline", "--update-baseline=false"} {
		if sum, _ := runNew(t, dir, old, next, "down.case", "--baseline", "b.txt", update); sum.ExitCode != 0 {
			t.Errorf("%s: exit %d", update, sum.ExitCode)
		}
	}
}
