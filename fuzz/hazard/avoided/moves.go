package avoided

import (
	"slices"

	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// moves notices when the core recovers from a peer's change of address and Redis would not.
type moves struct {
	lost []lostNode
	// follows is the address that replication dials. It is zero on a master.
	follows cluster.Follow
	// from is the sender of the current packet, by its header. It is zero if the event is no PING, PONG or MEET.
	from bus.ID
	// masterAnswers is set if the current packet is a PONG from the core's master, while replication dials an address other than that master's.
	masterAnswers bool
}

// lostNode is a node whose address the core has dropped (NOADDR), usually because another node has answered at that address.
type lostNode struct {
	id    bus.ID
	since cluster.Time
	// ip and cport are the address at which another node has answered.
	ip    string
	cport int
	// borrowed is the config epoch that the lost node has wrongly taken from the other node's answer. It is zero if the lost node does not have that
	// epoch.
	borrowed uint64
}

func watchMoves(core *cluster.Node, now cluster.Time) (w moves) {
	for p := range core.Sights() {
		if p.Flags.Has(bus.FlagNoAddr) {
			w.lost = append(w.lost, lostNode{id: p.ID, since: now})
		}
	}
	return w
}

func (w *moves) before(core *cluster.Node, now cluster.Time, ev cluster.Event) {
	w.from, w.masterAnswers = bus.ID{}, false
	for i, l := range w.lost {
		if p, _ := core.See(l.id); p.ConfigEpoch != l.borrowed {
			w.lost[i].borrowed = 0
		}
	}
	recv, _ := ev.(cluster.Recv)
	packet := bus.View(recv.Frame)
	if !packet.Whole() || !packet.Type().Gossips() {
		return
	}
	w.from = packet.Sender()
	dialed, ok := dialedOn(core, recv.Link)
	if !ok {
		return
	}
	if dialed.ID != w.from {
		old := viewOf(core, dialed.ID)
		lost := lostNode{id: dialed.ID, since: now, ip: old.IP, cport: old.CPort}
		if packet.ConfigEpoch() > dialed.ConfigEpoch {
			lost.borrowed = packet.ConfigEpoch()
		}
		w.lost = append(w.lost, lost)
		return
	}
	if myself, _ := core.See(core.ID()); packet.Type() == bus.TypePong && myself.Master == dialed.ID {
		host, port := core.ClientAddr(dialed.ID)
		w.masterAnswers = w.follows != cluster.Follow{} && w.follows != cluster.Follow{Host: host, Port: port}
	}
}

func (w *moves) after(core *cluster.Node, now, nodeTimeout cluster.Time, effects []cluster.DataOp) (bug string) {
	for _, op := range effects {
		switch op := op.(type) {
		case cluster.Follow:
			w.follows = op
			if w.masterAnswers {
				bug = bugs.ReplicaKeepsOldAddress
			}
		case cluster.Unfollow:
			w.follows = cluster.Follow{}
		}
	}
	w.lost = slices.DeleteFunc(w.lost, func(l lostNode) bool {
		p, known := core.See(l.id)
		if !known || p.Flags.Has(bus.FlagNoAddr) {
			return !known
		}
		byGossip := w.from != l.id && !p.Flags.Any(bus.FlagPFail|bus.FlagFail) // Redis updates a failing node's address too
		switch {
		case byGossip && now-l.since > nodeTimeout:
			bug = bugs.LostAddressStaysLost
		case p.ConfigEpoch < l.borrowed && l.isElsewhere(core):
			bug = bugs.EpochOfAnotherNode
		}
		return true
	})
	return bug
}

// isElsewhere reports whether the core now knows the node at another address than the address that was lost.
func (l *lostNode) isElsewhere(core *cluster.Node) bool {
	p := viewOf(core, l.id)
	return p.IP != l.ip || p.CPort != l.cport
}

// dialedOn returns the node that the core has dialed on a link, unless that node is still in handshake.
func dialedOn(core *cluster.Node, link cluster.LinkID) (cluster.Sight, bool) {
	if link.Inbound() {
		return cluster.Sight{}, false
	}
	for p := range core.Sights() {
		if p.Out == link {
			return p, !p.Flags.Has(bus.FlagHandshake)
		}
	}
	return cluster.Sight{}, false
}

// viewOf returns the view of a known node. It copies the views of all nodes, so it is for rare events.
func viewOf(core *cluster.Node, id bus.ID) *cluster.NodeView {
	nodes := core.View().Nodes
	return &nodes[slices.IndexFunc(nodes, func(p cluster.NodeView) bool { return p.ID == id })]
}
