package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kballard/go-shellquote"

	"github.com/slotdiff/slotdiff/app/doctor"
	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/tests/faulty"
)

const usualSeeds = "1-2"

var population = flag.String("population", usualSeeds, "the `FIRST-LAST` seeds of TestPopulation")

// buildMock returns a function that names a flawed server for a flag.
func buildMock(t *testing.T) func(faulty.Server) string {
	t.Helper()
	mock := setuptest.Build(t, t.TempDir(), "../../tests/mock")
	return func(s faulty.Server) string {
		text, _ := json.Marshal(s) // it has only strings and flags
		return "cmd:" + shellquote.Join(mock, "flawed", strings.Trim(string(text), "{}")) + " {conf}"
	}
}

// tool runs slotdiff in a workspace.
func (w *workspace) tool(t *testing.T, args ...string) (code int, out string) {
	t.Helper()
	return w.run(t, "sh", "slotdiff "+shellquote.Join(args...))
}

// plainWorkspace is an empty directory in which slotdiff is installed.
func plainWorkspace(t *testing.T, env ...string) *workspace {
	return &workspace{dir: t.TempDir(), env: append(os.Environ(), env...)}
}

// The laws of the gate hold for young servers with any mixture of flaws.
func TestPopulation(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	var first, last uint64
	if _, err := fmt.Sscanf(*population, "%d-%d", &first, &last); err != nil {
		t.Fatalf("-population: %v", err)
	}
	spec, hook := buildMock(t), buildHook(t)
	for seed := first; seed <= last; seed++ {
		server := faulty.Draw(seed)
		regressed := server
		regressed.Regressed = true
		y := young{server, seed, spec(server), spec(regressed)}
		t.Run(fmt.Sprint("campaign/", seed), func(t *testing.T) {
			longtest.Rotate(t)
			t.Parallel()
			own, args := server, []string{"fuzz", "--new", "--seed", fmt.Sprint(seed), "--fuzzers=swarm,commands,bus,cases", "--max-time=6m", "--execs=1", "--parallel=1"}
			if own.Managed = seed%4 == 2; own.Managed {
				own.OwnBus, args = true, append(args, "--topology-hook", hook)
			} else if *population == usualSeeds { // one campaign takes as long as all other laws
				longtest.Skip(t)
			}
			code, out := plainWorkspace(t).tool(t, append(args, "--oracle", spec(own), "--target", spec(own))...)
			if wantNoBlame(t, code, out); code == outcome.ExitNothing {
				t.Errorf("no fuzzer could test %+v", own)
			}
		})
		for name, law := range map[string]func(*testing.T){"run": y.isNotBlamed, "fuzz": y.isNotBlamedByFuzzers, "update": y.isRedUntilUpdated, "doctor": y.hasWhatDoctorSays} {
			t.Run(fmt.Sprint(name, "/", seed), func(t *testing.T) {
				longtest.Rotate(t)
				t.Parallel()
				t.Logf("%+v", server)
				law(t)
			})
		}
	}
}

// young is a server of the population, with the specs of its two builds.
type young struct {
	faulty.Server
	seed            uint64
	spec, regressed string
}

// cases returns two of some quick cases with different set-ups.
func (y young) cases() []string {
	lone := []string{"cluster/myid", "cluster/keyslot", "keys/mixed_slots_when_down"}
	withPeers := []string{"redirect/moved_after_claim", "redirect/moved_slot_numbers", "admin/bumpepoch_is_saved_and_told_at_once", "keys/table_one_key_set"}
	return []string{lone[y.seed%3], withPeers[y.seed%4]}
}

// errorLine begins a panic, or the error that has ended a command.
var errorLine = regexp.MustCompile(`(?m)^(slotdiff: |goroutine )`)

// wantNoBlame fails if the target is blamed, or the tool has not come to a result.
func wantNoBlame(t *testing.T, code int, out string) {
	t.Helper()
	if t.Logf("exit code %d", code); code == outcome.ExitDifferent || errorLine.MatchString(out) {
		t.Errorf("against itself:\n%s", out)
	} else if code != outcome.ExitOK {
		t.Log(out)
	}
}

