//go:build linux && slow

package main

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kballard/go-shellquote"

	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

// withRedis returns a function that runs slotdiff in a directory, where ./redis is Redis, and ./unloaded one that preloads nothing.
func withRedis(t *testing.T) (dir string, run func(line string, code int, want string, env ...string)) {
	t.Helper()
	oracletest.Release(t, "redis", "8.6.3")
	dir, redis := t.TempDir(), "exec "+shellquote.Join(oracletest.Binary(t).Argv...)+` "$@"`
	setuptest.WriteProgram(t, filepath.Join(dir, "redis"), "#!/bin/sh\n"+redis)
	setuptest.WriteProgram(t, filepath.Join(dir, "unloaded"), "#!/bin/sh\nunset LD_PRELOAD\n"+redis)
	return dir, func(line string, code int, want string, env ...string) {
		t.Helper()
		cmd := exec.CommandContext(t.Context(), "slotdiff", strings.Fields(line)...)
		cmd.Dir, cmd.Env = dir, append(cmd.Environ(), env...)
		if out, _ := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != code || !strings.Contains(string(out), want) {
			t.Fatalf("slotdiff %s: want exit code %d and %q, got %v\n%s", line, code, want, cmd.ProcessState, out)
		}
	}
}

// writeFaulty writes ./faulty, which is ./redis with the fault of testdata/onread.c that some variables describe.
func writeFaulty(t *testing.T, dir, variables string) {
	t.Helper()
	writePreloaded(t, dir, "onread", variables)
}

// writePreloaded writes ./faulty, which is Redis with the library of a C file in testdata.
func writePreloaded(t *testing.T, dir, name, variables string) {
	t.Helper()
	library := filepath.Join(dir, name+".so")
	if out, err := exec.CommandContext(t.Context(), "cc", "-D_GNU_SOURCE", "-shared", "-fPIC", "-o", library, "testdata/"+name+".c", "-ldl").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	script := fmt.Sprintf("#!/bin/sh\nexport %s LD_PRELOAD=\"$LD_PRELOAD:%s\"\nexec %s \"$@\"\n", variables, library, shellquote.Join(oracletest.Binary(t).Argv...))
	setuptest.WriteProgram(t, filepath.Join(dir, "faulty"), script)
}

// The trigger is in the trace of the probe. A replay of that trace runs the whole probe, and no search.
func TestCrashInTheProbeOfTheClockDoesNotPass(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	dir, run := withRedis(t)
	setuptest.Write(t, filepath.Join(dir, "probe.trace"), string(setuptest.Read(t, "../../fuzz/swarm/drive/probe.trace")))
	const swarm = "fuzz swarm --replay probe.trace --execs 1 --target cmd:./faulty "
	writeFaulty(t, dir, "FAULT=assert TRIGGER=SRANDMEMBER ONLY_VIRTUAL=1")
	run(swarm+"--new --oracle cmd:./redis", 2, "UNCLEAR the target cannot take turns: a simple trace fails there: assertion pubsub.c")
	run(swarm+"--oracle none", 2, "UNCLEAR the target cannot take turns: a simple trace fails there: assertion pubsub.c")
	writeFaulty(t, dir, "FAULT=assert TRIGGER=SRANDMEMBER")
	run(swarm+"--oracle none", 1, "1 crash or hang of the target")
}

// The fault has the file and the text of the assertion that Redis fails on the first trace.
func TestAssertionWithAnotherStackIsANewBug(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	dir, run := withRedis(t)
	writeFaulty(t, dir, "FAULT=assert TRIGGER=LOLWUT")
	setuptest.Write(t, filepath.Join(dir, "old.trace"), string(setuptest.Read(t, "../../fixtures/traces/client-kill-in-a-transaction.trace")))
	setuptest.Write(t, filepath.Join(dir, "new.trace"), "swarm 1\nnodes master\nclock virtual seed 1\nmaster/c do LOLWUT\n")
	const night = "fuzz swarm --oracle none --target cmd:./faulty --clock virtual --execs 1 --bugs bugs --replay "
	run(night+"old.trace", 1, "1 new, 0 fixed, 0 open")
	run(night+"new.trace", 1, "1 new, 0 fixed, 1 open")
}

