package cmdgen

import (
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/cases"
	"github.com/slotdiff/slotdiff/tests/casetest"
)

// The commands of the suite are seeds: each snippet comes up, with keys of the topology.
func TestSuiteIsSeed(t *testing.T) {
	all := casetest.Load(t, cases.FS)
	list := Snippets(all)
	names := map[string]bool{}
	for _, s := range list {
		for _, sd := range s {
			names[sd.c.Name] = true
		}
	}
	if len(list) < 300 || len(names) < 100 {
		t.Fatalf("%d snippets with %d commands of %d cases", len(list), len(names), len(all))
	}
	t.Logf("%d snippets with %d commands of %d cases", len(list), len(names), len(all))
	g := NewGenerator(3, testTopology(3), testNodes, nil, 512)
	g.Snippets = list
	w := &Window{}
	for w.Len() < 5000 {
		g.fromSnippet(w)
	}
	owned, keys := 0, g.topo.KeyNames()
	for i := range w.Len() {
		if argv := w.Argv(i); len(argv) > 1 && slices.Contains(keys, string(argv[1])) {
			owned++
		}
	}
	if owned < 1000 {
		t.Errorf("%d of 5000 commands have a key of the topology", owned)
	}
}
