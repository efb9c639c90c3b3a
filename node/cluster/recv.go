package cluster

import (
	"github.com/slotdiff/slotdiff/wire/bus"
)

// handleRecv processes one frame, in the order of cluster_legacy.c:clusterProcessPacket.
func (n *Node) handleRecv(ev Recv) {
	l := n.links[ev.Link]
	if l == nil {
		return // the driver had already read it when the core closed the link
	}
	n.frame = frameState{link: ev.Link, frame: ev.Frame}
	n.processFrame(l, ev.Frame)
	n.frame = frameState{}
}

// frameState describes the frame being processed. It is zero between frames.
type frameState struct {
	link  LinkID
	frame []byte
	// rule is the bus rule that makes the frame's sections unsafe to read, so that they are skipped.
	rule bus.Rule
	// foreseen holds the unsafe conditions that were found before the frame is applied. response is how the node handles them.
	foreseen UnsafeSet
	response Response
}

func (n *Node) processFrame(l *link, frame []byte) {
	verdict := bus.CheckFiltered(frame, n.set.DropPacketFilter)
	if verdict.Action == bus.CloseLink {
		n.logf(LevelWarning, "Bad message length or signature received on the Cluster bus from %s: %s", l.remote, verdict.Rule)
		n.closeLink(l)
		return
	}
	if len(frame) < bus.HeaderLen {
		n.logf(LevelWarning, "Frame of %d bytes ignored: %s", len(frame), verdict.Rule)
		return
	}
	// A packet is counted before it is validated.
	if t := frameType(frame); t.Known() {
		n.stats.Received[t]++
	}
	if verdict.Action == bus.Ignore && !answeredRegardless(verdict.Rule) {
		n.ignore(l, frame, verdict.Rule)
		return
	}
	pkt, err := n.dec.Decode(frame)
	if err != nil {
		n.unsafe(UnsafeLayout, "from %s: %v", l.remote, err)
		return
	}
	if verdict.Action == bus.Ignore && n.senderOf(l, pkt) != nil {
		n.ignore(l, frame, verdict.Rule)
		return
	}
	n.handlePacket(l, pkt)
}

// answeredRegardless reports whether Redis never reads the part that breaks rule r while the sender is unknown, so that such a PING still
// gets its PONG.
func answeredRegardless(r bus.Rule) bool {
	return r == bus.RuleExtWithoutFlag || r == bus.RuleExtTextUnterminated || r == bus.RuleExtShort
}

// readsBeyond reports whether Redis reads beyond a frame that breaks rule r. It uses a length that wraps only if it knows the sender.
func (n *Node) readsBeyond(l *link, frame []byte, r bus.Rule) bool {
	if r == bus.RulePublishLengthWraps || r == bus.RuleModuleLengthWraps {
		return n.senderOf(l, &bus.Packet{Sender: frameSender(frame)}) != nil
	}
	return r.Unsafe()
}

func frameType(frame []byte) bus.Type { return bus.Type(frame[12])<<8 | bus.Type(frame[13]) }

func frameSender(frame []byte) bus.ID { return bus.ID(frame[40:]) }

// ignore drops an invalid frame. If Redis would read past the frame's end instead, its header may still be applied: see processHeader.
func (n *Node) ignore(l *link, frame []byte, r bus.Rule) {
	switch {
	case r == bus.RuleVersion: // Redis logs nothing
	case n.readsBeyond(l, frame, r):
		n.frame.rule = r
		if n.unsafe(UnsafeFrame, "%s packet of length %d from %s", frameType(frame), len(frame), l.remote) == Defend && frameType(frame).Gossips() {
			n.processHeader(l, frame)
		}
	default:
		n.logf(LevelWarning, "Received invalid %s packet of length %d from %s: %s", frameType(frame), len(frame), l.remote, r)
	}
}

// processHeader processes a PING, PONG or MEET without its gossip and extensions.
func (n *Node) processHeader(l *link, frame []byte) {
	pkt, err := n.dec.Decode(bus.Bare(frame))
	if err != nil {
		panic("cluster: a header does not parse: " + err.Error())
	}
	n.handlePacket(l, pkt)
}

// senderOf returns the sender of a packet, or nil if it is unknown. If the link belongs to a node, the id in the header is ignored. Mirrors
// getNodeFromLinkAndMsg without its side effect.
func (n *Node) senderOf(l *link, pkt *bus.Packet) *peer {
	if l.peer != nil && !l.peer.inHandshake() {
		return l.peer
	}
	return n.lookup(pkt.Sender)
}

