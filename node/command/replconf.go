package command

import (
	"strconv"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/wire/resp"
)

func init() { register(map[string]handler{"replconf": replconf}) }

// maxHostLen bounds the address of a replica, in bytes (NET_HOST_STR_LEN).
const maxHostLen = 256

// replconf mirrors replication.c:replconfCommand; ACK and GETACK have no answer.
func replconf(e *Engine, c *Client) {
	if len(c.argv)%2 == 0 {
		c.err("ERR syntax error")
		return
	}
	if c.replica == nil {
		c.replica = &replica{}
	}
	for i := 1; i < len(c.argv); i += 2 {
		switch table.Option(c.argv[i]) {
		case "ack":
			if offset, ok := table.ParseInt(c.argv[i+1]); ok {
				logged := int64(0)
				if i+3 < len(c.argv) && table.IsOption(c.argv[i+2], "fack") {
					logged, _ = table.ParseInt(c.argv[i+3])
				}
				e.acknowledged(c, offset, logged)
			}
			return
		case "getack":
			return
		default:
			if !e.describeReplica(c, c.argv[i], c.argv[i+1]) {
				return
			}
		}
	}
	c.ok()
}

// describeReplica takes one option, and answers only what is wrong with it.
func (e *Engine) describeReplica(c *Client, name, value []byte) (ok bool) {
	r := c.replica
	switch table.Option(name) {
	case "listening-port":
		port, ok := table.ParseInt(value)
		if !ok {
			c.err("ERR value is not an integer or out of range")
			return false
		}
		r.port = int(port)
	case "ip-address":
		if len(value) >= maxHostLen {
			c.err("ERR REPLCONF ip-address provided by replica instance is too long: " + strconv.Itoa(len(value)) + " bytes")
			return false
		}
		r.ip = string(value)
	case "capa":
		r.want.EOF = r.want.EOF || table.IsOption(value, "eof")
		r.psync2 = r.psync2 || table.IsOption(value, "psync2")
		if table.IsOption(value, "rdb-channel-repl") {
			r.splits = e.Config.Bool("repl-rdb-channel") && e.Config.Bool("repl-diskless-sync")
		}
	case "rdb-only":
		return c.switchArg(value, &r.once)
	case "rdb-channel":
		var isChannel bool // what it carries is said by main-ch-client-id
		return c.switchArg(value, &isChannel)
	case "rdb-no-compress":
		return c.switchArg(value, &r.want.Plain)
	case "rdb-filter-only":
		return filterSnapshot(c, value)
	case "main-ch-client-id":
		id, ok := c.intArg(value)
		if !ok {
			return false
		}
		main := e.clientByID(id)
		if main == nil || main.replica == nil || main.replica.state != waitsForChannel {
			c.err("ERR Unrecognized RDB client id: " + strconv.FormatInt(id, 10))
			return false
		}
		r.main, r.want.Plain = main, r.want.Plain || main.replica.want.Plain
	default:
		c.err("ERR Unrecognized REPLCONF option: " + cString(name))
		return false
	}
	return true
}

// switchArg reads 0 or 1.
func (c *Client) switchArg(value []byte, to *bool) bool {
	n, ok := c.intArg(value)
	if ok && n != 0 && n != 1 {
		c.err("ERR value is out of range, value must between 0 and 1")
		return false
	}
	*to = n == 1
	return ok
}

// filterSnapshot reads the only parts that a snapshot shall have; there is one to choose from.
func filterSnapshot(c *Client, value []byte) bool {
	parts, ok := resp.SplitArgs(value)
	if !ok {
		c.err("ERR Missing rdb-filter-only values")
		return false
	}
	c.replica.want.NoKeys, c.replica.want.NoFunctions = true, true
	for _, p := range parts {
		if !table.IsOption(p, "functions") {
			c.err("ERR Unsupported rdb-filter-only option: " + cString(p))
			return false
		}
		c.replica.want.NoFunctions = false
	}
	return true
}
