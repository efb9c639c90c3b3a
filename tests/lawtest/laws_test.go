//go:build slow

package lawtest

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/tests/casetest"
	"github.com/slotdiff/slotdiff/tests/faulty"
)

// patch gives another answer in cluster/keyslot than Redis is recorded to.
var patch = map[string]string{"CLUSTER KEYSLOT 123456789": "CLUSTER KEYSLOT patched"}

// shapes are the kinds of reference that users have.
var shapes = map[string]faulty.Server{
	"patched, varying": {Swaps: map[string]string{"CLUSTER KEYSLOT 123456789": "CLUSTER KEYSLOT patched", "CLUSTER KEYSLOT foo": "vary"}},
	"own bus":          {Label: development, OwnBus: true, Lacks: []string{"DEBUG"}},
	"fixed topology":   {Label: otherProduct, OwnBus: true, Fixed: true, Lacks: []string{"DEBUG"}},
	"no replication":   {Label: otherProduct, NoReplication: true, Lacks: []string{"ROLE"}},
	// ROLE always says slave, and CLUSTER NODES master.
	"broken invariant": {Label: valkey, Swaps: map[string]string{"ROLE": "COMMAND GETKEYS GET slave"}},
}

// A build against itself exits with 0, and nothing is new or fixed. That green is earned: a regression in the same shape is red.
func TestIdentity(t *testing.T) {
	t.Parallel()
	for name, b := range shapes {
		eachSeed(t, name, func(t *testing.T, random *rand.Rand) {
			// Only the last case tells the two names apart.
			p := open(t, b, b)
			faults := []string{"crash:AB", "vary:AB", "wrong:AB"}
			random.Shuffle(len(faults), func(i, j int) { faults[i], faults[j] = faults[j], faults[i] })
			if !longtest.Enabled() {
				faults = faults[:1]
			}
			cases := append(builtIn(t, "cluster/keyslot"), draw(t, random, faults...))
			if b.OwnBus {
				cases = append(cases, builtIn(t, "bus/claim_takes_slots")...)
			}
			if r := p.run(t, cases...); r.exit() != outcome.ExitOK || r.hasFixed() || r.blamed != nil {
				t.Errorf("against itself: %s", r)
			}
			r := p.run(t, draw(t, random, "wrong:B"))
			if r.exit() != outcome.ExitDifferent || !r.blames("wrong:B") {
				t.Errorf("with a regression: %s", r)
			}
		})
	}
}

// Another version string changes no outcome, and neither does an empty baseline.
func TestLabel(t *testing.T) {
	t.Parallel()
	eachSeed(t, "seed", func(t *testing.T, random *rand.Rand) {
		// The target has lost a patch of the reference, in a built-in case and in another. It has kept that of the last case.
		cases := append(builtIn(t, "cluster/keyslot"), draw(t, random, "wrong:A"), draw(t, random, "wrong:AB"))
		exits := []int{outcome.ExitDifferent, outcome.ExitDifferent, outcome.ExitOK}
		check := func(t *testing.T, p pair) (results []result) {
			for i, c := range cases {
				r := p.run(t, c)
				r.want(t, exits[i])
				results = append(results, r)
			}
			return results
		}
		want := check(t, open(t, faulty.Server{Label: development, Swaps: patch}, faulty.Server{Label: development}))
		for name, row := range map[string]struct {
			reference, target string
			baselines         []string
		}{
			"recorded release": {recordedRedis, recordedRedis, nil},
			"valkey":           {valkey, valkey, nil},
			"two products":     {otherProduct, recordedRedis, nil},
			"empty baseline":   {development, development, []string{writeFile(t, t.TempDir(), "empty.txt", []byte("# What we accept.\n"))}},
		} {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				p := open(t, faulty.Server{Label: row.reference, Swaps: patch}, faulty.Server{Label: row.target}, row.baselines...)
				for i, got := range check(t, p) {
					if !maps.Equal(got.Steps, want[i].Steps) || !maps.Equal(got.Ends, want[i].Ends) || !slices.Equal(got.blamed, want[i].blamed) {
						t.Errorf("got %s\nwant, as for a development build, %s", got, want[i])
					}
				}
			})
		}
	})
}