// handlePacket is the part of clusterProcessPacket after the length checks.
func (n *Node) handlePacket(l *link, pkt *bus.Packet) {
	sender := n.senderOf(l, pkt)
	if sender != nil && l.peer == nil {
		n.bindInbound(sender, l)
	}
	if found := n.foresee(l, sender, pkt); found != 0 {
		n.frame.foreseen, n.frame.response = found, n.decide(found)
		if n.frame.response == Refuse {
			n.refuse(l, sender, pkt, found)
			return
		}
	}
	if sender != nil {
		if pkt.MFlags.Has(bus.MFlagExtData) {
			n.setFlags(sender, bus.FlagExtensions, 0)
		}
		sender.dataReceived = n.now
		if !sender.inHandshake() {
			n.learnEpochs(l, sender, pkt)
		} else if pkt.Type != bus.TypeAuthRequest {
			// Redis reads the epochs of a sender only once its handshake is over: until then it claims slots with epoch 0.
			pkt.CurrentEpoch, pkt.ConfigEpoch = 0, 0
		}
	}
	switch body := pkt.Body.(type) {
	case *bus.Ping:
		n.handlePing(l, sender, pkt, body)
	case *bus.Fail:
		n.handleFail(sender, pkt, body)
	case *bus.Publish:
		if sender != nil {
			n.deliver(body, pkt.Type == bus.TypePublishShard)
		}
	case *bus.Update:
		if sender != nil {
			n.handleUpdate(body)
		}
	case *bus.Empty:
		if sender == nil {
			return
		}
		switch pkt.Type {
		case bus.TypeAuthRequest:
			n.handleAuthRequest(sender, pkt)
		case bus.TypeAuthAck:
			n.handleAuthAck(sender, pkt)
		case bus.TypeMFStart:
			n.handleMFStart(l, sender)
		}
	case *bus.Unknown:
		n.logf(LevelWarning, "Received unknown packet type: %d", pkt.Type)
	case *bus.Module:
		if sender != nil && body.Type == lastModuleType {
			n.unsafe(UnsafeModuleType, "from %s", sender.id)
		}
		// There are no modules here to receive it.
	}
}

// learnEpochs records the epochs and the offset that every packet from a known node carries.
func (n *Node) learnEpochs(l *link, sender *peer, pkt *bus.Packet) {
	n.currentEpoch = max(n.currentEpoch, pkt.CurrentEpoch)
	if pkt.ConfigEpoch > sender.configEpoch {
		sender.noteBorrowed(l, pkt)
		sender.configEpoch = pkt.ConfigEpoch
		n.later(todoSave | todoSync)
	}
	sender.replOffset = int64(pkt.Offset)
	n.learnPausedOffset(sender, pkt)
}

// handlePing processes PING, PONG and MEET.
func (n *Node) handlePing(l *link, sender *peer, pkt *bus.Packet, body *bus.Ping) {
	if pkt.Type != bus.TypePong {
		n.learnMyIP(l, pkt.Type)
		if sender == nil && pkt.Type == bus.TypeMeet {
			if !n.meetBack(l, pkt) {
				return
			}
			n.handleGossip(l, l.peer, body)
		}
		n.sendPing(l, bus.TypePong)
	}
	if !l.inbound() {
		if l.peer.inHandshake() {
			if !n.finishHandshake(l, sender, pkt) {
				return
			}
		} else if l.peer.id != pkt.Sender {
			n.rejectWrongPeer(l)
			return
		}
	}
	if sender != nil {
		n.setFlags(sender, pkt.Flags&bus.FlagNoFailover, bus.FlagNoFailover)
		if pkt.Type == bus.TypePing && !sender.inHandshake() && n.updateAddress(sender, l, pkt) {
			n.later(todoSave | todoUpdateState)
		}
	}
	if !l.inbound() && pkt.Type == bus.TypePong {
		n.handlePong(l.peer)
	}
	if sender == nil {
		return
	}
	if n.isStaleDemotion(sender, pkt) {
		n.ignoreStaleDemotion(sender, pkt)
		return
	}
	n.learnRole(sender, pkt)
	n.leaveDemotedMaster()
	n.learnSlots(sender, pkt)
	if n.myself.isMaster() && sender.isMaster() && pkt.ConfigEpoch == n.myself.configEpoch {
		n.handleEpochCollision(sender)
	}
	// Gossip and the sender's names are attributed to the node that the link belongs to. That holds even during that node's handshake, when
	// everything else goes by the id in the header.
	speaker := l.peer
	n.handleGossip(l, speaker, body)
	if n.frame.rule == bus.RuleNone {
		n.handleExtensions(speaker, body)
	}
}

