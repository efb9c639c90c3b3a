package command

import (
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
)

// cmdReplicate is SLOTDIFF.REPLICATE word ...: it puts a command into the replication stream without running it, whatever its keys, as
// modules of Redis can. It is there only with loadmodule ./slotdiff.so, for tests; real Redis has it from harness/testmodule.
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