func TestBisectTakesWhatOnlyTwoBuildsShow(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	dir, run := withRedis(t)
	setuptest.WriteProgram(t, filepath.Join(dir, "changed"), "#!/bin/sh\nexec "+filepath.Join(dir, "redis")+` "$@" --hash-max-listpack-entries 0`)
	setuptest.Write(t, filepath.Join(dir, "a.trace"), "swarm 1\nnodes master\nclock virtual seed 1\nmaster/c do HSET h f v\nmaster/c do OBJECT ENCODING h\n")
	// bisect returns the start of a command that bisects the finding of a target.
	bisect := func(target string, code int) string {
		run("fuzz swarm --replay a.trace --execs 1 --new --oracle cmd:./redis --out "+target+".out --target cmd:./"+target, code, "")
		files, _ := filepath.Glob(filepath.Join(dir, target+".out/latest/findings/*/repro.trace"))
		if len(files) != 1 {
			t.Fatalf("want one finding, got %q", files)
		}
		setuptest.Write(t, filepath.Join(dir, target+".trace"), string(setuptest.Read(t, files[0])))
		return "replay --bisect " + target + ".trace "
	}
	changed := bisect("changed", 1)
	run(changed+"--oracle cmd:./redis --target cmd:./changed", 1, "the finding reproduces")
	run(changed+"--oracle cmd:./redis --target cmd:./redis", 0, "the finding does not reproduce")
	run(changed+"--oracle cmd:./redis --target cmd:./unloaded", 125, "only the reference can run in virtual time")
	run(changed+"--target cmd:./changed", 255, "name the good one with --oracle")
	run(bisect("unloaded", 2)+"--oracle cmd:./redis --target cmd:./unloaded", 1, "the finding reproduces: the target cannot take turns")
}

// The field's timer runs out during forty waits that have nothing to do with it.
func TestReductionKeepsTheTimeThatATimerNeeds(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	dir, run := withRedis(t)
	const head = "swarm 1\nnodes master\nstart appendonly yes\nclock virtual seed 7\n\n" +
		"master/c1 do HSET {b}h f v\nmaster/c1 do HPEXPIRE {b}h 1000 FIELDS 1 f\nmaster/c1 do HPERSIST {b}h FIELDS 1 f\n"
	setuptest.Write(t, filepath.Join(dir, "a.trace"), head+strings.Repeat("master/c2 await 50 never INCR {b}n\n", 40)+"check restart\n")
	run("reduce a.trace --target redis@8.6 --max-time 20m", 0, "from 44 steps to 5")
	if got := string(setuptest.Read(t, filepath.Join(dir, "a.reduced.trace"))); !strings.HasSuffix(got, head+"sleep 1500\ncheck restart\n") {
		t.Error(got)
	}
	run("replay a.reduced.trace --oracle none --target redis@8.6 --times 1", 1, "changes the set of keys")
}

func TestResultSaysWhyTimeIsReal(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	dir, run := withRedis(t)
	setuptest.Write(t, filepath.Join(dir, "a.trace"), "swarm 1\nnodes master\nclock virtual seed 1\nmaster/c do PING\n")
	const swarm = "fuzz swarm --replay a.trace --execs 1 "
	const unloaded = swarm + "--new --oracle cmd:./redis --target cmd:./unloaded "
	run(unloaded, 2, "UNCLEAR the target cannot take turns")
	setuptest.Write(t, filepath.Join(dir, "accepted.txt"), "")
	run(unloaded+"--baseline accepted.txt --update-baseline", 0, "1 new entry")
	run(unloaded+"--baseline accepted.txt", 0, "(exit code 0); only the reference can run in virtual time")
	run(swarm+"--new --oracle cmd:./redis --target cmd:slotnode", 0, "(exit code 0); only the reference can run in virtual time")
	run(swarm+"--oracle none --target cmd:./unloaded --clock virtual", 3, "--clock virtual: the target cannot take turns")
	run(swarm+"--oracle none --target cmd:./redis", 0, "no C compiler", "PATH="+dir, "XDG_CACHE_HOME="+dir)
	run(swarm+"--clock fast", 3, "want real or virtual")
}
