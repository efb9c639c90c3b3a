package command

import (
	"fmt"

	"github.com/slotdiff/slotdiff/node/command/table"
)

// The node has one database. In standalone mode it answers as Redis does with "databases 1".
const noSuchDB = "ERR DB index is out of range"

func selectStandalone(_ *Engine, c *Client) {
	switch n, ok := c.int32Arg(c.argv[1]); {
	case !ok:
	case n == 0:
		c.ok()
	default:
		c.err(noSuchDB)
	}
}

func moveStandalone(_ *Engine, c *Client) {
	switch n, ok := c.int32Arg(c.argv[2]); {
	case !ok:
	case n == 0:
		c.err("ERR source and destination objects are the same")
	default:
		c.err(noSuchDB)
	}
}

func swapDB(e *Engine, c *Client) {
	a, okA := table.ParseInt(c.argv[1])
	b, okB := table.ParseInt(c.argv[2])
	switch {
	case !okA || a != int64(int32(a)):
		c.err("ERR invalid first DB index")
	case !okB || b != int64(int32(b)):
		c.err("ERR invalid second DB index")
	case a != 0 || b != 0:
		c.err(noSuchDB)
	default:
		e.dirtied(1)
		c.ok()
	}
}

// errOtherDB stops a replay that uses another database. Going on would mix its keys into database 0.
func errOtherDB(cmd *table.Command) error {
	return fmt.Errorf("'%s' names another database, and slotnode has only database 0", cmd.Name)
}
