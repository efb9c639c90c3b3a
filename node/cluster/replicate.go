package cluster

import "github.com/slotdiff/slotdiff/slot"

// becomeReplicaOf mirrors clusterSetMaster. It does nothing where Redis would end in an assertion:
// for this node itself, and while it owns slots.
func (n *Node) becomeReplicaOf(p *peer) {
	if p == n.myself || n.myself.numSlots != 0 {
		n.unsafe(UnsafeOwnMaster, "not following %s with %d slots of my own", p.id, n.myself.numSlots)
		return
	}
	// A former master keeps its offset, as in Redis 8.6, if the age of its data keeps it out of elections: it has never seen a master.
	mayStand := n.myself.isReplica() || (n.set.ReplicaValidityFactor == 0 && n.report.ReplOffset != 0)
	changesShard := mayStand && n.myself.shardID != p.shardID
	if n.myself.isMaster() {
		n.setFlags(n.myself, flagReplica, flagMaster|flagMigrateTo)
		n.closeSlots()
	} else if n.myself.master != nil {
		n.removeReplica(n.myself.master, n.myself)
	}
	n.setMaster(n.myself, p)
	n.orphans.stale = true
	n.updateShard(n.myself, p.shardID)
	n.addReplica(p, n.myself)
	if changesShard {
		n.leaveShard()
	}
	n.follow(p)
	// removeAllNotOwnedShardChannelSubscriptions
	all := slot.Full()
	others := all.Minus(p.owned())
	n.dropChannels()
	n.changed, n.anyChanged, n.lastChanged = others, true, slot.Count-1
	n.resetManualFailover()
}

// leaveDemotedMaster follows the master of this node's master, once that is known to be one. Redis 8.6 does so only when slots change hands, which has
// already happened if the old master was the first to report a failover (replica-of-a-replica).
func (n *Node) leaveDemotedMaster() {
	if n.myself.master == nil || n.myself.numSlots != 0 {
		return
	}
	if top := n.myself.master.master; top != nil && top.isMaster() && top != n.myself {
		n.followGrandmaster(top)
	}
}

func (n *Node) followGrandmaster(top *peer) {
	n.logf(LevelNotice, "I'm a sub-replica! Reconfiguring myself as a replica of grandmaster %s", top.name())
	n.becomeReplicaOf(top)
	n.later(todoSave | todoUpdateState | todoSync | todoBroadcastPong)
}

// leaveShard gives up the offset and the age of the data, which belong to the former shard. Redis keeps both, so that the node can win an
// election without any key of its new shard (offset-of-another-shard).
func (n *Node) leaveShard() {
	n.report.ReplOffset, n.report.MasterSeen = 0, 0 // packets may leave before the next Report
	n.ready.Data = append(n.ready.Data, LeaveShard{})
}

// follow makes the data plane replicate p (replicationSetMaster).
func (n *Node) follow(p *peer) {
	n.follows, n.masterHasMoved = true, false
	n.ready.Data = append(n.ready.Data, Follow{Host: p.ip, Port: p.clientPort(n.set.TLSReplication)})
}

// unfollow makes the data plane stop replicating (replicationUnsetMaster).
func (n *Node) unfollow() {
	if n.follows {
		n.follows = false
		n.ready.Data = append(n.ready.Data, Unfollow{})
	}
}

// mendSplitRole stops replication on a node that a packet has made a master. Redis omits this.
func (n *Node) mendSplitRole(format string, args ...any) {
	if n.follows {
		n.unsafe(UnsafeRoleSplit, format, args...)
		n.unfollow()
	}
}

// handleReplicate is CLUSTER REPLICATE.
func (n *Node) handleReplicate(r Replicate) Answer {
	p := n.lookupArg(r.Node)
	switch {
	case p == nil:
		return unknownNode(r.Node)
	case p == n.myself:
		return refuse("Can't replicate myself")
	case p.isReplica():
		return refuse("I can only replicate a master, not a replica.")
	case n.myself.isMaster() && (n.myself.numSlots != 0 || r.Keys != 0):
		return refuse("To set a master the node must be empty and without assigned slots.")
	}
	n.becomeReplicaOf(p)
	n.later(todoUpdateState | todoSave | todoBroadcastPong)
	return ok
}
