package commands

import (
	"bytes"
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/tests/fuzztest"
	"github.com/slotdiff/slotdiff/tests/ratetest"
)

// episodes runs some seeds, which must not fail, and returns their candidates.
func episodes(t *testing.T, e *Engine, seeds ...uint64) (all []triage.Candidate) {
	t.Helper()
	for _, seed := range seeds {
		stats, found, err := e.Episode(t.Context(), seed)
		if err != nil || stats.Commands == 0 {
			t.Fatalf("seed %d: %d commands: %v", seed, stats.Commands, err)
		}
		all = append(all, found...)
	}
	return all
}

func newEngine(t testing.TB, opts Options) *Engine { return setuptest.CloseAtEnd(t, New(opts)) }

// unprobedEngine is for two servers that have every command. The probe takes longer than a short episode.
func unprobedEngine(t *testing.T, opts Options) *Engine {
	e := newEngine(t, opts)
	e.target = e.bed.support
	return e
}

// inMemoryEngine compares two builds of ratetest's fake server, with one short window in each episode.
func inMemoryEngine(t *testing.T, s ratetest.Sides) *Engine {
	e := unprobedEngine(t, Options{Oracle: s.Reference, Target: s.Target, ReferenceKind: refkind.OtherBuild, Commands: 1, Window: 1})
	e.bed.layout, e.bed.alike, e.bed.server = cmdgen.LayoutSingle, true, feature.Server{Lacks: feature.Admin, StartsFull: true}
	return e
}

// firstWindowInMemory returns the window that an [inMemoryEngine] sends for a seed.
func firstWindowInMemory(t *testing.T, seed uint64) *cmdgen.Window {
	w := &cmdgen.Window{}
	inMemoryEngine(t, ratetest.Sides{}).newEpisode(seed).gen.Next(w)
	return w
}

// Redis is compared with itself, so any candidate is a bug of the fuzzer. The seeds draw every directive between them.
func TestOracleAgreesWithItself(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	d := oracletest.Redis(t)
	e := newEngine(t, Options{Oracle: d, Target: d, Commands: 2000, ShrinkBudget: -1})
	drawn := map[string]bool{}
	for seed := uint64(1); len(drawn) < len(cmdgen.Directives) && seed < 100; seed++ {
		if !slices.ContainsFunc(cmdgen.DrawConfig(seed, cmdgen.Directives), func(d [2]string) bool { return !drawn[d[0]] }) {
			continue
		}
		for _, c := range episodes(t, e, seed) {
			t.Errorf("seed %d: %s", seed, c.Note)
		}
		for _, d := range cmdgen.Directives {
			want, changed := e.bed.topo.Setting(d.Name)
			got, err := e.bed.sides[targetSide].admin.Do("CONFIG", "GET", d.Name)
			if changed {
				drawn[d.Name] = true
			} else {
				want = e.target.Directives[slices.IndexFunc(cmdgen.Directives, func(o cmdgen.Directive) bool { return o.Name == d.Name })].Defaults[targetSide]
			}
			if err != nil || string(got.Elems[1].Str) != want && !(changed && d.Name == cmdgen.NotifyDirective) { // Redis reorders the classes
				t.Errorf("seed %d: %s is %v, want %q: %v", seed, d.Name, got, want, err)
			}
		}
	}
	if len(drawn) != len(cmdgen.Directives) {
		t.Errorf("only %v were drawn", drawn)
	}
}

// Redis still has every bug that is checked for, and the bundled node has none.
func TestQuirkChecks(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	e := newEngine(t, Options{Oracle: oracletest.Redis(t), Target: oracletest.Bundled(t)})
	var ep *episode
	for seed := uint64(0); ep == nil || ep.topo.Replica || ep.topo.State() != "ok"; seed++ {
		ep = e.newEpisode(seed)
	}
	e.bed.bind(t.Context())
	if err := e.bed.build(t.Context(), ep.topo); err != nil {
		t.Fatal(err)
	}
	tokens, err := e.quirkCheck(t.Context(), ep)
	if err != nil {
		t.Fatal(err)
	}
	if len(tokens) != len(quirkChecks) {
		t.Errorf("the oracle has %q of %d faults", tokens, len(quirkChecks))
	}
	for _, c := range e.queued {
		t.Error(c.Note)
	}
}

// forgetful is a node whose nodes.conf has a wrong epoch.
type forgetful struct{ oracle.Node }

func (n forgetful) ReadFile(name string) ([]byte, error) {
	b, err := n.Node.ReadFile(name)
	return bytes.Replace(b, []byte("currentEpoch "), []byte("currentEpoch 9"), 1), err
}

// No reply shows this fault. The snapshot does, and so does the shrunk case.
func TestFactIsFoundAndReplays(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	redis := oracletest.Redis(t)
	target := fuzztest.Wrapping(redis, func(n oracle.Node) oracle.Node { return forgetful{n} })
	found := episodes(t, unprobedEngine(t, Options{Oracle: redis, Target: target, Commands: 1, Window: 4}), 1)
	if len(found) != 1 || !found[0].Small {
		t.Fatalf("%+v", found)
	}
	c, err := verb.Validate(found[0].Case)
	if err != nil {
		t.Fatal(err)
	}
	res := runner.Run(t.Context(), c, runner.Config{Oracle: redis, Target: target, Mode: verdict.Strict, Explore: true, SkipEnd: true})
	if key, _ := triage.Judge(nil, c, res); key != "divergence snapshot: saved" {
		t.Errorf("%s replays as %q: %s", found[0].Note, key, res.Cause)
	}
}

func TestBothSidesAreNewAfterAFailure(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	d := oracletest.Redis(t)
	e := unprobedEngine(t, Options{Oracle: d, Target: d, Commands: 50, ShrinkBudget: -1})
	episodes(t, e, 1)
	before := [2]oracle.Node{e.bed.sides[oracleSide].node, e.bed.sides[targetSide].node}
	e.stopFailed()
	if found := episodes(t, e, 1); found != nil {
		t.Errorf("%s", found[0].Note)
	}
	for i, s := range e.bed.sides {
		if s.node == before[i] {
			t.Errorf("the %s has kept its server", s.name)
		}
	}
}
