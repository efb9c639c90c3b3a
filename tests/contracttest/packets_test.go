package contracttest

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/slotdiff/slotdiff/app/lever/inprocess"
	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// dialIn gives the core an inbound link.
func (w *world) dialIn(n uint64) cluster.LinkID {
	l := cluster.Inbound(n)
	w.Step(cluster.LinkUp{Link: l, Local: netip.MustParseAddr("127.0.0.1"), Peer: netip.MustParseAddr("127.0.0.2")})
	return l
}

// claim is a valid packet from a known master that would change the node's state.
func claim(x *trial) *bus.Packet {
	p := &bus.Packet{
		Sender: bus.IDFrom(inprocess.NodeID(2)), CurrentEpoch: 100, ConfigEpoch: 100, Port: 7002, CPort: 17002, Flags: bus.FlagMaster,
	}
	p.Slots = slot.Full()
	switch x.IntN(3) {
	case 0:
		p.Type, p.Body = bus.TypeFail, &bus.Fail{About: bus.IDFrom(inprocess.NodeID(3))}
	case 1:
		p.Type, p.Body = bus.TypeUpdate, &bus.Update{ConfigEpoch: 101, Node: bus.IDFrom(inprocess.NodeID(3)), Slots: slot.Full()}
	default:
		body := &bus.Ping{}
		for range x.IntN(3) {
			body.Gossip = append(body.Gossip, bus.Gossip{ID: bus.IDFrom(inprocess.NodeID(3)), Flags: bus.FlagMaster | bus.FlagFail, IP: bus.IPFrom("127.0.0.4"), Port: 7003, CPort: 17003})
		}
		p.Type, p.Body = bus.TypePing, body
	}
	return p.Seal()
}

// corrupt makes one field of a valid packet wrong. The length field always matches the real length, as in any frame that a node reads.
func corrupt(x *trial, b []byte) ([]byte, string) {
	v := bus.View(b)
	resize := func(n int) []byte {
		out := make([]byte, n)
		copy(out, b)
		bus.View(out).SetTotLen(n)
		return out
	}
	typ := v.Type()
	switch x.IntN(6) {
	case 0:
		version := uint16(x.UintN(1 << 16))
		if version == 1 {
			version = 0
		}
		v.SetVer(version)
		return b, fmt.Sprintf("version %d", version)
	case 1: // a known type with a different length
		wrong := bus.TypeFail
		if typ == wrong {
			wrong = bus.TypeUpdate
		}
		v.SetType(wrong)
		return b, fmt.Sprintf("type %s", wrong)
	case 2: // an unknown type; its epochs are still read, so they must bring no news
		v.SetType(bus.Type(bus.TypeCount + x.IntN(1000)))
		v.SetCurrentEpoch(0)
		v.SetConfigEpoch(0)
		return b, "a type that there is not"
	case 3:
		n := bus.PrefixLen + 1 + x.IntN(len(b)-bus.PrefixLen-1)
		return resize(n), fmt.Sprintf("%d of %d bytes", n, len(b))
	case 4:
		n := len(b) + 1 + x.IntN(300)
		return resize(n), fmt.Sprintf("%d bytes instead of %d", n, len(b))
	default:
		if typ != bus.TypePing {
			b[x.IntN(4)] ^= 0x20
			return b, "signature"
		}
		n := v.Count() + 1 + int(x.UintN(1000))
		v.SetCount(n)
		return b, fmt.Sprintf("%d gossip entries", n)
	}
}

// U009: a packet with a wrong type, length or version changes nothing, is not answered, and does not crash the node. The intact packet
// takes effect.
func malformedPacketsChangeNothing(x *trial) {
	w := x.start(plainConf, "cluster-node-timeout 60000")
	pkt := claim(x)
	legal := pkt.Append(nil)
	frame, what := corrupt(x, slices.Clone(legal))
	x.given("%s with a wrong field: %s", pkt.Type, what)
	link := w.dialIn(1)
	w.Settle()
	before := string(w.Core.AppendConfig(nil))
	state := w.Core.State()
	w.Step(cluster.Recv{Link: link, Frame: frame})
	rd := w.Core.Ready()
	x.got("%d sent, %d closed", len(rd.Send), len(rd.Close))
	x.must(len(rd.Send) == 0 && len(rd.Data) == 0 && len(rd.Dial) == 0 && rd.Persist == nil, "it has effects: %+v", rd)
	x.must(before == string(w.Core.AppendConfig(nil)) && w.Core.State() == state, "it changes what the node knows:\n%s", w.Core.AppendConfig(nil))
	w.Step(cluster.Recv{Link: w.dialIn(2), Frame: legal})
	w.Settle()
	x.must(before != string(w.Core.AppendConfig(nil)), "the packet is not believed without the fault either")
}

var plainConf = func() string {
	p := inprocess.Plan{Cuts: [6]uint16{4000, 8000, 12000, 12000, 12000, 12000}, Owners: [7]uint8{2, 12, 13, 14, 14, 14, 14}}
	return p.Conf()
}()
