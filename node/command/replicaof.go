package command

import (
	"math"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command/table"
)

// replicaOf mirrors replication.c:replicaofCommand.
func replicaOf(e *Engine, c *Client) {
	host := cString(c.argv[1])
	port, isNumber := table.ParseInt(c.argv[2])
	switch {
	case e.handover != nil:
		c.err("ERR REPLICAOF not allowed while failing over.")
	case table.IsOption(c.argv[1], "no") && table.IsOption(c.argv[2], "one"):
		if e.master != nil {
			e.setMaster(nil)
			e.logf(cluster.LevelNotice, "MASTER MODE enabled (user request from 'id=%d addr=%s')", c.ID, c.Peer)
		}
		c.ok()
	case c.Replica():
		c.err("ERR Command is not valid when client is a replica.")
	case !isNumber || port < 0 || port > math.MaxUint16:
		c.err("ERR Invalid master port")
	case e.master != nil && strings.EqualFold(e.master.host, host) && e.master.port == int(port):
		c.status("OK Already connected to specified master")
	default:
		e.setMaster(&masterLink{host, int(port)})
		e.logf(cluster.LevelNotice, "REPLICAOF %s:%d enabled (user request from 'id=%d addr=%s')", host, port, c.ID, c.Peer)
		c.ok()
	}
}

// setMaster changes the master of a standalone node; nil promotes the node.
func (e *Engine) setMaster(m *masterLink) {
	e.commit() // earlier writes of a transaction belong to the old role
	downSince := e.follower.DownSince
	if e.MasterLinkUp() {
		downSince = e.steady
	}
	if m == nil {
		e.unfollow()
		e.Config.Force("replicaof", "")
	} else {
		e.follow(m.host, m.port)
		e.Config.Force("replicaof", m.host+" "+strconv.Itoa(m.port))
	}
	e.follower.DownSince = downSince
}

// FollowConfigured applies the replicaof directive. The driver calls it before it loads the data.
func (e *Engine) FollowConfigured() {
	if host, port, ok := strings.Cut(e.Config.Text("replicaof"), " "); ok {
		n, _ := strconv.Atoi(port) // checked when the directive was read
		e.follow(host, n)
	}
}
