package command

import (
	"slices"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/compat"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/node/store"
	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/bus"
)

func clusterInfo(e *Engine, c *client.Conn) {
	t := e.migration.TrimStats()
	c.Verbatim(e.Cluster.AppendInfoWith(nil, cluster.MigrationInfo{
		Tasks: e.migration.Active(), Trims: t.Running, TrimKeys: t.Keys, Trimmed: t.Trimmed,
		Started: t.Started, Completed: t.Completed, Cancelled: t.Cancelled,
	}))
}

// accessible mirrors cluster.c:clusterCanAccessKeysInSlot.
func (e *Engine) accessible(s uint16) bool {
	return e.Cluster.Owns(s) || e.Cluster.Importing(s)
}

func clusterCountKeysInSlot(e *Engine, c *client.Conn) {
	n, ok := c.IntArg(c.Argv[2])
	switch {
	case !ok:
	case n < 0 || n >= slot.Count:
		c.Err("ERR Invalid slot")
	case !e.accessible(uint16(n)):
		c.Int(0)
	default:
		c.Int(int64(e.DB.CountInSlot(uint16(n))))
	}
}

func clusterGetKeysInSlot(e *Engine, c *client.Conn) {
	s, ok := c.IntArg(c.Argv[2])
	if !ok {
		return
	}
	limit, ok := c.IntArg(c.Argv[3])
	if !ok {
		return
	}
	if s < 0 || s >= slot.Count || limit < 0 {
		c.Err("ERR Invalid slot or number of keys")
		return
	}
	if !e.accessible(uint16(s)) {
		c.Array(0)
		return
	}
	// Redis keeps the limit in an unsigned 32-bit integer.
	n := e.DB.CountInSlot(uint16(s))
	if limit <= int64(n) {
		n = int(limit)
	}
	list := e.DB.KeysInSlot
	if e.DB.CountInSlot(uint16(s)) > store.SmallSlot { // resharding calls this once per batch, so it must be cheap
		list = e.DB.SomeKeys
	}
	c.Texts(list(uint16(s), n))
	e.stats.Slots.ForgetIfUnused(int(s))
}

func clusterReplicas(e *Engine, c *client.Conn) {
	v := e.Cluster.View()
	i := slices.IndexFunc(v.Nodes, func(n cluster.NodeView) bool { return string(n.ID[:]) == string(c.Argv[2]) })
	switch {
	case i < 0:
		c.Err("ERR Unknown node " + cstr.String(c.Argv[2]))
	case v.Nodes[i].Replica():
		c.Err("ERR The specified node is not a master")
	default:
		c.Array(len(v.Nodes[i].Replicas))
		for _, r := range v.Nodes[i].Replicas {
			c.Bulk(e.Cluster.AppendNode(nil, v.Nodes[r].ID, false))
		}
	}
}

// available mirrors cluster.c:isReplicaAvailable.
func available(n *cluster.NodeView) bool {
	return !n.Flags.Any(bus.FlagFail) && n.ReplOffset != 0
}

func clusterSlots(e *Engine, c *client.Conn) {
	v := e.Cluster.View()
	c.Array(len(v.Ranges))
	for _, r := range v.Ranges {
		nodes := []*cluster.NodeView{&v.Nodes[r.Owner]}
		for _, i := range v.Nodes[r.Owner].Replicas {
			if n := &v.Nodes[i]; available(n) {
				nodes = append(nodes, n)
			}
		}
		c.Array(2 + len(nodes))
		c.Int(int64(r.Start))
		c.Int(int64(r.End))
		for _, n := range nodes {
			slotNode(c, &v, n)
		}
	}
}

// slotNode mirrors cluster.c:addNodeToNodeReply.
func slotNode(c *client.Conn, v *cluster.View, n *cluster.NodeView) {
	c.Array(4)
	switch v.Endpoint {
	case cluster.EndpointUnknown:
		c.Null()
	default:
		c.Text(n.Endpoint)
	}
	c.Int(int64(n.Port))
	c.Bulk(n.ID[:])
	withIP := v.Endpoint != cluster.EndpointIP
	withHost := v.Endpoint != cluster.EndpointHostname && n.Hostname != ""
	c.Map(cstr.BoolInt(withIP) + cstr.BoolInt(withHost))
	if withIP {
		c.TextField("ip", n.IP)
	}
	if withHost {
		c.TextField("hostname", n.Hostname)
	}
}

// clusterShards mirrors cluster.c:clusterCommandShards.
func clusterShards(e *Engine, c *client.Conn) {
	v := e.Cluster.View()
	c.Array(len(v.Shards))
	for _, sh := range v.Shards {
		c.Map(2)
		c.Text("slots")
		var bounds []int64
		if sh.Master >= 0 {
			for lo, hi := range sh.Slots.Ranges() {
				bounds = append(bounds, int64(lo), int64(hi))
			}
		}
		c.Array(len(bounds))
		for _, b := range bounds {
			c.Int(b)
		}
		c.Text("nodes")
		c.Array(len(sh.Nodes))
		for _, i := range sh.Nodes {
			shardNode(e, c, &v.Nodes[i])
		}
	}
}

// shardNode mirrors cluster.c:addNodeDetailsToShardReply.
func shardNode(e *Engine, c *client.Conn, n *cluster.NodeView) {
	c.Map(6 + cstr.BoolInt(n.Port != 0) + cstr.BoolInt(n.TLSPort != 0) + cstr.BoolInt(n.Hostname != ""))
	c.Text("id")
	c.Bulk(n.ID[:])
	if n.Port != 0 {
		c.IntField("port", int64(n.Port))
	}
	if n.TLSPort != 0 {
		c.IntField("tls-port", int64(n.TLSPort))
	}
	c.TextField("ip", n.IP)
	c.TextField("endpoint", n.Endpoint)
	if n.Hostname != "" {
		c.TextField("hostname", n.Hostname)
	}
	role, health := "master", "online"
	if n.Replica() {
		role = "replica"
		if n.ReplOffset == 0 {
			health = "loading"
		}
	}
	if n.Flags.Any(bus.FlagFail) {
		health = "fail"
	}
	c.TextField("role", role)
	if n.Flags.Has(bus.FlagMyself) && !n.Replica() {
		n.ReplOffset = e.downstream.Backlog.Offset // the current offset, not the last reported one
	}
	c.IntField("replication-offset", n.ReplOffset)
	c.TextField("health", health)
}

// clusterLinks mirrors cluster_legacy.c:addReplyClusterLinksDescription.
func clusterLinks(e *Engine, c *client.Conn) {
	v := e.Cluster.View()
	c.Deferred(func() int { return replyLinks(c, &v) })
}

func replyLinks(c *client.Conn, v *cluster.View) (n int) {
	for i := range v.Nodes {
		node := &v.Nodes[i]
		for _, l := range []struct {
			dir  string
			link *cluster.LinkView
		}{{"to", node.Out}, {"from", node.In}} {
			if l.link == nil {
				continue
			}
			n++
			c.Map(6)
			c.TextField("direction", l.dir)
			c.Text("node")
			c.Bulk(node.ID[:])
			c.IntField("create-time", l.link.Created)
			events := ""
			if l.link.Up {
				events = "r"
			}
			if l.link.Queued > 0 || !l.link.Up {
				events += "w"
			}
			c.TextField("events", events)
			c.IntField("send-buffer-allocated", l.link.Queued+compat.LinkQueue)
			c.IntField("send-buffer-used", l.link.Queued+compat.LinkQueue)
		}
	}
	return n
}
