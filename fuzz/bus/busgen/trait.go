package busgen

import (
	"math"
	"math/bits"
	"slices"

	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// Trait is a property of an op by which it can be left out: "PING, gossip flag 4".
type Trait struct {
	// typ is the packet's type, or empty for any type.
	typ, part string
	value     int
}

// anyCommand is the typ of the traits of commands.
const anyCommand = "command"

// idKind says whom an ID names, as far as that is known without the node's state.
func idKind(id bus.ID) int {
	switch {
	case id.IsZero():
		return 0
	case id == NodeID:
		return 1
	case id == ActorIDs[ActorU]:
		return 2
	case actorOf(id) >= 0:
		return 3
	case id.Valid():
		return 4
	}
	return 5
}

// magnitude sorts a number into zero, one, a few, and each further byte that it needs.
func magnitude(n uint64) int {
	if n < 2 {
		return int(n)
	}
	return 1 + (bits.Len64(n)+7)/8
}

// TraitsOf appends the traits of a command or of a packet, the narrow ones first.
func TraitsOf(list []Trait, d bus.Dialect, args []string, frame []byte) []Trait {
	if len(args) > 1 {
		return append(list, Trait{anyCommand, args[1], 0})
	}
	if len(frame) == 0 {
		return list
	}
	typ, first := "frame", len(list)
	if v := bus.View(frame); v.Whole() {
		typ = TypeToken(v.Type())
	}
	add := func(part string, value int) { list = append(list, Trait{typ, part, value}) }
	if rule := guard.Check(d, frame).Rule; rule != bus.RuleNone {
		add(rule.String(), 0)
	}
	if p, err := guard.Parse(bus.Redis, frame); err == nil {
		bodyTraits(p.Body, add)
		headerTraits(&p.Header, add)
	}
	for _, t := range list[first:] {
		list = append(list, Trait{"", t.part, t.value})
	}
	return append(list, Trait{typ: typ})
}

func bitTraits(part string, flags uint16, add func(string, int)) {
	for ; flags != 0; flags &= flags - 1 {
		add(part, bits.TrailingZeros16(flags))
	}
}

func headerTraits(h *bus.Header, add func(string, int)) {
	add("sender", idKind(h.Sender))
	add("replicaof", idKind(h.ReplicaOf))
	add("current epoch", magnitude(h.CurrentEpoch))
	add("config epoch", magnitude(h.ConfigEpoch))
	add("offset", magnitude(h.Offset))
	add("slots", magnitude(uint64(h.Slots.Len())))
	add("state", magnitude(uint64(h.State)))
	add("pport", magnitude(uint64(h.PPort)))
	bitTraits("flag", uint16(h.Flags), add)
	bitTraits("message flag", uint16(h.MFlags[0]), add)
	if h.IP != (bus.IP{}) {
		add("ip", 0)
	}
	if h.Slots.Has(slot.Count - 1) {
		add("last slot", 0)
	}
}

func bodyTraits(body bus.Body, add func(string, int)) {
	switch b := body.(type) {
	case *bus.Ping:
		add("gossip entries", magnitude(uint64(len(b.Gossip))))
		for i := range b.Gossip {
			add("gossip about", idKind(b.Gossip[i].ID))
			bitTraits("gossip flag", uint16(b.Gossip[i].Flags), add)
		}
		for _, ext := range b.Exts {
			add("extension", int(ext.Type))
			add("extension length", magnitude(uint64(len(ext.Payload))))
		}
	case *bus.Fail:
		add("about", idKind(b.About))
	case *bus.Update:
		add("about", idKind(b.Node))
		add("updated slots", magnitude(uint64(b.Slots.Len())))
	case *bus.Publish:
		add("channel length", magnitude(uint64(len(b.Channel))))
		add("message length", magnitude(uint64(len(b.Message))))
	case *bus.Module:
		add("payload length", magnitude(uint64(len(b.Payload))))
	}
}

// Hazard is a rule of the model that an op breaks, with the circumstances in which it does. One rule can stand for several bugs.
type Hazard struct {
	Rule, Circumstances string
}

// circumstances describes an op by its type and by the sender's role in the node's view. For a malformed packet, its counts matter instead.
func (c *scheduler) circumstances(op *Op) string {
	v := bus.View(op.Frame)
	if op.Do != DoSend || !v.Whole() {
		return ""
	}
	typ := v.Type()
	if typ.Gossips() {
		typ = bus.TypePing // PING, PONG and MEET share their code
	}
	role := "a stranger"
	switch sender, known := c.n.See(v.Sender()); {
	case c.dialect.Check(op.Frame).Rule.Unsafe() && v.Count() > math.MaxUint8:
		role = "anyone, with a large count"
	case c.dialect.Check(op.Frame).Rule.Unsafe():
		role = "anyone"
	case !known:
	case sender.Myself:
		role = "the node itself"
	case sender.Flags.Has(bus.FlagReplica):
		role = "a replica"
	default:
		role = "a master"
	}
	return TypeToken(typ) + " from " + role
}

// hazards returns the rules of an effect that say something about the target, and not only that two sides cannot be compared.
func (e *effect) hazards(circumstances string) (list []Hazard) {
	for _, rule := range e.unsafe {
		onlyIncomparable := rule == oneRead || rule == cutShort || rule == byClock || bugs.IsSimulated(rule)
		if h := (Hazard{rule, circumstances}); !onlyIncomparable && !slices.Contains(list, h) {
			list = append(list, h)
		}
	}
	return list
}

// HazardsAfter performs steps on a model that has met some actors, and returns the hazards of the last one. There are none if the model fails.
func HazardsAfter(d bus.Dialect, met []int, steps []Step) []Hazard {
	var last []Hazard
	fault := (&Episode{Met: met, Dialect: d}).onModel(func(c *scheduler) {
		c.coverage.muted = true
		for _, st := range steps {
			op := &Op{Do: st.Do, Link: st.Link, Frame: st.Frame, Times: st.Times, Args: st.Args}
			circumstances := c.circumstances(op)
			eff := c.perform(op)
			last = eff.hazards(circumstances)
		}
	})
	if fault != nil {
		return nil
	}
	return last
}