// handlePong notes that a node answered.
func (n *Node) handlePong(p *peer) {
	p.pongReceived = n.now
	n.setPingSent(p, 0)
	n.catchUpWith(p)
	if p.timedOut() {
		n.setFlags(p, 0, bus.FlagPFail)
		n.later(todoSave | todoUpdateState)
	} else if p.failed() {
		n.clearFailure(p)
	}
}

// learnRole records the sender's own role and master. It ignores a sender that uses this node's id: Redis lets such a packet turn it into a
// replica without a master.
func (n *Node) learnRole(sender *peer, pkt *bus.Packet) {
	if sender == n.myself {
		if n.wouldChangeRole(pkt.ReplicaOf) {
			n.unsafe(UnsafeOwnID, "a packet in my name says that my master is %q", pkt.ReplicaOf)
		}
		return
	}
	if pkt.ReplicaOf.IsZero() {
		n.setAsMaster(sender)
		return
	}
	master := n.lookup(pkt.ReplicaOf)
	if master == sender {
		n.unsafe(UnsafeReplicaOfItself, "node %s", sender.id)
		master = nil
	}
	if sender.isMaster() {
		n.demote(sender, master, pkt.ConfigEpoch)
	}
	if master != nil && sender.master != master {
		if !sender.isReplica() {
			n.unsafe(UnsafeRolelessReplica, "node %s follows %s", sender.id, master.id)
		}
		if sender.master != nil {
			n.removeReplica(sender.master, sender)
		}
		n.addReplica(master, sender)
		n.setMaster(sender, master)
		n.updateShard(sender, master.shardID)
		n.later(todoSave)
	}
}

// isStaleDemotion reports whether a master says that it replicates a node of its own shard, at a config epoch below the one that it is known to have.
// The packet is then from before the sender's promotion.
func (n *Node) isStaleDemotion(sender *peer, pkt *bus.Packet) bool {
	if sender == n.myself || !sender.isMaster() || sender.configEpoch <= pkt.ConfigEpoch {
		return false
	}
	master := n.lookup(pkt.ReplicaOf)
	return master != nil && master != sender && master.shardID == sender.shardID
}

// ignoreStaleDemotion logs a packet of which nothing more is read. Redis 8.6 makes the sender a replica that owns slots (stale-packet-demotes-a-master).
func (n *Node) ignoreStaleDemotion(sender *peer, pkt *bus.Packet) {
	n.logf(LevelNotice, "Ignore stale message from %s in shard %s; gossip config epoch: %d, current config epoch: %d",
		sender.name(), sender.shardID, pkt.ConfigEpoch, sender.configEpoch)
	if n.frame.foreseen.Has(UnsafeReplicaCircle) {
		n.unsafe(UnsafeReplicaCircle, "node %s would follow %s", sender.id, pkt.ReplicaOf)
	}
}

// wouldChangeRole reports whether becoming a replica of id, or a master if id is zero, would change this node's role or master.
func (n *Node) wouldChangeRole(id bus.ID) bool {
	if id.IsZero() || n.myself.isMaster() {
		return id.IsZero() != n.myself.isMaster()
	}
	master := n.lookup(id)
	return master != nil && master != n.myself.master
}

// demote turns a master that says it is a replica into one. If its new master is in the same shard, that takes its slots.
// If the new master is unknown or in another shard, the slots become unassigned.
func (n *Node) demote(sender, master *peer, epoch uint64) {
	switch {
	case master == nil || master.shardID != sender.shardID:
		lost := n.delSlots(sender)
		n.logf(LevelNotice, "Node %s is no longer master of shard %s; removed all %d slot(s) it used to own",
			sender.name(), sender.shardID, lost)
		if master != nil {
			n.logf(LevelNotice, "Node %s is now part of shard %s", sender.name(), master.shardID)
		}
	default:
		moved := n.moveSlots(sender, master)
		n.setAsMaster(master)
		if master == n.myself {
			n.mendSplitRole("node %s says that I am its master", sender.id)
			// Redis lowers its epoch, and then loses slots and their keys to claims that it had beaten (config-epoch-decreases).
			epoch = max(epoch, n.myself.configEpoch)
		}
		master.configEpoch = epoch
		n.logf(LevelNotice, "A failover occurred in shard %s; node %s lost %d slot(s) to node %s with a config epoch of %d",
			sender.shardID, sender.name(), moved, master.name(), epoch)
	}
	n.setFlags(sender, flagReplica, flagMaster|flagMigrateTo)
	n.later(todoSave | todoUpdateState)
}
