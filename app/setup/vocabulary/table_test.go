package vocabulary

import (
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/fixtures/commands"
	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
)

// The table is like that of Kvrocks, which calls every command readonly or write.
func TestSparseTableIsCompleted(t *testing.T) {
	table := []commands.Info{{Name: "get", FirstKey: 1}, {Name: "blpop", FirstKey: 1}, {Name: "own", FirstKey: 1}, {Name: "monitor"}, {Name: "clusterx"}}
	catalog := cmdgen.NewCatalog(withAdmins(table), nil).ForSwarm()
	for name, c := range catalog.ByName {
		operates := name == "monitor" || name == "clusterx"
		if slices.Contains(c.Flags, "admin") != operates || c.Keyed == operates || c.Blocks != (name == "blpop") {
			t.Errorf("%s: flags %v, keyed %t, blocks %t", name, c.Flags, c.Keyed, c.Blocks)
		}
	}
	table[3].Flags = []string{"admin"}
	if flags := withAdmins(table)[4].Flags; flags != nil {
		t.Errorf("a table with marks of its own has gained %v", flags)
	}
}
