package replication

import (
	"strconv"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// maxHostLen bounds the address of a replica, in bytes (NET_HOST_STR_LEN).
const maxHostLen = 256

// replconf mirrors replication.c:replconfCommand. ACK and GETACK get no reply.
func replconf(d *Downstream, c *client.Conn) {
	if len(c.Argv)%2 == 0 {
		c.SyntaxError()
		return
	}
	if c.Repl == nil {
		c.Repl = &client.Replica{}
	}
	for i := 1; i < len(c.Argv); i += 2 {
		switch table.Option(c.Argv[i]) {
		case "ack":
			if offset, ok := resp.ParseInt(c.Argv[i+1]); ok {
				logged := int64(0)
				if i+3 < len(c.Argv) && table.IsOption(c.Argv[i+2], "fack") {
					logged, _ = resp.ParseInt(c.Argv[i+3])
				}
				d.acknowledged(c, offset, logged)
			}
			return
		case "getack":
			return
		default:
			if !d.describeReplica(c, c.Argv[i], c.Argv[i+1]) {
				return
			}
		}
	}
	c.OK()
}

// describeReplica applies one REPLCONF option. It replies only on an error.
func (d *Downstream) describeReplica(c *client.Conn, name, value []byte) (ok bool) {
	r := c.Repl
	switch table.Option(name) {
	case "listening-port":
		port, ok := c.IntArg(value)
		if !ok {
			return false
		}
		r.Port = int(port)
	case "ip-address":
		if len(value) >= maxHostLen {
			c.Err("ERR REPLCONF ip-address provided by replica instance is too long: " + strconv.Itoa(len(value)) + " bytes")
			return false
		}
		r.IP = string(value)
	case "capa":
		r.Want.EOF = r.Want.EOF || table.IsOption(value, "eof")
		r.PSync2 = r.PSync2 || table.IsOption(value, "psync2")
		if table.IsOption(value, "rdb-channel-repl") {
			r.RDBChannel = d.Settings.ReplRDBChannel && d.Settings.ReplDisklessSync
		}
	case "rdb-only":
		return switchArg(c, value, &r.RDBOnly)
	case "rdb-channel":
		var isChannel bool // unused: main-ch-client-id identifies the RDB channel
		return switchArg(c, value, &isChannel)
	case "rdb-no-compress":
		return switchArg(c, value, &r.Want.Plain)
	case "rdb-filter-only":
		return filterSnapshot(c, value)
	case "main-ch-client-id":
		id, ok := c.IntArg(value)
		if !ok {
			return false
		}
		main := d.Clients.ByID(id)
		if main == nil || main.Repl == nil || main.Repl.State != client.WaitRDBChannel {
			c.Err("ERR Unrecognized RDB client id: " + strconv.FormatInt(id, 10))
			return false
		}
		r.Main, r.Want.Plain = main, r.Want.Plain || main.Repl.Want.Plain
	default:
		c.Err("ERR Unrecognized REPLCONF option: " + cstr.String(name))
		return false
	}
	return true
}

// switchArg reads 0 or 1.
func switchArg(c *client.Conn, value []byte, to *bool) bool {
	n, ok := c.IntArg(value)
	if ok && n != 0 && n != 1 {
		c.Err("ERR value is out of range, value must between 0 and 1")
		return false
	}
	*to = n == 1
	return ok
}

// filterSnapshot parses rdb-filter-only, for which "functions" is the only value.
func filterSnapshot(c *client.Conn, value []byte) bool {
	parts, ok := resp.SplitArgs(value)
	if !ok {
		c.Err("ERR Missing rdb-filter-only values")
		return false
	}
	c.Repl.Want.NoKeys, c.Repl.Want.NoFunctions = true, true
	for _, p := range parts {
		if !table.IsOption(p, "functions") {
			c.Err("ERR Unsupported rdb-filter-only option: " + cstr.String(p))
			return false
		}
		c.Repl.Want.NoFunctions = false
	}
	return true
}
