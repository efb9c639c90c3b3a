package main

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kballard/go-shellquote"

	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/tests/faulty"
)

// buildHook returns the topology hook of a flawed server that is managed.
func buildHook(t *testing.T) string {
	t.Helper()
	return shellquote.Join(setuptest.Build(t, t.TempDir(), "../../tools/standin"), "hook")
}

// wantRun runs slotdiff. Its output must match each pattern, and none of those that begin with "!".
func (w *workspace) wantRun(t *testing.T, want int, args []string, patterns ...string) {
	t.Helper()
	code, out := w.tool(t, args...)
	wrong := slices.DeleteFunc(patterns, func(p string) bool {
		p, absent := strings.CutPrefix(p, "!")
		return regexp.MustCompile("(?m)"+p).MatchString(out) != absent
	})
	if code != want || len(wrong) > 0 {
		t.Errorf("%q: exit code %d, want %d; wrong: %q\n%s", args, code, want, wrong, out)
	}
}

func twoBuilds(command, reference, target string, more ...string) []string {
	return slices.Concat(strings.Fields(command), []string{"--new", "--oracle", reference, "--target", target}, more)
}

func TestServerWithAHook(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	spec, hook, w := buildMock(t), buildHook(t), plainWorkspace(t)
	managed := faulty.Server{Managed: true, OwnBus: true}
	against := func(command string, change func(*faulty.Server)) []string {
		target := managed
		change(&target)
		return twoBuilds(command, spec(managed), spec(target), "--topology-hook", hook)
	}
	same := func(*faulty.Server) {}
	t.Run("final states", func(t *testing.T) {
		const run = "run keys/same_slot_owned"
		w.wantRun(t, 0, against(run+" --format json", same), `^    "final_states": \{\s+"equal": 1\s+\}`, `!inherited`)
		w.wantRun(t, 1, against(run, func(s *faulty.Server) { s.Fields = []string{"blocked_clients"} }), `blocked-clients`)
	})
	t.Run("reduce", func(t *testing.T) {
		w.write(t, "long.case", "node a\n----\nok\n\na PING\n----\n+PONG\n\na ECHO x\n----\n\"x\"\n")
		w.wantRun(t, 0, against("reduce long.case", func(s *faulty.Server) { s.Regressed = true }), `divergence ECHO`, `^replay: .*--topology-hook`)
	})
	t.Run("fuzz cluster", func(t *testing.T) {
		w.wantRun(t, 0, against("fuzz cluster -v --replicas 0 --faults none --execs 1", same), ` 1 episodes`, `!the reference itself failed`)
	})
	t.Run("a hook that declines", func(t *testing.T) {
		declining := `d=$(cat); case $d in *'"restarted"'* | *'"migrate"'*) echo not that; exit 77;; esac; echo "$d" | ` + hook
		w.wantRun(t, 0, twoBuilds("fuzz swarm -v --execs 1 --parallel 1", spec(managed), spec(managed), "--topology-hook", declining),
			`^left out: the check after a migration: .*not that`, `^left out: restarts of killed nodes: .*not that`, `!^left out: (promotions|replicas)`)
	})
	t.Run("events", func(t *testing.T) {
		w.write(t, "all.trace", "swarm 1\nnodes master replica other spare\nmaster/c do SET {b}k v\nreplica promote\nmaster kill\nmaster restart\n"+
			"migrate\nsync\ncheck migration\n")
		replay := []string{"fuzz", "swarm", "--replay", "all.trace", "--execs=1", "--oracle=none", "--topology-hook", "tee -a asked | " + hook, "--target"}
		w.wantRun(t, 0, append(replay, spec(managed)))
		asked := setuptest.Read(t, filepath.Join(w.dir, "asked"))
		for _, want := range []string{`"name":"replica"[^}]*"role":"master"`, `"restarted":true`, `"migrate":`, `\[3300,3300\]`} {
			if !regexp.MustCompile(want).Match(asked) {
				t.Errorf("the hook never got %s:\n%s", want, asked)
			}
		}
		w.write(t, "all.trace", "swarm 1\nnodes master other\nmaster/c do SET {b}k v\ncheck migration\n")
		losing := `sed 's/,"migrate":{[^}]*}//' | ` + hook + " && echo migrated"
		w.wantRun(t, 1, append(replay, spec(managed), "--topology-hook", losing), `migration changes the set of keys`)
	})
}

