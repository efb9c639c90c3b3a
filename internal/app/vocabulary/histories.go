package vocabulary

import (
	"context"

	"github.com/slotdiff/slotdiff/fuzz/calls"
	"github.com/slotdiff/slotdiff/fuzz/cases"
	"github.com/slotdiff/slotdiff/internal/harness/feature"
	"github.com/slotdiff/slotdiff/oracle"
)

// AddToHistories lets an engine draw histories from the commands and encoding limits that both servers list, unless one does not say.
func AddToHistories(ctx context.Context, e *cases.Engine, servers [2]oracle.Driver, lacks feature.Set) {
	var both [2]tables
	for i, d := range servers {
		if !d.Capabilities().Has(oracle.CapFresh) {
			return
		}
		if both[i] = ask(ctx, d, withCatalog); both[i].commands.err != nil {
			return
		}
	}
	e.Support = calls.ForHistories(both[0].catalog, both[1].catalog, lacks, func(directive string) bool {
		return both[0].directives.names[directive] && both[1].directives.names[directive]
	})
}
