package avoided

import (
	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// failovers notices the packets with which Redis wins an epoch without a majority, lets another node win it too, or lowers its config epoch,
// and those after which it has the wrong roles.
type failovers struct {
	// won is the epoch of the core's last win. A node does not save that, so it is the config epoch at first.
	won uint64
	// asked is the epoch in which the core was asking for votes before the current event, or zero.
	asked uint64
	// followed is the core's master before the current event, if that is a PING, PONG or MEET. Otherwise it is zero.
	followed bus.ID
	// bug is what Redis would show at the current event.
	bug string
}

func watchFailovers(core *cluster.Node) failovers { return failovers{won: core.Epochs().Config} }

func (w *failovers) before(core *cluster.Node, ev cluster.Event) {
	w.asked, w.bug = core.Election().Asked, ""
	w.followed = bus.ID{}
	recv, _ := ev.(cluster.Recv)
	packet := bus.View(recv.Frame)
	if !packet.Whole() {
		return
	}
	sender, known := senderOf(core, recv.Link, packet)
	if known && packet.Type().Gossips() {
		myself, _ := core.See(core.ID())
		w.followed = myself.Master
	}
	switch {
	case !known:
	case packet.Type().Gossips() && resignsBelow(core, sender, packet):
		w.bug = bugs.StalePacketDemotesAMaster
	case packet.Type() == bus.TypeAuthAck && votesEarly(core, sender, packet):
		w.bug = bugs.LateVoteCounts
	case packet.Type() == bus.TypeAuthRequest && w.asksTheWinner(core, sender, packet):
		w.bug = bugs.WinnerVotesAgain
	case packet.Type().Gossips() && handsOverBelow(core, sender, packet):
		w.bug = bugs.ConfigEpochDecreases
	}
}

func (w *failovers) after(core *cluster.Node) string {
	if w.asked != 0 && !core.Replica() && core.Epochs().Config == w.asked {
		w.won = w.asked
	}
	if w.bug == "" && w.followsGrandmaster(core) {
		return bugs.ReplicaOfAReplica
	}
	return w.bug
}

// followsGrandmaster reports whether the current packet has made the core leave its master for that node's master.
func (w *failovers) followsGrandmaster(core *cluster.Node) bool {
	if w.followed.IsZero() {
		return false
	}
	myself, _ := core.See(core.ID())
	former, _ := core.See(w.followed)
	return !myself.Master.IsZero() && myself.Master != w.followed && myself.Master == former.Master
}

// resignsBelow reports whether a master says that it replicates another node of its shard, at a config epoch below its own.
func resignsBelow(core *cluster.Node, sender cluster.Sight, packet bus.View) bool {
	if sender.ID == core.ID() || !sender.Flags.Has(bus.FlagMaster) || configEpochOf(sender, packet) >= sender.ConfigEpoch {
		return false
	}
	master, known := core.See(packet.ReplicaOf())
	return known && master.ID != sender.ID && viewOf(core, master.ID).ShardID == viewOf(core, sender.ID).ShardID
}

// configEpochOf returns the config epoch that Redis takes a packet to have. It does not read the epochs of a sender in handshake.
func configEpochOf(sender cluster.Sight, packet bus.View) uint64 {
	if sender.Flags.Has(bus.FlagHandshake) {
		return 0
	}
	return packet.ConfigEpoch()
}

// votesEarly reports whether a vote arrives that Redis counts, while an election is scheduled and the core has not asked for votes.
func votesEarly(core *cluster.Node, sender cluster.Sight, vote bus.View) bool {
	election := core.Election()
	mayVote := sender.Flags.Has(bus.FlagMaster) && !sender.Slots.Empty()
	return election.Scheduled && mayVote && vote.CurrentEpoch() >= election.Previous
}

// asksTheWinner reports whether a replica asks for a vote in the epoch that the core has won, and in which it has not voted.
func (w *failovers) asksTheWinner(core *cluster.Node, sender cluster.Sight, request bus.View) bool {
	myself, _ := core.See(core.ID())
	epochs := core.Epochs()
	mayVote := !core.Replica() && !myself.Slots.Empty() && epochs.Vote != w.won
	if !mayVote || sender.Master.IsZero() || epochs.Current != w.won {
		return false
	}
	if sender.Flags.Has(bus.FlagHandshake) { // its request does not raise the current epoch
		return request.CurrentEpoch() >= w.won
	}
	return request.CurrentEpoch() == w.won
}

// handsOverBelow reports whether a master in the core's shard says that it replicates the core, at a config epoch below the core's.
func handsOverBelow(core *cluster.Node, sender cluster.Sight, packet bus.View) bool {
	if !sender.Flags.Has(bus.FlagMaster) || packet.ReplicaOf() != core.ID() {
		return false
	}
	epoch := configEpochOf(sender, packet)
	if epoch < sender.ConfigEpoch || epoch >= core.Epochs().Config {
		return false
	}
	return viewOf(core, sender.ID).ShardID == core.ShardID()
}

// senderOf returns the node that a link belongs to, or else the node that the packet names.
func senderOf(core *cluster.Node, link cluster.LinkID, packet bus.View) (cluster.Sight, bool) {
	for p := range core.Sights() {
		if (p.In == link || p.Out == link) && !p.Flags.Has(bus.FlagHandshake) {
			return p, true
		}
	}
	return core.See(packet.Sender())
}
