package bus

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/bus/busgen"
	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// blank removes from a node's frame what varies between runs: its ID and ports, offset, state, random gossip and the random IDs in
// extensions. It changes the frame in place. CLUSTER NODES shows everything that the gossip would.
func (s *side) blank(b []byte) []byte {
	own, v := s.ID, bus.View(b)
	if v.Sender() == own {
		v.SetSender(busgen.NodeID)
	}
	if v.Port() == s.port {
		v.SetPort(busgen.NodePort)
	}
	if v.CPort() == s.cport {
		v.SetCPort(busgen.NodePort + bus.PortIncrement)
	}
	v.SetOffset(0)
	v.SetState(bus.StateOK)
	v.ClearMFlags(bus.MFlagPaused) // a timer clears it
	if v.ReplicaOf() == own {
		v.SetReplicaOf(busgen.NodeID)
	}
	t := v.Type()
	if t == bus.TypeFail || t == bus.TypeUpdate {
		at := bus.HeaderLen
		if t == bus.TypeUpdate {
			at += 8
		}
		if len(b) >= at+bus.IDLen && bus.ID(b[at:at+bus.IDLen]) == own {
			copy(b[at:], busgen.NodeID[:])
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

// blankExts blanks random and time-dependent values in extensions. Forgotten nodes arrive in hash table order, so they are sorted, and
// those of earlier runs are dropped.
func (s *side) blankExts(b []byte) []byte {
	be := binary.BigEndian
	first := 0 // offset of the first forgotten-node extension
	for at := bus.HeaderLen; at+bus.ExtHeaderLen <= len(b); {
		n := int(be.Uint32(b[at:]))
		if n < bus.ExtHeaderLen || at+n > len(b) {
			break
		}
		payload := b[at+bus.ExtHeaderLen : at+n]
		switch e := bus.ExtType(be.Uint16(b[at+4:])); {
		case e == bus.ExtHostname, // a packet with the node's own ID can give it a hostname, which its next tick removes
			e == bus.ExtForgotten && len(payload) == bus.IDLen+8 && !bytes.HasSuffix(payload[:bus.IDLen], s.Mark[:]):
			b = append(b[:at], b[at+n:]...)
			bus.View(b).SetExtensions(bus.View(b).Extensions() - 1)
			continue
		case (e == bus.ExtShardID || e == bus.ExtSecret) && len(payload) >= bus.IDLen:
			copy(payload, busgen.NodeID[:])
		case e == bus.ExtForgotten && len(payload) == bus.IDLen+8:
			clear(payload[bus.IDLen:])
			if first == 0 {
				first = at
			}
			for i := at; i > first && bytes.Compare(b[i-n:i], b[i:i+n]) > 0; i -= n {
				copy(b[i-n:], slices.Concat(b[i:i+n], b[i-n:i]))
			}
		}
		at += n
	}
	return b
}

// blankBoth blanks a frame of each side. Redis 7.0 sets the extension flag only with an extension, so the flag is cleared too if blanking removes
// a transient extension that only one side has.
func (ln *lane) blankBoth(want, got []byte) (_, _ []byte) {
	oneSided := (bus.View(want).Extensions() == 0) != (bus.View(got).Extensions() == 0)
	want, got = ln.sides[0].blank(want), ln.sides[1].blank(got)
	if oneSided && bus.View(want).Extensions() == 0 && bus.View(got).Extensions() == 0 {
		bus.View(want).ClearMFlags(bus.MFlagExtData)
		bus.View(got).ClearMFlags(bus.MFlagExtData)
	}
	return want, got
}

// compareAnswers compares the frames that both sides have sent on a link since the last call.
func (ln *lane) compareAnswers(l busgen.Link) difference {
	ln.comparisons++
	o, t := ln.sides[0], ln.sides[1]
	co, ct := o.links[l.Index()], t.links[l.Index()]
	if co == nil || ct == nil {
		return difference{}
	}
	other := func(how, what string) difference {
		return difference{answers: &l, about: l.String() + " " + how, text: l.String() + " " + how + " " + what}
	}
	defer co.forget()
	defer ct.forget()
	for i := range min(len(co.waiting), len(ct.waiting)) {
		ln.masked++ // every packet has its sender's own ID
		bo, bt := ln.blankBoth(ln.omit.Apply(co.frame(i)), ln.omit.Apply(ct.frame(i)))
		if ln.oracleAnswers != nil {
			ln.oracleAnswers[ln.place(l, i)] = string(bo)
		}
		if !bytes.Equal(bo, bt) {
			lines := firstDifference(guard.FrameText(bus.Redis, bo), guard.FrameText(bus.Redis, bt))
			d := other("answers", lines.String())
			d.lines, d.persistent = lines, persistentDifference(bo, bt)
			d.place, d.whole = ln.place(l, i), [2]string{string(bo), string(bt)}
			return d
		}
	}
	var d difference
	if no, nt := len(co.waiting), len(ct.waiting); no != nt {
		d = other("has", fmt.Sprintf("%d answers (%s), not %d (%s)", no, typesOf(co), nt, typesOf(ct)))
	} else if co.closed != ct.closed {
		d = other("is", fmt.Sprintf("%s, not %s", linkStatus(co), linkStatus(ct)))
	}
	return ln.inWindow(d, l, "answers", func(side int) string {
		c := ln.sides[side].links[l.Index()]
		return typesOf(c) + ", " + linkStatus(c)
	})
}

// dropAnswers counts the waiting answers of a closed link, and forgets them. They cannot be compared, because a node discards those that it
// has not written yet.
func (ln *lane) dropAnswers(l busgen.Link) {
	if c := ln.sides[0].links[l.Index()]; c != nil {
		ln.dropped += uint64(len(c.waiting))
	}
	for _, s := range ln.sides {
		if c := s.links[l.Index()]; c != nil {
			c.forget()
		}
	}
}

// inWindow gives a difference its place, so that the oracle can be checked for variation there. It is for an aspect of a link that is compared
// once in each window. shows returns that aspect on one side.
func (ln *lane) inWindow(d difference, l busgen.Link, aspect string, shows func(side int) string) difference {
	if d.none() && ln.oracleAnswers == nil {
		return d
	}
	place := ln.place(l, aspect)
	if ln.oracleAnswers != nil {
		ln.oracleAnswers[place] = shows(0)
	}
	if !d.none() {
		d.place, d.whole = place, [2]string{shows(0), shows(1)}
	}
	return d
}

// place names an aspect or an answer of a link in the current comparison. It is unique within a run, although a link can be dialed
// again and the last window is compared once more at the end.
func (ln *lane) place(l busgen.Link, part any) string {
	return fmt.Sprintf("%s %v in window %d, comparison %d", l, part, ln.waited, ln.comparisons)
}

// persistentDifference returns the differences that would recur in every packet of the two senders: capability flags, extension types and
// the announced address.
func persistentDifference(a, b []byte) (o bus.Omit) {
	pa, errA := guard.Parse(bus.Redis, a)
	pb, errB := guard.Parse(bus.Redis, b)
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

func linkStatus(c *conn) string {
	if c.closed {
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

// firstDifference returns the first line in which two texts differ.
func firstDifference(o, t string) contrast {
	for o != "" || t != "" {
		var a, b string
		a, o, _ = strings.Cut(o, "\n")
		b, t, _ = strings.Cut(t, "\n")
		if a, b = strings.TrimSpace(a), strings.TrimSpace(b); a != b {
			return contrast{a, b}
		}
	}
	return contrast{}
}
