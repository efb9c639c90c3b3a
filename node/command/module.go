package command

import (
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
)

// cmdReplicate is SLOTDIFF.REPLICATE arg ..., which propagates a command with any keys without running it, as a Redis module can. It is for
// tests and needs loadmodule ./slotdiff.so; real Redis gets it from harness/runner/testmodule.
var cmdReplicate = func() *table.Command {
	c := &table.Command{Flags: table.Write}
	c.Name, c.Arity = "slotdiff.replicate", -2
	return c
}()

func replicateAsIs(e *Engine, c *client.Conn) {
	if table.Lookup(c.Argv[1:]) != nil {
		e.propagation.Replace(string(c.Argv[1]), c.Argv[2:]...)
	}
	c.OK()
}
