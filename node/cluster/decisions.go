package cluster

import (
	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// mode holds the properties that affect the routing of a single-key command: one bit each for a write, READONLY and ASKING.
type mode uint8

// simple reports whether a query's route depends only on its slot and mode.
func (q *Query) simple() bool {
	return len(q.Keys) == 1 && !q.Migrate && !q.ShardPubSub && !q.ExecWrite
}

func (q *Query) mode() (m mode) {
	if q.Write {
		m |= 1
	}
	if q.ReadOnly {
		m |= 2
	}
	if q.Asking {
		m |= 4
	}
	return m
}

// decisions is the route cache (lever LEV-007-01 of packet FR-P2C-007). It records which single-key commands are served here, by slot,
// config epoch and mode. It caches no redirection, because a redirected client asks elsewhere next, and nothing for an open slot, where the
// keys decide. It is cleared whenever anything that a decision depends on changes.
type decisions struct {
	rest standing
	here [slot.Count]uint8 // bit m: commands of mode m run here
}

// standing is what cached decisions depend on, besides slot and mode. The config epoch is that of the slots served here.
type standing struct {
	owners, opened uint64 // counters of changes to slot owners and to open slots
	epoch          uint64
	master         *peer
	replica        bool
	state          bus.State
	reads          bool // cluster-allow-reads-when-down
}

func (n *Node) standing() standing {
	s := standing{
		owners: n.slotChanges, opened: n.openChanges, epoch: n.myself.configEpoch, master: n.myself.master, replica: n.myself.isReplica(),
		state: n.state, reads: n.set.AllowReadsWhenDown,
	}
	if s.master != nil {
		s.epoch = s.master.configEpoch
	}
	return s
}

// forget clears the route cache if its inputs have changed. Every method that changes the node ends with it.
func (n *Node) forget() {
	if n.decisions == nil {
		return
	}
	if now := n.standing(); now != n.decisions.rest {
		*n.decisions = decisions{rest: now}
	}
}

// SetRemember turns the route cache on or off, and clears it. It is off in a new node.
func (n *Node) SetRemember(on bool) {
	n.decisions = nil
	if on {
		n.decisions = &decisions{rest: n.standing()}
	}
}

// Remembered reports whether [Node.Route] answers q from the route cache.
func (n *Node) Remembered(q Query) bool {
	return n.decisions != nil && q.simple() && n.decisions.here[slot.Of(q.Keys[0])]>>q.mode()&1 != 0
}
