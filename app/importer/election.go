package importer

import (
	"slices"

	"github.com/slotdiff/slotdiff/app/importer/session"
	"github.com/slotdiff/slotdiff/app/traffic"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// elections tracks the elections that the real node won in a capture. The case does not reproduce the capture's timing, so the node never starts an
// election by itself: CLUSTER FAILOVER starts each one, and the puppets' votes follow at once.
type elections struct {
	votes map[uint64][]*traffic.Event // the votes that the node received, by epoch
	asked map[uint64]bool             // the epochs in which it asked for votes
	// won holds the config epochs with which the node became a master, and whether the case has promoted it yet.
	won       map[uint64]bool
	isReplica bool   // the node was a replica in its latest packet
	epoch     uint64 // the highest config epoch that it has announced as a master
	voters    int    // the masters with slots that the node knows at the start
	voting    bool   // the case is sending votes
}

func (r *replayer) studyElection(e *traffic.Event) {
	if r.won == nil {
		r.votes, r.asked, r.won = map[uint64][]*traffic.Event{}, map[uint64]bool{}, map[uint64]bool{}
	}
	switch p := e.Packet; {
	case e.Sender != r.id:
		if e.Receiver == r.id && p.Type == bus.TypeAuthAck {
			r.votes[p.CurrentEpoch] = append(r.votes[p.CurrentEpoch], e)
		}
	case !p.ReplicaOf.IsZero():
		r.isReplica = true
		r.asked[p.CurrentEpoch] = r.asked[p.CurrentEpoch] || p.Type == bus.TypeAuthRequest
	default:
		if r.isReplica && p.ConfigEpoch > r.epoch && !p.Slots.Empty() { // a late packet has an older epoch
			r.won[p.ConfigEpoch] = false
		}
		r.isReplica, r.epoch = false, max(r.epoch, p.ConfigEpoch)
	}
}

// promotionEpoch is the config epoch that a packet of the node asks for or announces.
func promotionEpoch(p *bus.Packet) uint64 {
	if p.Type == bus.TypeAuthRequest {
		return p.CurrentEpoch
	}
	return p.ConfigEpoch
}

// startsPromotion reports whether a packet of the node is the first sign of an election that it won.
func (r *replayer) startsPromotion(p *bus.Packet) bool {
	promoted, won := r.won[promotionEpoch(p)]
	return won && !promoted
}

// isCastVote reports whether a packet is a vote that the case has already sent.
func (r *replayer) isCastVote(p *bus.Packet) bool {
	return p.Type == bus.TypeAuthAck && r.won[p.CurrentEpoch]
}

// elect writes the steps that promote the node. e is the first packet in the capture that shows the promotion.
func (r *replayer) elect(e *traffic.Event) {
	epoch := promotionEpoch(e.Packet)
	r.won[epoch] = true
	votes := r.votes[epoch]
	switch {
	case r.asked[epoch] && len(votes) > r.voters/2:
		r.step(r.node.name, "CLUSTER", "FAILOVER", "FORCE").Comment = "it asked for votes at " + eventPlace(e)
		r.step(r.peer(votes[0].Sender).name, "recv", bus.TypeAuthRequest.String(), "within=5s", "show=header")
		r.voting = true
		for _, vote := range votes {
			r.replay(vote)
		}
		r.voting = false
	case r.asked[epoch] || !slices.ContainsFunc(r.Actions, func(a *session.Action) bool { return a.Is("CLUSTER FAILOVER") && a.Arg(2) == "TAKEOVER" }):
		r.Note(eventPlace(e), "the capture lacks the votes that promote the node, so the case uses CLUSTER FAILOVER TAKEOVER")
		r.step(r.node.name, "CLUSTER", "FAILOVER", "TAKEOVER")
	}
	r.wait(r.node, "INFO replication | role", "role:master")
	r.wait(r.node, "snapshot nodes")
}
