package repotest

import (
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/base/longtest"
	"github.com/slotdiff/slotdiff/internal/harness/bugs"
	"github.com/slotdiff/slotdiff/internal/harness/gate"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

// Each case of fixtures/unreplicated ends with one read on a master and on its replica, which Redis answers differently. The bundled node
// answers them alike, and fixtures/divergences.txt names the bug.
func TestNodeReplicatesWhatRedisDoesNot(t *testing.T) {
	t.Parallel()
	longtest.Slow(t)
	var list []*scenario.Case
	bugOf := map[string]string{}
	for _, b := range bugs.All() {
		if !below(b.Case, "fixtures/unreplicated") {
			continue
		}
		c, err := scenario.Parse(b.Case, []byte(read(t, b.Case)))
		if err != nil {
			t.Fatal(err)
		}
		c.Loose = true
		list, bugOf[c.Name()] = append(list, c), b.Name
	}
	rules, err := gate.New(gate.Options{})
	if err != nil {
		t.Fatal(err)
	}
	results := rules.On(oracletest.Bundled(t)).Run(t.Context(), list, gate.Run{Seed: 1}).Results
	if len(results) == 0 || len(results) != len(list) {
		t.Fatalf("%d of %d cases ran", len(results), len(list))
	}
	for _, r := range results {
		if r.Verdict != verdict.Known || len(r.Causes) != 1 || !strings.Contains(r.Causes[0].Known, bugOf[r.Case]) {
			t.Errorf("%s: %s, %+v; want one difference that is known as %s", r.Case, r.Verdict, r.Causes, bugOf[r.Case])
			continue
		}
		master, replica := r.Steps[len(r.Steps)-2].Target.Given(), r.Steps[len(r.Steps)-1].Target.Given()
		if !slices.Equal(master, replica) {
			t.Errorf("%s: the master answers %q, and the replica %q", r.Case, master, replica)
		}
	}
}
