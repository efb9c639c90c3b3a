//go:build slow

package main

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/tests/faulty"
)

const pingCase = "node a\n----\nok\n\na PING\n----\n+PONG\n"

// Only the probe sends HELLO, and neither end leaves a report.
func TestServerThatEndsInAProbeHasFailed(t *testing.T) {
	t.Parallel()
	dir, run := withRedis(t)
	setuptest.Write(t, filepath.Join(dir, "ping.case"), pingCase)
	for fault, want := range map[string]string{"exit": "exit status 1", "sigfpe": "floating point exception"} {
		writeFaulty(t, dir, "TRIGGER=HELLO FAULT="+fault)
		run("run ping.case --oracle recorded --target cmd:./faulty", 1, want)
	}
}

func TestCrashAtTheFirstStartIsNoRefusal(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	dir, run := withRedis(t)
	setuptest.Write(t, filepath.Join(dir, "ping.case"), pingCase)
	for name, end := range map[string]string{"refuses": "exit 1", "crashes": "kill -FPE $$"} {
		script := "#!/bin/sh\nif grep -q '^enable-debug-command' \"$1\"; then " + end + "; fi\nexec " + dir + "/redis \"$@\"\n"
		setuptest.WriteProgram(t, filepath.Join(dir, name), script)
	}
	run("run ping.case --new --oracle cmd:./refuses --target cmd:./refuses", 0, "passed")
	run("run ping.case --new --oracle cmd:./crashes --target cmd:./crashes", 0, "inherited")
	run("run ping.case --new --oracle cmd:./refuses --target cmd:./crashes", 2, "floating point exception")
}

func TestMergeKeepsAJobWithOtherSettings(t *testing.T) {
	t.Parallel()
	dir, run := withRedis(t)
	setuptest.Write(t, filepath.Join(dir, "echo.case"), "node a\n----\nok\n\na ECHO boom\n----\n\"boom\"\n")
	const job = "run echo.case --oracle recorded --shard 1/1 --target cmd:./faulty --out "
	pipeline := []string{"SLOTDIFF_PIPELINE=7", "SLOTDIFF_SHIPPED_CRASHES=show"}
	writeFaulty(t, dir, "TRIGGER=boom FAULT=assert")
	run(job+"failed --without functions", 1, "assertion", pipeline...)
	writeFaulty(t, dir, "TRIGGER=never FAULT=assert")
	run(job+"other", 0, "passed", pipeline...)
	run(job+"retried --without functions --slowdown 2", 0, "passed", pipeline...)
	run("merge failed other --out merged", 1, "assertion", pipeline...)
	run("merge failed other retried --out merged", 0, "passed", pipeline...)
}

func TestJUnitIsRedIfTheServerDoesNotStart(t *testing.T) {
	t.Parallel()
	dir, run := withRedis(t)
	setuptest.Write(t, filepath.Join(dir, "ping.case"), pingCase)
	for _, job := range []struct {
		target string
		code   int
	}{{"./redis", 0}, {"./missing", 3}} {
		run("run ping.case --oracle recorded --junit junit.xml --target cmd:"+job.target, job.code, "")
		if report := string(setuptest.Read(t, filepath.Join(dir, "junit.xml"))); strings.Contains(report, "<error") != (job.code != 0) {
			t.Errorf("exit code %d:\n%s", job.code, report)
		}
	}
}

// failed-bitfield-is-not-replicated is a bug of this release, which both sides run.
func TestFailureOfBothSidesIsNotCalledChanged(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	dir, run := withRedis(t)
	setuptest.Write(t, filepath.Join(dir, "both.trace"), "swarm 1\nnodes master replica\nmaster/c1 do BITFIELD {b}k OVERFLOW FAIL SET u8 0 999\n")
	run("fuzz swarm --replay both.trace --execs 1 --oracle cmd:./redis --target cmd:./redis", 2, "\nINHERITED ")
}

func TestWaitForTheStartIsAChangeIfOnlyTheTargetNeedsIt(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	dir, run := withRedis(t)
	setuptest.Write(t, filepath.Join(dir, "ping.case"), pingCase)
	mock := setuptest.Build(t, t.TempDir(), "../../tests/mock")
	for name, ms := range map[string]int{"prompt": 0, "late": 3000} {
		spec := faulty.Server{Dir: t.TempDir(), Elects: ms, Fixed: true, OwnBus: true}.Spec(mock)
		setuptest.WriteProgram(t, filepath.Join(dir, name), "#!/bin/sh\nexec "+strings.TrimPrefix(spec, "cmd:")+" \"$@\"\n")
	}
	run("run ping.case --new --oracle cmd:./late --target cmd:./late", 0, "passed")
	run("run ping.case --new --oracle cmd:./prompt --target cmd:./late", 1, "a new node refuses keys at first")
}
