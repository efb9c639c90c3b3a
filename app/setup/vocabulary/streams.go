package vocabulary

import (
	"context"

	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/oracle"
)

// Learner is implemented by the engine of fuzz commands, which can add a server's commands to those that it generates.
type Learner interface {
	Learn(reference *cmdgen.Catalog)
}

// AddToStreams gives an engine the commands that the reference lists, if it lists any. The target is not asked, because the target's answers must
// never reduce what is compared.
func AddToStreams(ctx context.Context, e Learner, reference oracle.Driver) {
	if t := ask(ctx, reference, withCatalog); t.commands.err == nil {
		e.Learn(t.catalog)
	}
}
