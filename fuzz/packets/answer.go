package packets

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/wire/bus"
)

// blank is a frame of a node without what differs from run to run: its id and ports, offset and state, gossip, which
// is drawn at random, and random ids in extensions. The frame is changed in place. What gossip could tell stands in CLUSTER NODES.
func (s *side) blank(b []byte) []byte {
	own, v := s.id, bus.View(b)
	if v.Sender() == own {
		v.SetSender(nodeID)
	}
	if v.Port() == s.port {
		v.SetPort(nodePort)
	}
	if v.CPort() == s.cport {
		v.SetCPort(nodePort + busOffset)
	}
	v.SetOffset(0)
	v.SetState(bus.StateOK)
	v.ClearMFlags(bus.MFlagPaused) // it goes with a timer
	if v.ReplicaOf() == own {
		v.SetReplicaOf(nodeID)
	}
	t := v.Type()
	if t == bus.TypeFail || t == bus.TypeUpdate {
		at := bus.HeaderLen
		if t == bus.TypeUpdate {
			at += 8
		}
		if len(b) >= at+bus.IDLen && bus.ID(b[at:at+bus.IDLen]) == own {
			copy(b[at:], nodeID[:])
		}
	}
	if !t.Gossips() {
		return b
	}
	at := v.GossipEnd()
	if at > len(b) {
		return b
	}
	v.SetCount(0)
	b = append(b[:bus.HeaderLen], b[at:]...)
	b = s.blankExts(b)
	v.SetTotLen(len(b))
	return b
}

// blankExts blanks what is up to chance or a clock in extensions. Nodes that are to be forgotten stand in the order of a table of hashes: they
// are sorted, and those of earlier plays dropped.
func (s *side) blankExts(b []byte) []byte {
	be := binary.BigEndian
	first := 0 // of the run of nodes to forget
	for at := bus.HeaderLen; at+bus.ExtHeaderLen <= len(b); {
		n := int(be.Uint32(b[at:]))
		if n < bus.ExtHeaderLen || at+n > len(b) {
			break
		}
		payload := b[at+bus.ExtHeaderLen : at+n]
		switch e := bus.ExtType(be.Uint16(b[at+4:])); {
		case e == bus.ExtHostname:
			// A packet in its own name can give the node one, which its next tick takes back.
			b = append(b[:at], b[at+n:]...)
			bus.View(b).SetExtensions(bus.View(b).Extensions() - 1)
			continue
		case (e == bus.ExtShardID || e == bus.ExtSecret) && len(payload) >= bus.IDLen:
			copy(payload, nodeID[:])
		case e == bus.ExtForgotten && len(payload) == bus.IDLen+8:
			if !bytes.HasSuffix(payload[:bus.IDLen], s.mark[:]) {
				b = append(b[:at], b[at+n:]...)
				bus.View(b).SetExtensions(bus.View(b).Extensions() - 1)
				continue
			}
			clear(payload[bus.IDLen:])
			if first == 0 {
				first = at
			}
			for i := at; i > first && bytes.Compare(b[i-n:i], b[i:i+n]) > 0; i -= n {
				var hold [bus.ExtHeaderLen + bus.IDLen + 8]byte
				copy(hold[:], b[i:i+n])
				copy(b[i:], b[i-n:i])
				copy(b[i-n:], hold[:n])
			}
		}
		at += n
	}
	return b
}

// compareAnswers compares what has come on a link on both sides since the last time. None where nothing
// differs.
func (ln *lane) compareAnswers(l Link) difference {
	o, t := ln.sides[0], ln.sides[1]
	co, ct := o.links[l.index()], t.links[l.index()]
	if co == nil || ct == nil {
		return difference{}
	}
	other := func(how, what string) difference {
		return difference{answers: &l, about: l.String() + " " + how, text: l.String() + " " + how + " " + what}
	}
	defer co.forget()
	defer ct.forget()
	for i := range min(len(co.waiting), len(ct.waiting)) {
		bo := o.blank(ln.omit.Apply(co.frame(i)))
		bt := t.blank(ln.omit.Apply(ct.frame(i)))
		if !bytes.Equal(bo, bt) {
			d := other("answers", firstDifference(bus.FrameText(bo), bus.FrameText(bt)))
			d.standing = standing(bo, bt)
			return d
		}
	}
	if no, nt := len(co.waiting), len(ct.waiting); no != nt {
		return other("has", fmt.Sprintf("%d answers (%s), not %d (%s)", no, typesOf(co), nt, typesOf(ct)))
	}
	if co.gone != ct.gone {
		return other("is", fmt.Sprintf("%s, not %s", fate(co), fate(ct)))
	}
	return difference{}
}

// standing is what two packets differ in that their senders say of themselves in any packet: the flags of what they understand, the types
// of extensions, and their address.
func standing(a, b []byte) (o bus.Omit) {
	pa, errA := bus.Parse(a)
	pb, errB := bus.Parse(b)
	if errA != nil || errB != nil || pa.Type != pb.Type {
		return o
	}
	o.IP = pa.IP != pb.IP
	o.Flags = (pa.Flags ^ pb.Flags) &^ (bus.FlagExtensions - 1)
	o.MFlags = bus.MFlags{(pa.MFlags[0] ^ pb.MFlags[0]) &^ (bus.MFlagExtData - 1), pa.MFlags[1] ^ pb.MFlags[1], pa.MFlags[2] ^ pb.MFlags[2]}
	types := func(p *bus.Packet) (all []bus.ExtType) {
		if ping, ok := p.Body.(*bus.Ping); ok {
			for _, e := range ping.Exts {
				all = append(all, e.Type)
			}
		}
		return all
	}
	ta, tb := types(pa), types(pb)
	for _, t := range slices.Concat(ta, tb) {
		if slices.Contains(ta, t) != slices.Contains(tb, t) {
			o = o.Join(bus.Omit{Exts: []bus.ExtType{t}})
		}
	}
	return o
}

func fate(c *conn) string {
	if c.gone {
		return "closed"
	}
	return "open"
}

func typesOf(c *conn) string {
	var names []string
	for i := range c.waiting {
		names = append(names, bus.View(c.frame(i)).Type().String())
	}
	return strings.Join(names, " ")
}

// firstDifference is the first line in which two texts differ, cut to the words that do.
func firstDifference(o, t string) string {
	lo, lt := strings.Split(o, "\n"), strings.Split(t, "\n")
	for i := range max(len(lo), len(lt)) {
		var a, b string
		if i < len(lo) {
			a = strings.TrimSpace(lo[i])
		}
		if i < len(lt) {
			b = strings.TrimSpace(lt[i])
		}
		if a != b {
			return fmt.Sprintf("%q, not %q", a, b)
		}
	}
	return "the same"
}
