//go:build slow

package lawtest

import (
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/tests/faulty"
)

// A server without Redis's bus gets traffic during its migration and beside a dead peer, and its keys are counted afterwards.
func TestFlawsOfAnotherShape(t *testing.T) {
	t.Parallel()
	const moves = "topology/slot_moves_under_writes"
	for name, row := range map[string]struct{ from, to, in, want string }{
		"no flaw":       {"LOLWUT", "PING", moves, ""},
		"applied twice": {"INCR bar", "INCRBY bar 2", moves, "applied more than once"},
		"other count":   {"DBSIZE", "STRLEN hello", moves, `says ":5", not ":1"`},
		"no publishing": {"PUBLISH unheard", "PUBLISH", "publish/beside_a_dead_peer", "wrong number of arguments"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := faulty.Server{Label: otherProduct, Swaps: map[string]string{row.from: row.to}}
			b.Rewrites = map[string]string{"127.0.0.2": "127.0.0.1"} // the address of its proxy
			r := openWith(t, gate.Options{Without: feature.Bus | feature.NodesConf}, gate.Recorded, spec(t, b, "B")).run(t, builtIn(t, row.in)...)
			if (r.ExitCode(outcome.Policy{}) == outcome.ExitOK) != (row.want == "") || !strings.Contains(r.text, row.want) {
				t.Errorf("want %q, got %s", row.want, r)
			}
		})
	}
}

func TestBuildsWithTheirOwnBusCompareFinalStates(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	p := open(t, faulty.Server{OwnBus: true}, faulty.Server{OwnBus: true, Swaps: map[string]string{"CLUSTER ADDSLOTS 77": "CLUSTER ADDSLOTS 78"}})
	for slot, want := range map[string]int{"76": outcome.ExitOK, "77": outcome.ExitDifferent} {
		c, err := scenario.Parse("slot.case", []byte("node a\n----\nok\n\na CLUSTER ADDSLOTS "+slot+"\n----\n+OK\n"))
		if err != nil {
			t.Fatal(err)
		}
		if r := p.run(t, c); r.exit() != want || r.Ends.Of(outcome.KindNotCompared) > 0 {
			t.Errorf("slot %s: %s", slot, r)
		}
	}
}
