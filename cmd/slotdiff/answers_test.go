//go:build linux && slow

package main

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
)

// withOtherDefaults is withRedis with the further server ./changed.
func withOtherDefaults(t *testing.T, args string) (dir string, run func(line string, code int, want string, env ...string)) {
	t.Helper()
	dir, run = withRedis(t)
	setuptest.WriteProgram(t, filepath.Join(dir, "changed"), string(setuptest.Read(t, filepath.Join(dir, "redis")))+" "+args)
	return dir, run
}

const changedBuilds = " --new --oracle cmd:./redis --target cmd:./changed"

// Every INFO shows the change, and the case does not.
func TestGateComparesTheAnswersOfTheSwarm(t *testing.T) {
	t.Parallel()
	dir, run := withOtherDefaults(t, "--maxclients 321")
	const gate = "run bus/ping_count_without_entries --swarm-episodes 2 --clock virtual --out out" + changedBuilds
	run(gate, 1, "INFO maxclients: 321  (target)")
	saved, _ := filepath.Glob(filepath.Join(dir, "out", "latest", "cases", "swarm", "divergence*", "strict", "repro.trace"))
	if len(saved) != 1 || strings.Count(string(setuptest.Read(t, saved[0])), " do ") != 1 {
		t.Fatalf("want one entry with one step, got %q", saved)
	}
	run("replay "+saved[0]+changedBuilds, 1, "INFO maxclients: 321, not ")
	run("replay "+saved[0]+" --oracle none --target cmd:./changed", 3, "the other build is missing")
	run(gate+" --baseline known.txt --update-baseline", 0, "1 new entry")
	run(gate+" --baseline known.txt --seed 5", 0, "accepted")
}

func TestRepliesAreComparedHoweverTheyAreSent(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	dir, run := withOtherDefaults(t, "--hash-max-listpack-entries 0 --notify-keyspace-events K$")
	const encoding = `OBJECT ENCODING: "hashtable", not "listpack"`
	for steps, want := range map[string]string{
		"c do MULTI; c do PING; c do OBJECT ENCODING {b}h; c do EXEC":     encoding,
		"c call PING; c call OBJECT ENCODING {b}h; c eval 0":              encoding,
		"c queue SUBSCRIBE a b; c queue RESET; c do OBJECT ENCODING {b}h": encoding,
		"c do PSUBSCRIBE *; d do SET {b}k v":                              `a message to master/c: *4 "pmessage"`,
	} {
		head := "swarm 1\nnodes master\nclock virtual seed 1\nmaster/c do HSET {b}h f v\nmaster/"
		setuptest.Write(t, filepath.Join(dir, "a.trace"), head+strings.ReplaceAll(steps, "; ", "\nmaster/")+"\n")
		run("fuzz swarm --replay a.trace --execs 1"+changedBuilds, 1, want)
	}
}

// WAIT returns early, so the write behind it runs early, and another client sees that.
func TestEarlyWakeUpIsFiledUnderItsCommand(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	const effects = "\nmaster/c1 do SET {b}k x\nmaster/c2 do INCR {b}k\n"
	for name, c := range map[string]struct{ acked, steps string }{
		"another reply":  {"1", "master/c1 do WAIT 1 0" + effects},
		"the same reply": {"0", "master/c1 do WAIT 1 500" + effects + "sleep 1000\n"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir, run := withRedis(t)
			writePreloaded(t, dir, "early", "ACKED="+c.acked)
			setuptest.Write(t, filepath.Join(dir, "a.trace"), "swarm 1\nnodes master\nclock virtual seed 1\n"+c.steps)
			run("fuzz swarm --replay a.trace --execs 1 --new --oracle cmd:./redis --target cmd:./faulty --out out", 1, "WAIT")
			found, _ := filepath.Glob(filepath.Join(dir, "out", "latest", "findings", "*"))
			if len(found) != 1 || !strings.Contains(filepath.Base(found[0]), "wait") {
				t.Errorf("want one finding, about WAIT; got %q", found)
			}
		})
	}
}

// The search gets no time unless forty seconds are left.
func TestRestOfAGateHasOnlyEpisodes(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	dir, run := withOtherDefaults(t, "")
	const gate = "run bus/ping_count_without_entries --swarm-episodes 2 --clock virtual" + changedBuilds
	run(gate+" --max-time 39s --out parts/first", 3, "only 0 of its 2 episodes")
	run("merge parts --out merged", 3, "")
	run(gate+" --rest-of parts/first/latest --out parts/rest", 0, "ran 2 episodes")
	run(gate+" --rest-of parts/rest/latest", 3, "got to all its cases")
	run("merge parts --out merged", 0, "")
	sum, err := evidence.ReadSummary(filepath.Join(dir, "merged", "latest"))
	if err != nil || len(sum.Cases) < 2 || sum.LeftOut != nil {
		t.Errorf("%+v, %v", sum, err)
	}
}
