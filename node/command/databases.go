package command

import (
	"fmt"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/datacmd"
	"github.com/slotdiff/slotdiff/wire/resp"
)

func swapDB(e *Engine, c *client.Conn) {
	a, okA := resp.ParseInt(c.Argv[1])
	b, okB := resp.ParseInt(c.Argv[2])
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

// onlyDB returns a handler that refuses a database other than 0 at index i with an error text, and otherwise calls reply.
func onlyDB(i int, refusal string, reply func(c *client.Conn)) handler {
	return func(_ *Engine, c *client.Conn) {
		switch n, ok := c.Int32Arg(c.Argv[i]); {
		case !ok:
		case n != 0:
			c.Err(refusal)
		default:
			reply(c)
		}
	}
}

func move(_ *Engine, c *client.Conn) { c.Err("ERR MOVE is not allowed in cluster mode") }