func (y young) isNotBlamed(t *testing.T) {
	code, out := plainWorkspace(t).tool(t, append([]string{"run", "--new", "--oracle", y.spec, "--target", y.spec}, y.cases()...)...)
	wantNoBlame(t, code, out)
}

func (y young) isNotBlamedByFuzzers(t *testing.T) {
	fuzzer := [][]string{{"cases", "--batch=3", "--max-time=30s"}, {"commands", "--batch=200", "--max-time=30s"}}[y.seed%2]
	if y.seed%5 == 0 { // their episodes are long
		fuzzer = []string{[]string{"bus", "sweep", "swarm"}[y.seed/5%3], "--max-time=10s"}
	}
	w := plainWorkspace(t)
	code, out := w.tool(t, slices.Concat([]string{"fuzz"}, fuzzer, []string{
		"--new", "--oracle", y.spec, "--target", y.spec, "--seed", fmt.Sprint(y.seed), "--execs=1", "--parallel=1",
	})...)
	if setuptest.FilesWith(t, w.dir, `"unsuited": true`) != nil {
		t.Skip(out)
	}
	wantNoBlame(t, code, out)
	if code == outcome.ExitNothing {
		t.Skip("the campaign was incomplete, so it does not show that the law holds")
	}
}

// A regression is red even behind steps that meet the server's flaws, and so is its replay. An update then makes the gate green.
func (y young) isRedUntilUpdated(t *testing.T) {
	w, text := plainWorkspace(t), "node a\n----\nok\n"
	before := slices.DeleteFunc(y.Broken(), func(c string) bool { return strings.HasPrefix(c, "CLUSTER") }) // the case must need no feature
	for i, command := range before[:min(3, len(before))] {
		text += fmt.Sprintf("\na/c%d %s\n----\n", i, command)
	}
	w.write(t, "own.case", text+"\na ECHO works\n----\n\"works\"\n")
	builds := []string{"run", "own.case", "--new", "--oracle", y.spec, "--target", y.regressed}
	code, out := w.tool(t, builds...)
	if code != outcome.ExitDifferent || !strings.Contains(out, "+regressed") {
		t.Fatalf("a regression: exit code %d\n%s", code, out)
	}
	replay := regexp.MustCompile(`(?m)^  replay  (.*)`).FindStringSubmatch(out)[1]
	if code, out := w.run(t, "sh", replay); code != outcome.ExitDifferent || !strings.Contains(out, "+regressed") {
		t.Errorf("%s: exit code %d\n%s", replay, code, out)
	}
	gates := [][]string{builds}
	if !y.Unsteady { // only another build can excuse what fails now and then
		gates = append(gates, append([]string{"run", "--oracle", "recorded", "--target", y.spec}, y.cases()...))
	}
	args := append(gates[int(y.seed)%len(gates)], "--baseline", "baseline.txt")
	if code, update := w.tool(t, append(args, "--update-baseline")...); code != outcome.ExitOK {
		// Against a recording, no entry accepts a crash, and the server may be able to run neither case.
		if t.Logf("the update exits with %d", code); slices.Contains(args, "--new") || errorLine.MatchString(update) {
			t.Error(update)
		}
	} else if code, out := w.tool(t, args...); code != outcome.ExitOK {
		t.Errorf("exit code %d after the update\n%s\n%s", code, update, out)
	}
}

