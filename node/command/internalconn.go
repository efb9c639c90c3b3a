package command

import (
	"crypto/subtle"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/node/command/acl"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// internalUser is the name by which a node of the same cluster authenticates, with the cluster's
// secret for a password. No user can be called so, since names have no spaces.
const internalUser = "internal connection"

// superuser is who an internal connection runs as: nobody in the ACL, and nothing is denied.
// Redis has no user at all in its place.
var superuser = func() *acl.User {
	u := acl.Default()
	u.Name = "(superuser)"
	return u
}()

// authInternal mirrors acl.c:internalAuth.
func authInternal(e *Engine, c *Client) {
	if e.standalone {
		c.err("ERR Cannot authenticate as an internal connection on non-cluster instances")
		return
	}
	secret := e.Cluster.Secret()
	if subtle.ConstantTimeCompare(c.argv[2], secret[:]) != 1 {
		c.err("WRONGPASS invalid internal password")
		return
	}
	c.flags |= internal
	c.authenticated, c.user = true, superuser
	c.ok()
}

// syncSlotsConf checks the settings that a node names for its connection. An option that is not
// known is told, and the answer that all is well follows nevertheless.
func syncSlotsConf(e *Engine, c *Client) {
	for i := 3; i < len(c.argv); i += 2 {
		if i+1 == len(c.argv) {
			c.err("ERR " + c.cmd.WrongArity())
			return
		}
		value := c.argv[i+1]
		switch table.Option(c.argv[i]) {
		case "node-id":
			if len(value) != bus.IDLen {
				c.err("ERR Invalid node id length " + strconv.Itoa(len(value)))
				return
			}
			id, known := e.nodeOf(value)
			if !known {
				c.err("ERR Node " + cString(value) + " not found in cluster")
				return
			}
			c.node = id
		case "slot-info":
			if !validSlotInfo(string(value)) {
				c.err("ERR Invalid slot info: " + cString(value))
				return
			}
		case "asm-task":
			if !e.Cluster.Replica() {
				c.err("ERR CLUSTER SYNCSLOTS CONF ASM-TASK only allowed on replica")
				return
			}
			if !e.moves.MasterTask(string(value)) {
				c.err("ERR Failed to handle master task: " + cString(value))
			}
		case "capa":
		default:
			c.err("ERR Unknown option " + cString(c.argv[i]))
		}
	}
	c.ok()
}

// validSlotInfo reports whether s is slot:keys:expires, three numbers.
func validSlotInfo(s string) bool {
	parts := strings.Split(s, ":")
	if len(parts) != 3 {
		return false
	}
	for i, p := range parts {
		n, ok := table.ParseInt([]byte(p))
		if !ok || n < 0 || i == 0 && n >= slot.Count {
			return false
		}
	}
	return true
}
