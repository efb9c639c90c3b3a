//go:build linux && amd64 && slow

package main

import (
	"encoding/json"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/tests/excusetest"
)

const (
	armedBuilds     = " --new --base HEAD --oracle cmd:./redis --target cmd:./armed --out results"
	breakpointsHarm = "they got no breakpoints: the target fails with breakpoints and not without (crash signal: trace)"
	savingCase      = "node a\n----\nok\n\na BGSAVE\n----\n+Background saving started\n\na ECHO LOLWUT\n----\n\"LOLWUT\"\n"
)

// writeArmed makes dir a repository in which a comment of testdata/blocked_trap.c has changed. It writes ./armed, which is a server with
// that library.
func writeArmed(t *testing.T, dir, server string) {
	t.Helper()
	setuptest.Write(t, filepath.Join(dir, "blocked_trap.c"), string(setuptest.Read(t, "testdata/blocked_trap.c")))
	cmd := exec.CommandContext(t.Context(), "sh", "-ec", `git init -q; git add blocked_trap.c; git -c user.name=t -c user.email=t@localhost commit -qm base
sed -i 's/tests change/tests have changed/' blocked_trap.c; cc -D_GNU_SOURCE -g -shared -fPIC -o blocked_trap.so blocked_trap.c -ldl`)
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	script := "#!/bin/sh\nLD_PRELOAD=\"$LD_PRELOAD:" + filepath.Join(dir, "blocked_trap.so") + "\" exec " + filepath.Join(dir, server) + ` "$@"`
	setuptest.WriteProgram(t, filepath.Join(dir, "armed"), script)
}

// crashAfterHarmfulBreakpoints is the scene of the excuse. The breakpoints kill the target at BGSAVE, and the fault comes in the next step.
func crashAfterHarmfulBreakpoints(t *testing.T, fault excusetest.Fault) excusetest.Result {
	t.Helper()
	dir, run := withRedis(t)
	server, want := "redis", breakpointsHarm
	r := excusetest.Result{ExitCode: outcome.ExitOK}
	if fault == excusetest.Crash {
		writeFaulty(t, dir, "FAULT=assert TRIGGER=LOLWUT")
		server, want, r.ExitCode = "faulty", "assertion pubsub.c", outcome.ExitDifferent
	}
	writeArmed(t, dir, server)
	setuptest.Write(t, filepath.Join(dir, "saving.case"), savingCase)
	run("run saving.case"+armedBuilds, r.ExitCode, want)
	r.Counts = summaryWithoutBlame(t, dir)
	return r
}

// The only case makes no server fork, and a replica of the swarm does.
func TestSwarmBlamesNobodyForTheBreakpoints(t *testing.T) {
	t.Parallel()
	dir, run := withRedis(t)
	writeArmed(t, dir, "redis")
	run("run cluster/keyslot --swarm-episodes 2 --seed 1"+armedBuilds, outcome.ExitOK, breakpointsHarm)
	if counts := summaryWithoutBlame(t, dir); !counts.Has(outcome.Breakpoints) {
		t.Errorf("the failure is not counted: %+v", counts)
	}
}

// summaryWithoutBlame returns the outcomes of the last run, none of whose causes may be a death by SIGTRAP.
func summaryWithoutBlame(t *testing.T, dir string) outcome.Counts {
	t.Helper()
	var sum evidence.Summary
	if err := json.Unmarshal(setuptest.Read(t, filepath.Join(dir, "results", "latest", "summary.json")), &sum); err != nil {
		t.Fatal(err)
	}
	for _, c := range sum.Causes {
		if strings.Contains(c.Cause, "signal: trace") {
			t.Errorf("the target is blamed for the breakpoints: %s", c.Cause)
		}
	}
	return sum.Outcomes
}
