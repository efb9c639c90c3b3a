package command

import (
	"strconv"

	"github.com/slotdiff/slotdiff/node/repl"
)

func init() {
	register(map[string]handler{
		"time":        timeCmd,
		"role":        role,
		"replicaof":   func(_ *Engine, c *Client) { c.err("ERR REPLICAOF not allowed in cluster mode.") },
		"slaveof":     func(_ *Engine, c *Client) { c.err("ERR REPLICAOF not allowed in cluster mode.") },
		"module|list": func(_ *Engine, c *Client) { c.array(0) },
	})
}

func timeCmd(e *Engine, c *Client) {
	c.array(2)
	c.text(strconv.FormatInt(e.nowUS/1e6, 10))
	c.text(strconv.FormatInt(e.nowUS%1e6, 10))
}

// role mirrors replication.c:roleCommand.
func role(e *Engine, c *Client) {
	if m := e.following(); m != nil {
		c.array(5)
		c.text("slave")
		c.text(m.host)
		c.int(int64(m.port))
		c.text(max(e.follower.State(), repl.Connect).String())
		if e.MasterLinkUp() {
			c.int(e.history.Offset)
		} else {
			c.int(-1)
		}
		return
	}
	c.array(3)
	c.text("master")
	c.int(e.history.Offset)
	var online []*Client
	for _, r := range e.replicas {
		if r.replica.state == onlineReplica {
			online = append(online, r)
		}
	}
	c.array(len(online))
	for _, r := range online {
		ip, port := r.replicaAddr()
		c.array(3)
		c.text(ip)
		c.text(strconv.Itoa(port))
		c.text(strconv.FormatInt(r.replica.acked, 10))
	}
}
