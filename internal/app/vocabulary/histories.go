package vocabulary

import (
	"context"

	"github.com/slotdiff/slotdiff/internal/fuzz/cmdgen"
	"github.com/slotdiff/slotdiff/internal/harness/feature"
	"github.com/slotdiff/slotdiff/oracle"
)

// ForHistories returns the commands and encoding limits that both servers list, or nil if one does not say.
func ForHistories(ctx context.Context, servers [2]oracle.Driver, lacks feature.Set) *cmdgen.Support {
	var both [2]tables
	for i, d := range servers {
		if !d.Capabilities().Has(oracle.CapFresh) {
			return nil
		}
		if both[i] = ask(ctx, d, withCatalog); both[i].commands.err != nil {
			return nil
		}
	}
	sup := cmdgen.PairSupport([2]*cmdgen.Catalog{both[0].catalog, both[1].catalog}, lacks)
	for _, d := range cmdgen.Directives {
		if both[0].directives.names[d.Name] && both[1].directives.names[d.Name] && d.Name != "appendonly" { // it forks, as a migration does
			sup.Directives = append(sup.Directives, d)
		}
	}
	return sup
}
