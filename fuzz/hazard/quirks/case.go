package quirks

import (
	"bytes"
	"cmp"
	"iter"
	"slices"

	"github.com/slotdiff/slotdiff/fuzz/hazard/twin"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// MatchCase returns the first quirk of that version which one of a case's [Inputs] matches, or nil. Holds apply only to what puppets
// send, because the real nodes may speak another dialect than the simulated ones.
func (l *List) MatchCase(version string, c *scenario.Case) *Quirk {
	if l == nil {
		return nil
	}
	for f := range twin.Frames(c) {
		list := l
		if f.FromNode {
			list = &List{quirks: l.quirks}
		}
		if q := list.Match(version, inputOf(f)); q != nil {
			return q
		}
	}
	return nil
}

// Explain returns the bug that a reduced case is most likely to show, or nil: the bug of its last packet that matches one. With fatal, a crash or
// a hang is preferred, and otherwise a corruption. Holds are ignored.
func (l *List) Explain(version string, c *scenario.Case, fatal bool) (found *Quirk) {
	if l == nil {
		return nil
	}
	like := &List{quirks: slices.DeleteFunc(slices.Clone(l.quirks), func(q *Quirk) bool { return (q.Effect == "corrupt") == fatal })}
	for in := range Inputs(c) {
		found = cmp.Or(like.Match(version, in), found)
	}
	if found == nil {
		return (&List{quirks: l.quirks}).MatchCase(version, c)
	}
	return found
}

// Inputs yields the packets of a case in the order in which its nodes receive them, with each receiver's state; see package twin. An input
// is valid until the next one.
func Inputs(c *scenario.Case) iter.Seq[*Input] {
	return func(yield func(*Input) bool) {
		for f := range twin.Frames(c) {
			if !yield(inputOf(f)) {
				return
			}
		}
	}
}

func inputOf(f *twin.Frame) *Input {
	in := &Input{Frame: f.Bytes, Subscribed: f.Subscribed}
	in.Look(f.Node, f.Link)
	return in
}

// Look fills in the receiver's state for a packet on a link. If the link belongs to a node other than the header's sender, it rewrites the
// sender, because Redis goes by the link.
func (in *Input) Look(n *cluster.Node, link cluster.LinkID) {
	in.Receiver, in.Master, in.Slotted, in.Orphaned = n.ID(), bus.ID{}, false, false
	in.Dialled, in.Handshake = link != 0 && !link.Inbound(), false
	in.Peers = make(map[bus.ID]Peer, n.Known())
	var owner bus.ID
	for p := range n.Sights() {
		hasLink := p.In == link || p.Out == link
		if link != 0 && !p.Flags.Has(bus.FlagHandshake) && hasLink {
			owner = p.ID // the receiver itself, perhaps
		}
		if p.Myself {
			in.Master, in.Slotted, in.Orphaned = p.Master, !p.Slots.Empty(), p.Flags.Has(bus.FlagReplica) && p.Master.IsZero()
			continue
		}
		if p.Flags.Has(bus.FlagHandshake) {
			in.Handshake = in.Handshake || in.Dialled && p.Out == link
		}
		in.Peers[p.ID] = Peer{
			Replica: p.Flags.Has(bus.FlagReplica), Roleless: !p.Flags.Any(bus.FlagMaster | bus.FlagReplica),
			Failing: p.Flags.Any(bus.FlagFail | bus.FlagPFail),
			Master:  p.Master, ConfigEpoch: p.ConfigEpoch,
		}
	}
	in.setSender(owner)
}

// setSender rewrites the frame's sender, unless sender is zero.
func (in *Input) setSender(sender bus.ID) {
	if !sender.IsZero() && len(in.Frame) >= bus.HeaderLen && bus.View(in.Frame).Sender() != sender {
		in.Frame = bytes.Clone(in.Frame)
		bus.View(in.Frame).SetSender(sender)
	}
}
