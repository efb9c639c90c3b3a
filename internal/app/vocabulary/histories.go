package vocabulary

import (
	"context"

	"github.com/slotdiff/slotdiff/fuzz/calls"
	"github.com/slotdiff/slotdiff/internal/harness/feature"
	"github.com/slotdiff/slotdiff/oracle"
)

// ForHistories returns the commands and encoding limits that both servers list, or nil if one does not say.
func ForHistories(ctx context.Context, servers [2]oracle.Driver, lacks feature.Set) *calls.Support {
	var both [2]tables
	for i, d := range servers {
		if !d.Capabilities().Has(oracle.CapFresh) {
			return nil
		}
		if both[i] = ask(ctx, d, withCatalog); both[i].commands.err != nil {
			return nil
		}
	}
	sup := calls.PairSupport([2]*calls.Catalog{both[0].catalog, both[1].catalog}, lacks)
	for _, d := range calls.Directives {
		if both[0].directives.names[d.Name] && both[1].directives.names[d.Name] && d.Name != "appendonly" { // it forks, as a migration does
			sup.Directives = append(sup.Directives, d)
		}
	}
	return sup
}