// What differs from A to B differs from B to A. Only a crash is fixed in one direction.
func TestSwap(t *testing.T) {
	t.Parallel()
	eachSeed(t, "answers", func(t *testing.T, random *rand.Rand) {
		a, b := faulty.Server{Name: "A"}, faulty.Server{Name: "B"}
		forth, back := open(t, a, b), open(t, b, a)
		faults := []string{"wrong:A", "reword:A"}
		if longtest.Enabled() { // to confirm a final state takes many starts
			faults = append(faults, "state:A")
		}
		for _, fault := range faults {
			c := draw(t, random, fault)
			x, y := forth.run(t, c), back.run(t, c)
			if x.exit() != outcome.ExitDifferent || y.exit() != outcome.ExitDifferent || x.hasFixed() || y.hasFixed() ||
				!slices.Equal(x.blamed, y.blamed) {
				t.Errorf("from A to B: %s\nfrom B to A: %s", x, y)
			}
		}
		c := draw(t, random, "crash:A")
		if r := forth.run(t, c); r.exit() != outcome.ExitOK || !r.Has(outcome.Fixed) {
			t.Errorf("only the reference crashes: %s", r)
		}
		back.run(t, c).want(t, outcome.ExitDifferent)
	})
	t.Run("what only one side has", func(t *testing.T) {
		t.Parallel()
		poor := faulty.Server{Lacks: []string{"LOLWUT", "CLUSTER KEYSLOT", "DEBUG"}, Refuses: "cluster-link-sendbuf-limit"}
		forth, back := open(t, faulty.Server{}, poor), open(t, poor, faulty.Server{})
		for name, text := range map[string]string{
			"command":    "node a\n----\nok\n\na LOLWUT VERSION x\n----\n-ERR value is not an integer or out of range\n",
			"subcommand": "node a\n----\nok\n\na CLUSTER KEYSLOT foo\n----\n:12182\n",
			"directive":  "node a cluster-link-sendbuf-limit=0\n----\nok\n\na PING\n----\n+PONG\n",
			"feature":    "node a\n----\nok\n\na DEBUG PAUSE-CRON 0\n----\n+OK\n",
		} {
			t.Run(name, func(t *testing.T) {
				if name == "subcommand" {
					longtest.Skip(t)
				}
				// The second case keeps a run from comparing nothing.
				cases := []*scenario.Case{casetest.Parse(t, "x.case", text), casetest.Parse(t, "y.case", "node a\n----\nok\n")}
				x, y := forth.run(t, cases...), back.run(t, cases...)
				if x.exit() != outcome.ExitDifferent || y.exit() != outcome.ExitDifferent || y.hasFixed() {
					t.Errorf("the target has lost it: %s\nthe target has gained it: %s", x, y)
				}
			})
		}
	})
}

// A step that crashes, varies, or is inherited or accepted hides no later fault that does not depend on it.
func TestIndependence(t *testing.T) {
	t.Parallel()
	// The long tests cross each earlier step with every later fault, and the others with those that are listed.
	for earlier, listed := range map[string][]string{
		"crash:A": {"wrong:B", "crash:B"}, "crash:B": {"wrong:B"}, "crash:AB": {"crash:B"},
		"vary:AB": {"wrong:B"}, "wrong:AB": {"state:B"}, "reword:B": {"wrong:B"},
	} {
		eachSeed(t, earlier, func(t *testing.T, random *rand.Rand) {
			var baselines []string
			if earlier == "reword:B" {
				baselines = []string{writeFile(t, t.TempDir(), "baseline.txt", []byte("format 3\nok | wording | our own sentences\n"))}
			}
			p := open(t, faulty.Server{}, faulty.Server{}, baselines...)
			if earlier != "crash:B" {
				p.run(t, draw(t, random, earlier)).want(t, outcome.ExitOK)
			}
			for _, later := range []string{"wrong:B", "crash:B", "state:B"} {
				t.Run(later, func(t *testing.T) {
					if !slices.Contains(listed, later) {
						longtest.Skip(t)
					}
					r := p.run(t, draw(t, random, earlier, later))
					found := r.blames(later + ":1")
					if later == "state:B" {
						found = r.Ends[outcome.Different]+r.Facts[outcome.Different] > 0
					}
					if r.exit() != outcome.ExitDifferent || !found {
						t.Errorf("the later fault is hidden: %s", r)
					}
				})
			}
		})
	}
}
