package bus_test

import (
	"testing"

	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// What a view reads and writes is what the codec does.
func TestView(t *testing.T) {
	pkt := &bus.Packet{
		Port: 1, Type: bus.TypePong, CurrentEpoch: 2, ConfigEpoch: 3, Offset: 4, Sender: bus.IDFrom("a"), ReplicaOf: bus.IDFrom("b"),
		IP: bus.IPFrom("127.0.0.1"), PPort: 5, CPort: 6, Flags: bus.FlagMaster, State: bus.StateFail, MFlags: bus.MFlags{bus.MFlagPaused},
		Body: &bus.Ping{Gossip: []bus.Gossip{{ID: bus.IDFrom("c"), Port: 7, CPort: 8, Flags: bus.FlagPFail}, {ID: bus.IDFrom("d")}}},
	}
	frame := pkt.Seal().Append(nil)
	v := bus.View(frame)
	read := func() bus.Header {
		h := pkt.Header
		h.TotLen, h.Ver, h.Port, h.Type, h.Count = v.TotLen(), v.Ver(), v.Port(), v.Type(), uint16(v.Count())
		h.CurrentEpoch, h.ConfigEpoch, h.Offset, h.Sender, h.ReplicaOf = v.CurrentEpoch(), v.ConfigEpoch(), v.Offset(), v.Sender(), v.ReplicaOf()
		h.Extensions, h.CPort, h.Flags = uint16(v.Extensions()), v.CPort(), v.Flags()
		return h
	}
	if got := read(); got != pkt.Header || !v.Whole() || v[:bus.HeaderLen-1].Whole() {
		t.Errorf("read %+v, want %+v", got, pkt.Header)
	}
	if e := v.Entry(0); v.Entries() != 2 || e.ID() != bus.IDFrom("c") || e.Port() != 7 || e.CPort() != 8 || e.Flags() != bus.FlagPFail || v.GossipEnd() != len(frame) {
		t.Errorf("%d entries until %d, the first: %s %d %d %v", v.Entries(), v.GossipEnd(), e.ID(), e.Port(), e.CPort(), e.Flags())
	}
	if cut := v[:len(v)-1]; cut.Entries() != 1 {
		t.Errorf("%d whole entries in a packet that ends in the second", cut.Entries())
	}

	var owned slot.Set
	owned.Add(5)
	from := &bus.Packet{Port: 21, IP: bus.IPFrom("127.0.0.2"), PPort: 22, CPort: 23}
	change := func() {
		v.SetPort(11)
		v.SetType(bus.TypePing)
		v.SetCurrentEpoch(12)
		v.SetConfigEpoch(13)
		v.SetOffset(14)
		v.SetSender(bus.IDFrom("e"))
		v.SetReplicaOf(bus.IDFrom("f"))
		v.SetSlots(&owned)
		v.SetCPort(15)
		v.SetFlags(bus.FlagReplica)
		v.SetState(bus.StateOK)
		v.ClearMFlags(bus.MFlagPaused)
		e := v.Entry(1)
		e.SetPort(16)
		e.SetCPort(17)
		e.SetFlags(bus.FlagFail)
	}
	if n := testing.AllocsPerRun(10, change); n != 0 {
		t.Errorf("changing fields allocates %v times", n)
	}
	got, err := bus.Parse(frame)
	if err != nil {
		t.Fatal(err)
	}
	want := pkt.Header
	want.Port, want.Type, want.CurrentEpoch, want.ConfigEpoch, want.Offset = 11, bus.TypePing, 12, 13, 14
	want.Sender, want.ReplicaOf, want.Slots, want.CPort, want.Flags = bus.IDFrom("e"), bus.IDFrom("f"), owned, 15, bus.FlagReplica
	want.State, want.MFlags = bus.StateOK, bus.MFlags{}
	if e := got.Body.(*bus.Ping).Gossip[1]; got.Header != want || e.Port != 16 || e.CPort != 17 || e.Flags != bus.FlagFail {
		t.Errorf("wrote %+v and %+v, want %+v", got.Header, e, want)
	}
	if b := v.SlotBytes(); len(b) != bus.SlotsLen || b[0] != 1<<5 {
		t.Errorf("%d bytes of slots, the first %#x", len(b), b[0])
	}

	v.CopyAddress(from.Seal().Append(nil))
	want.Port, want.IP, want.PPort, want.CPort = 21, bus.IPFrom("127.0.0.2"), 22, 23
	if got, err = bus.Parse(frame); err != nil || got.Header != want {
		t.Errorf("with another address: %+v, %v, want %+v", got, err, want)
	}
	v.SetVer(9)
	v.SetCount(0)
	v.SetExtensions(4)
	v.SetTotLen(bus.HeaderLen)
	if got, err = bus.Parse(frame[:bus.HeaderLen]); err != nil || got.Ver != 9 || got.Count != 0 || got.Extensions != 4 {
		t.Errorf("the header alone: %+v, %v", got, err)
	}
}

func TestIsAddress(t *testing.T) {
	header, gossip := 0, 0
	for i := range bus.HeaderLen + bus.GossipLen {
		if bus.IsAddress(i) && i < bus.HeaderLen {
			header++
		} else if bus.IsAddress(i) {
			gossip++
		}
	}
	if header != bus.IPLen+3*2 || gossip != bus.IPLen+4*2 {
		t.Errorf("%d bytes of addresses in the header, %d in a gossip entry", header, gossip)
	}
}
