package sim

import (
	"encoding/binary"

	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// rewrite changes a frame before it is sent. It may get the same bytes again, because a broadcast shares one frame among its links.
func (p *injector) rewrite(h *host, frame []byte) {
	if p.is == "" {
		return
	}
	v := bus.View(frame)
	typ := peekType(frame)
	ping := typ == bus.TypePing || typ == bus.TypePong || typ == bus.TypeMeet
	switch p.is {
	case "stale-claim":
		v.SetConfigEpoch(1)
	case "same-claim":
		v.SetConfigEpoch(v.CurrentEpoch())
	case "claim-more":
		if owned := h.core.Owned(); !h.core.Replica() && !owned.Empty() {
			owned.Add(uint16(owned.Next(0)+slot.Count-1) % slot.Count)
			v.SetSlots(&owned)
		}
	case "replica-claims":
		if h.core.Replica() {
			v.SetReplicaOf(bus.ID{})
			v.SetFlags(v.Flags()&^bus.FlagReplica | bus.FlagMaster)
		}
	case "never-paused":
		v.ClearMFlags(bus.MFlagPaused)
	case "no-force":
		v.ClearMFlags(bus.MFlagForceAck)
	case "offset-ahead":
		if !h.core.Replica() {
			v.SetOffset(v.Offset() | 1<<56)
		}
	case "old-epoch":
		if typ == bus.TypeAuthRequest {
			v.SetCurrentEpoch(h.core.Epochs().Current - 1)
		}
	case "gossip-healthy", "gossip-port":
		if ping {
			p.rewriteGossip(frame)
		}
	case "no-gossip", "forget-forever":
		if ping {
			p.rewriteBody(frame)
		}
	}
}

func (p *injector) rewriteGossip(frame []byte) {
	for i := range bus.View(frame).Count() {
		entry := bus.View(frame).Entry(i)
		if p.is == "gossip-port" {
			entry.SetCPort(1)
			continue
		}
		entry.SetFlags(entry.Flags() &^ (bus.FlagPFail | bus.FlagFail))
	}
}

// rewriteBody changes the fields that have no fixed offset.
func (p *injector) rewriteBody(frame []byte) {
	pkt, err := bus.Parse(frame)
	if err != nil {
		panic(err)
	}
	body := pkt.Body.(*bus.Ping)
	if p.is == "no-gossip" {
		// The sender gossips only about itself, so that the length stays the same.
		for i := range body.Gossip {
			body.Gossip[i].ID, body.Gossip[i].Flags = pkt.Sender, pkt.Flags
		}
	}
	for i := range body.Exts {
		if id, _, ok := body.ExtForgotten(i); ok && p.is == "forget-forever" && body.Exts[i].Type == bus.ExtForgotten {
			const year = 365 * 24 * 3600
			body.Exts[i].Payload = binary.BigEndian.AppendUint64(append([]byte(nil), id[:]...), year)
		}
	}
	pkt.Append(frame[:0])
}
