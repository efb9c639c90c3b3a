package command

import (
	"fmt"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/datacmd"
)

func selectStandalone(_ *Engine, c *client.Conn) {
	switch n, ok := c.Int32Arg(c.Argv[1]); {
	case !ok:
	case n == 0:
		c.OK()
	default:
		c.Err(datacmd.NoSuchDB)
	}
}

func moveStandalone(_ *Engine, c *client.Conn) {
	switch n, ok := c.Int32Arg(c.Argv[2]); {
	case !ok:
	case n == 0:
		c.Err("ERR source and destination objects are the same")
	default:
		c.Err(datacmd.NoSuchDB)
	}
}

func swapDB(e *Engine, c *client.Conn) {
	a, okA := table.ParseInt(c.Argv[1])
	b, okB := table.ParseInt(c.Argv[2])
	switch {
	case !okA || a != int64(int32(a)):
		c.Err("ERR invalid first DB index")
	case !okB || b != int64(int32(b)):
		c.Err("ERR invalid second DB index")
	case a != 0 || b != 0:
		c.Err(datacmd.NoSuchDB)
	default:
		e.propagation.AddChanges(1)
		c.OK()
	}
}

// errOtherDB stops a replay that uses another database. Continuing would mix its keys into database 0.
func errOtherDB(cmd *table.Command) error {
	return fmt.Errorf("'%s' names another database, and slotnode has only database 0", cmd.Name)
}

func selectDB(_ *Engine, c *client.Conn) {
	switch n, ok := c.Int32Arg(c.Argv[1]); {
	case !ok:
	case n != 0:
		c.Err("ERR SELECT is not allowed in cluster mode")
	default:
		c.OK()
	}
}

func move(_ *Engine, c *client.Conn) { c.Err("ERR MOVE is not allowed in cluster mode") }
