package cmdgen

import "testing"

// A puppet keeps claiming the slots that the node imports, and none that the stream may reassign.
func TestSourcesGoOnClaiming(t *testing.T) {
	some := false
	for seed := range uint64(50) {
		topo := testTopology(seed)
		p, q := topo.ClaimedBy("p"), topo.ClaimedBy("q")
		if p.Len() != len(topo.Importing) || !q.Empty() {
			t.Errorf("seed %d: p claims %s and q %s, imported are %v", seed, p, q, topo.Importing)
		}
		for _, s := range topo.Importing {
			some = true
			if !p.Has(s) || !topo.OfP.Has(s) {
				t.Errorf("seed %d: slot %d is imported, p claims %s of %s", seed, s, p, &topo.OfP)
			}
		}
	}
	if !some {
		t.Error("no topology imports anything")
	}
}
