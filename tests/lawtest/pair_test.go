//go:build slow

package lawtest

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kballard/go-shellquote"

	"github.com/slotdiff/slotdiff/harness/catalog"
	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/harness/observe/topology"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/tests/casetest"
	"github.com/slotdiff/slotdiff/tests/faulty"
)

// The labels of builds.
const (
	recordedRedis = "redis_version:8.6.3"
	valkey        = "redis_version:7.2.4\r\nserver_name:valkey\r\nvalkey_version:9.1.2"
	development   = "redis_version:255.255.255"
	otherProduct  = "server_name:sapling\r\nredis_version:0.3.0"
)

// The test executable is also the topology hook.
func TestMain(m *testing.M) {
	if len(os.Args) == 2 && os.Args[1] == "hook" {
		var doc topology.Document
		if err := json.NewDecoder(os.Stdin).Decode(&doc); err != nil {
			panic(err)
		}
		if err := (topology.Commands{Login: []string{faulty.Operator, "any"}}).Build(context.Background(), doc.Topology()); err != nil {
			panic(err)
		}
		return
	}
	setuptest.MostlyWaiting(m)
}

func writeFile(t *testing.T, dir, name string, text []byte) string {
	t.Helper()
	path := filepath.Join(dir, name)
	if err := os.WriteFile(path, text, 0o644); err != nil {
		t.Fatal(err)
	}
	return path
}

// spec names a build for a flag. Unless it has a name, it gets the given one.
func spec(t *testing.T, b faulty.Server, name string) string {
	t.Helper()
	b.Name, b.Label, b.Dir = cmp.Or(b.Name, name), cmp.Or(b.Label, recordedRedis), t.TempDir()
	return b.Spec(setuptest.Build(t, b.Dir, "../mock"))
}

// pair is an open gate.
type pair struct{ *gate.Suite }

// open opens the gate between two builds, which are named A and B by default.
func open(t *testing.T, reference, target faulty.Server, baselines ...string) pair {
	t.Helper()
	o := gate.Options{New: true, Baselines: baselines}
	if reference.Fixed {
		self, err := os.Executable()
		if err != nil {
			t.Fatal(err)
		}
		o.TopologyHook = shellquote.Join(self, "hook")
	}
	return openWith(t, o, spec(t, reference, "A"), spec(t, target, "B"))
}

func openWith(t *testing.T, o gate.Options, reference, target string) pair {
	t.Helper()
	o.Retries, o.Slowdown = gate.DefaultRetries, 1
	g, err := gate.New(o)
	if err != nil {
		t.Fatal(err)
	}
	s, err := g.Open(t.Context(), gate.Servers{Oracle: reference, Target: target})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	return pair{s}
}

// result is what became of a run.
type result struct {
	outcome.Counts
	// blamed are the steps at which the target is blamed.
	blamed []string
	text   string
}

func (p pair) run(t *testing.T, cases ...*scenario.Case) result {
	t.Helper()
	out := p.Run(t.Context(), cases, gate.Run{Seed: 1})
	if out.NotRun != nil {
		t.Fatalf("not run: %s", out.NotRun)
	}
	return resultOf(out)
}

func resultOf(out gate.Outcome) (r result) {
	for _, res := range out.Results {
		r.Merge(res.Counts())
		for i := range res.Steps {
			if st := &res.Steps[i]; res.OutcomeOf(st) == outcome.Different {
				r.blamed = append(r.blamed, st.Text)
			}
		}
		r.text += fmt.Sprintf("\n%s: %s: %s %s", res.Case, res.Verdict, res.Cause, res.Flaky())
		for _, v := range res.Causes {
			r.text += fmt.Sprintf("\n  line %d: %s (%s) %s", v.Line, v.Key, v.Outcome, v.Rates)
		}
	}
	return r
}

func (r result) exit() int { return r.ExitCode(outcome.Policy{ReferenceKind: refkind.OtherBuild}) }

func (r result) String() string {
	return fmt.Sprintf("exit %d; steps %s; final states %s%s", r.exit(), r.Steps, r.Ends, r.text)
}

func (r result) hasFixed() bool { return r.Has(outcome.Fixed) || r.Has(outcome.FixedAnswer) }

func (r result) blames(step string) bool {
	return slices.ContainsFunc(r.blamed, func(s string) bool { return strings.Contains(s, step) })
}

func (r result) want(t *testing.T, code int) {
	t.Helper()
	if r.exit() != code {
		t.Errorf("want exit %d, got %s", code, r)
	}
}

// eachSeed runs a property in parallel subtests: with one seed, or with more in the long tests.
func eachSeed(t *testing.T, name string, property func(*testing.T, *rand.Rand)) {
	seeds := uint64(1)
	if longtest.Enabled() {
		seeds = 5
	}
	for seed := range seeds {
		t.Run(fmt.Sprint(name, " ", seed), func(t *testing.T) {
			longtest.RotateWith(t, "laws_test.go")
			t.Parallel()
			stream := uint64(0)
			for _, c := range name {
				stream = 31*stream + uint64(c)
			}
			property(t, rand.New(rand.NewPCG(seed, stream)))
		})
	}
}

// draw returns a case with the given faults in order, such as "crash:AB", among random harmless steps. Its expected blocks are the answers
// of a build without faults, and it says that Redis gave them.
func draw(t *testing.T, random *rand.Rand, faults ...string) *scenario.Case {
	t.Helper()
	text := "recorded: redis 8.6.3\n\nnode a\n----\nok\n"
	harmless := func() {
		steps := []string{"PING\n----\n+PONG", "CLUSTER KEYSLOT foo\n----\n:12182", "DBSIZE\n----\n:0", "ECHO x\n----\n\"x\""}
		for range random.IntN(3) {
			text += "\na " + steps[random.IntN(len(steps))] + "\n"
		}
	}
	for i, fault := range faults {
		harmless()
		answer := fmt.Sprintf(`"%s:%d"`, fault, i)
		if strings.HasPrefix(fault, "reword") {
			answer = "-ERR wrong number of arguments for 'echo' command"
		}
		text += fmt.Sprintf("\na ECHO %s:%d\n----\n%s\n", fault, i, answer)
	}
	harmless()
	return casetest.Parse(t, strings.ReplaceAll(strings.Join(faults, "_"), ":", "-")+".case", text)
}

func builtIn(t *testing.T, names ...string) []*scenario.Case {
	t.Helper()
	list, _, err := catalog.Select(names, scenario.MixesListed)
	if err != nil {
		t.Fatal(err)
	}
	return list
}
