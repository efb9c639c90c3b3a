package cluster

import (
	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// learnSlots compares a packet's slot claims with the slot table. It applies a master's claims, and sends an UPDATE to a sender whose claim
// is stale.
func (n *Node) learnSlots(sender *peer, pkt *bus.Packet) {
	master := sender
	if !sender.isMaster() {
		master = sender.master
	}
	if master == nil || *master.owned() == pkt.Slots {
		return
	}
	if sender.isMaster() {
		n.updateSlotsConfig(sender, pkt.ConfigEpoch, &pkt.Slots)
	}
	others := pkt.Slots.Minus(sender.owned())
	for s := range others.All() {
		if n.unclaimed(s) {
			continue
		}
		if n.slots[s].configEpoch > pkt.ConfigEpoch {
			n.logf(LevelVerbose, "Node %s has old slots configuration, sending an UPDATE message about %s",
				sender.id, n.slots[s].id)
			n.sendUpdate(sender.out, n.slots[s])
			break
		}
	}
}

// updateSlotsConfig gives p the slots that it claims at an epoch, if they are unowned or their owner's epoch is lower. Slots that p owns
// and no longer claims stay with it, marked. A node that loses its last slot becomes the winner's replica. Mirrors
// clusterUpdateSlotsConfigWith.
func (n *Node) updateSlotsConfig(p *peer, epoch uint64, claimed *slot.Set) {
	if p == n.myself {
		n.logf(LevelNotice, "Discarding UPDATE message about myself.")
		return
	}
	current := n.shardMaster()
	wonOurs := 0 // slots of this node, or of its master, that p won
	var lost slot.Set
	kept := claimed.Intersect(p.owned())
	n.notClaiming = n.notClaiming.Minus(&kept)
	wanted := claimed.Minus(&kept)
	n.withoutHeld(&wanted, epoch)
	for s := range wanted.All() {
		if n.Importing(s) || (!n.unclaimed(s) && n.slots[s].configEpoch >= epoch) {
			continue
		}
		switch {
		case n.slots[s] == nil && current == nil:
			// Redis treats the unowned slot as its master's here, because both pointers are null.
			n.unsafe(UnsafeUnknownMaster, "slot %d claimed by %s", s, p.id)
		case n.slots[s] == current:
			wonOurs++
		}
		if n.slots[s] == n.myself {
			lost.Add(s)
		}
		n.delSlot(s)
		n.addSlot(p, s)
		n.later(todoSave | todoUpdateState | todoSync)
	}
	silent := p.owned().Minus(claimed)
	n.notClaiming = n.notClaiming.Union(&silent)

	if !lost.Empty() {
		n.ready.Data = append(n.ready.Data, SlotsLost{Slots: lost})
	}
	switch {
	case wonOurs > 0 && current.numSlots == 0 && (n.set.AllowReplicaMigration || claimed.Len() == wonOurs):
		n.logf(LevelNotice, "Configuration change detected. Reconfiguring myself as a replica of %s", p.name())
		n.becomeReplicaOf(p)
		n.later(todoSave | todoUpdateState | todoSync | todoBroadcastPong)
	case n.myself.master != nil && n.myself.master.master != nil && n.myself.master.master != n.myself:
		n.followGrandmaster(n.myself.master.master)
	case !lost.Empty():
		n.ready.Data = append(n.ready.Data, DropKeys{Slots: lost})
	}
}

// withoutHeld removes from a large set the slots that are claimed by owners with the same or a higher epoch. Claims of all slots are common
// when clusters meet, and checking each slot is slow.
func (n *Node) withoutHeld(s *slot.Set, epoch uint64) {
	if s.Len() <= len(n.peers) {
		return
	}
	for _, p := range n.peers {
		if p.numSlots > 0 && p.configEpoch >= epoch {
			held := p.owned().Minus(&n.notClaiming)
			*s = s.Minus(&held)
		}
	}
}

// sendUpdate sends the slots that p owns over l. Slots that p itself no longer claims are left out. Mirrors clusterSendUpdate.
func (n *Node) sendUpdate(l *link, p *peer) {
	if l == nil {
		return
	}
	n.update = bus.Update{ConfigEpoch: p.configEpoch, Node: p.id, Slots: p.owned().Minus(&n.notClaiming)}
	n.send(l, bus.TypeUpdate, n.build(bus.TypeUpdate, &n.update))
}

// handleUpdate applies a third node's claim, if it is newer than the known one.
func (n *Node) handleUpdate(body *bus.Update) {
	p := n.lookup(body.Node)
	if p == nil || p.configEpoch >= body.ConfigEpoch {
		return
	}
	if p.isReplica() {
		n.setAsMaster(p)
		if p == n.myself {
			n.mendSplitRole("an UPDATE says that I have slots")
		}
	}
	p.configEpoch = body.ConfigEpoch
	n.later(todoSave | todoSync)
	n.updateSlotsConfig(p, body.ConfigEpoch, &body.Slots)
}
