package vocabulary

import (
	"context"

	"github.com/slotdiff/slotdiff/fuzz/cases"
	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/oracle"
)

// AddToHistories lets an engine generate its histories from the commands and the encoding limits (such as hash-max-listpack-entries) that both servers
// list. It does nothing unless slotdiff starts both servers itself, and both list their commands.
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
	e.Support = cmdgen.ForHistories(both[0].catalog, both[1].catalog, lacks, func(directive string) bool {
		return both[0].directives.names[directive] && both[1].directives.names[directive]
	})
}
