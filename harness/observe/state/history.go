package state

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// Origin is what a node showed when it started. The zero value knows nothing.
type Origin struct {
	shard string
	info  map[string]string
}

// ReadOrigin asks a node that has just started. What it does not answer stays unknown. pongs reports whether the peer with an id answers
// PING without a step.
func ReadOrigin(c Conn, pongs func(id string) bool) (o Origin) {
	replies, err := c.Pipeline(queries[shardIDQuery], queries[nodesQuery], queries[clusterInfoQuery], queries[replicationQuery])
	if err != nil {
		return o
	}
	o.info = ParseInfo(replies[2:]...)
	// A replica may take the shard id of its master from the first PONG. While that is on its way, timing decides which id it shows.
	if master := unheardMaster(client.NodeLines(client.Listing(replies[1]))); master == "" || !pongs(master) {
		o.shard = shardID(replies[0])
	}
	return o
}

// unheardMaster returns the id of a replica's master if no PONG has come from it, and otherwise "".
func unheardMaster(nodes []client.NodeLine) string {
	for _, n := range nodes {
		if n.Has("myself") && slices.ContainsFunc(nodes, func(m client.NodeLine) bool { return m.ID == n.Master && m.PongTime == "0" }) {
			return n.Master
		}
	}
	return ""
}

// counted returns by how much a counter has grown. It may not have started at zero, because servers are reused.
func (v *reading) counted(name string) string {
	now, _ := strconv.Atoi(v.Info[name])  // a counter is not listed while it is zero
	if v.Origin.info["role"] == "slave" { // it is not reused, and may have begun an election before it was first asked
		return strconv.Itoa(now)
	}
	first, _ := strconv.Atoi(v.Origin.info[name])
	return strconv.Itoa(now - first)
}

// history adds the values that differ between any two runs, as what has happened to them: an id or an offset is changed or unchanged, and
// equal to that of the node's master or not. all holds the readings of every node of the side.
func (v *reading) history(all []*reading) {
	var master *reading
	for _, other := range all {
		if other.myself.ID != "" && other.myself.ID == v.myself.Master {
			master = other
		}
	}
	// A node that starts as a replica, or restarts while one is running, may synchronize before it is first asked.
	early := v.side.Several && (v.Origin.info["role"] == "slave" || v.side.Restarted)
	relate := func(kind, first string, value func(*reading) string) {
		switch now := value(v); {
		case now == "":
		case master != nil && now == value(master):
			v.add(kind, "", "as its master's")
		case first == "" || early:
			v.add(kind, "", notAsked)
		case now == first:
			v.add(kind, "", "unchanged")
		default:
			v.add(kind, "", "changed")
		}
	}
	relate("shard-id", v.Origin.shard, func(v *reading) string { return shardID(v.replies[shardIDQuery]) })
	relate("replication-id", v.Origin.info["master_replid"], func(v *reading) string { return v.Info["master_replid"] })
	relate("previous-replication-id", v.Origin.info["master_replid2"], func(v *reading) string { return v.Info["master_replid2"] })
	if v.myself.Master == "" {
		relate("master-offset", v.Origin.info["master_repl_offset"], (*reading).offset)
	} else {
		relate("replica-offset", v.Origin.info["master_repl_offset"], (*reading).offset)
	}
	migrates := v.side.Several && cmp.Or(v.Info["cluster_slot_migration_active_tasks"], "0") != "0"
	follows := master != nil || v.side.Several && v.myself.ID == "" // a replica that is loading refuses CLUSTER NODES
	if migrates || follows && v.Info["master_link_status"] == "down" {
		v.add(transfer, "", "in progress")
	}
}

func shardID(reply resp.Value) string {
	if reply.IsError() {
		return ""
	}
	return text(reply)
}

// offset returns the offset that the node announces, by which elections rank it.
func (v *reading) offset() string {
	for _, shard := range v.shards {
		nodes, _ := shard.Lookup("nodes")
		for _, n := range nodes.Elems {
			if field(n, "id") == v.myself.ID {
				return field(n, "replication-offset")
			}
		}
	}
	return cmp.Or(v.Info["slave_repl_offset"], v.Info["master_repl_offset"])
}