func TestWhoLeavesACheckOut(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	spec, w := buildMock(t), plainWorkspace(t)
	sound, refusing := spec(faulty.Server{}), spec(faulty.Server{Missing: []string{"DEBUG RELOAD"}})
	const replay, leftOut = "fuzz swarm --execs 1 --replay one.trace", `^left out: the check after a reload`
	w.write(t, "one.trace", "swarm 1\nnodes master\nmaster/c do SET {b}k v\ncheck reload\n")
	w.wantRun(t, 0, append(strings.Fields(replay), "-v", "--oracle=none", "--target", refusing), leftOut, `unavailable 1`)
	w.wantRun(t, 1, twoBuilds(replay, sound, refusing), "!"+leftOut, `RDB file fails`)
	// This is what the rule misses.
	w.wantRun(t, 0, twoBuilds(replay, refusing, spec(faulty.Server{Crashes: "DEBUG RELOAD"})), leftOut)

	forgetful := failing(t, sound, "rm -f dump.rdb", "")
	const search, noRestart = "fuzz swarm -v --execs 1 --parallel 1 --without replication,meet", `^left out: the check after a restart:`
	w.wantRun(t, 0, twoBuilds(search, forgetful, forgetful), noRestart)
	if _, out := w.tool(t, append(strings.Fields(search), "--oracle=none", "--target", forgetful)...); strings.Contains(out, noRestart[1:]) {
		t.Errorf("wrong data has left a check out without a reference:\n%s", out)
	}
}

func TestRefusalIsNoListing(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	w := plainWorkspace(t)
	w.write(t, "own.case", "node a\n----\nok\n\na ECHO trigger\n----\n\"trigger\"\n")
	// Only the probe's node has the command.
	spec := buildMock(t)
	probed := "grep -qs 5107d1ff nodes.conf && exec slotnode \"$1\""
	target := failing(t, spec(faulty.Server{Missing: []string{"CLUSTER NODES"}}), probed, "")
	w.wantRun(t, 1, []string{"run", "own.case", "--oracle=recorded", "--target", target}, `CLUSTER NODES is refused`, `!is not an id|fields, want`)
}

func TestGatePassesAfterItsUpdate(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	mock := setuptest.Build(t, t.TempDir(), "../../tests/mock")
	const text = "node a\n----\nok\n\na ECHO trigger\n----\n-MOVED 866 a.example:1\n\na ECHO b\n----\n\"b\"\n"
	for target, says := range map[string]string{
		buildMock(t)(faulty.Server{WrongRole: true, Malformed: "ECHO"}): `!varies`,
		"cmd:" + mock + " reply -MOVED 866 a.example:PID":               `the target's answer varies in 1 case`,
	} {
		w := plainWorkspace(t)
		w.write(t, "own.case", text)
		gate := []string{"run", "own.case", "--oracle=recorded", "--target", target, "--baseline=b.txt"}
		w.wantRun(t, 0, append(gate, "--update-baseline"), says)
		w.wantRun(t, 0, gate)
	}

	// No entry fits an answer that is another difference in every run, so the update does not pass, and offers to skip the case.
	w := plainWorkspace(t)
	w.write(t, "own.case", text)
	gate := []string{"run", "own.case", "cluster/myid", "--oracle=recorded", "--target", "cmd:" + mock + " reply +PID", "--baseline=b.txt"}
	w.wantRun(t, 2, append(gate, "--update-baseline"), `uncomment its line`)
	w.write(t, "b.txt", strings.Replace(string(setuptest.Read(t, filepath.Join(w.dir, "b.txt"))), "# skip", "skip", 1))
	w.wantRun(t, 0, gate)
}

func TestReferenceThatFailsAProbeEndsNoCampaign(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	server := buildMock(t)(faulty.Server{Crashes: "CONFIG", OwnBus: true})
	plainWorkspace(t).wantRun(t, 0, twoBuilds("fuzz --fuzzers swarm,commands --execs 1 --parallel 1", server, server), `^  commands +left out: oracle: CONFIG`)
}

// The checks of fuzz commands do without a query that ends the server, or each trial of its probe would need new servers.
func TestCommandsOnAServerThatCrashesOnAQuery(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	server := buildMock(t)(faulty.Server{Crashes: "DBSIZE"})
	plainWorkspace(t).wantRun(t, 0, twoBuilds("fuzz commands -v --batch 200 --execs 1 --max-time 2m", server, server), ` 1 episodes`, `^inherited`)
}