func (y young) hasWhatDoctorSays(t *testing.T) {
	has := func() string {
		rules, err := gate.New(gate.Options{})
		if err != nil {
			t.Fatal(err)
		}
		s, err := rules.Open(t.Context(), gate.Servers{Oracle: gate.Recorded, Target: y.spec})
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		var out strings.Builder
		progress := doctor.NewProgress(func(string) {})
		defer progress.Stop()
		if err := doctor.Write(t.Context(), &out, runner.Config{Target: s.Target, Probed: s.Probed}, nil, func(...string) string { return "" }, progress); err != nil {
			t.Fatal(err)
		}
		return regexp.MustCompile(`(?m)^It has: .*`).FindString(out.String()) + " It lacks: " + s.Probed.Lacks.String()
	}
	said := has()
	if again := has(); again != said {
		t.Errorf("first %q, then %q", said, again)
	}
	claims, _, _ := strings.Cut(said, "It lacks")
	for command, f := range map[string]feature.Set{
		"EVAL": feature.Scripts, "FUNCTION": feature.Functions, "ACL": feature.ACL, "HELLO": feature.RESP3, "DEBUG": feature.Debug,
		"CONFIG": feature.Config, "MULTI": feature.Transactions, "DUMP": feature.Dump, "PUBLISH": feature.PubSub, "PSYNC": feature.Replication,
		"SET": feature.Data, "CLUSTER ADDSLOTS": feature.Admin, "CLUSTER FAILOVER": feature.Failover, "CLUSTER COUNTKEYSINSLOT": feature.SlotKeys,
	} {
		broken, claimed := slices.Contains(y.Broken(), command) || f == feature.Transactions && y.SharedMulti, strings.Contains(claims, f.Title())
		standsAlone := (feature.Scripts | feature.ACL | feature.RESP3 | feature.Config).Has(f)
		if broken && claimed || !broken && !claimed && standsAlone {
			t.Errorf("%s is broken: %t, but: %s", command, broken, said)
		}
	}
}

// These shapes are too rare among the seeds that CI runs.
func TestYoungShapes(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	spec := buildMock(t)
	shared := faulty.Server{SharedMulti: true, Missing: []string{"EVAL", "ACL"}, Stubs: []string{"DEBUG", "FUNCTION"}}
	t.Run("one transaction for all connections", young{Server: shared, spec: spec(shared)}.hasWhatDoctorSays)
	noSlots := faulty.Server{Crashes: "CLUSTER ADDSLOTS"}
	t.Run("a crash when it gets slots", young{Server: noSlots, spec: spec(noSlots)}.hasWhatDoctorSays)
	for _, query := range []string{"CLUSTER INFO", "INFO"} { // the harness sends them itself
		fatal := faulty.Server{Crashes: query}
		t.Run("a crash on "+query, young{fatal, 0, spec(fatal), spec(faulty.Server{Crashes: query, Regressed: true})}.isRedUntilUpdated)
	}
	fuzzers := "commands,cases" // the first needs COMMAND
	if longtest.Enabled() {
		fuzzers = "swarm,commands,bus,cases"
	}
	for name, tc := range map[string]struct {
		reference faulty.Server
		leftOut   bool
	}{
		"a fuzzer that neither build allows":    {faulty.Server{Malformed: "COMMAND"}, true},
		"a fuzzer that only the target hinders": {},
	} {
		t.Run(name, func(t *testing.T) {
			code, out := plainWorkspace(t).tool(t, "fuzz", "--fuzzers", fuzzers, "--new", "--execs=1", "--fail-fast", "--max-reduce-time=1s",
				"--oracle", spec(tc.reference), "--target", spec(faulty.Server{Malformed: "COMMAND"}))
			if (code == outcome.ExitOK) != tc.leftOut || strings.Contains(out, "commands  left out") != tc.leftOut {
				t.Errorf("exit code %d\n%s", code, out)
			}
		})
	}
	t.Run("its own bus and no ROLE", func(t *testing.T) {
		server := spec(faulty.Server{OwnBus: true, Missing: []string{"ROLE"}})
		code, out := plainWorkspace(t).tool(t, "fuzz", "cases", "-v", "--new", "--oracle", server, "--target", server, "--execs=1", "--batch=3")
		if code != outcome.ExitOK || strings.Contains(out, "ROLE says") || !strings.Contains(out, string(outcome.ReferenceLacks)) {
			t.Errorf("exit code %d\n%s", code, out)
		}
	})
}

func TestDoctorSuggestsAHookWithoutGossip(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	server := buildMock(t)(faulty.Server{OwnBus: true, Missing: []string{"CLUSTER MEET"}})
	if code, out := plainWorkspace(t).tool(t, "doctor", "--target", server); code != outcome.ExitOK || !strings.Contains(out, "--topology-hook") {
		t.Errorf("exit code %d\n%s", code, out)
	}
}
