package busgen

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/cases"
	fixture "github.com/slotdiff/slotdiff/fixtures/bus"
	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// seed is a packet of the corpus.
type seed struct {
	name string
	// packet has the seed's own values. It is nil if the seed does not parse, and then stands for a plain PING.
	packet *bus.Packet
	// other is the same header as another sender would send it. A field in which the two differ comes from the sender, not from the seed.
	other bus.Header
}

// fill makes p the seed's packet as sent by actor a with header self.
func (s *seed) fill(p *bus.Packet, a int, self *bus.Header) {
	if s.packet == nil {
		p.Header, p.Body = *self, &bus.Ping{}
		return
	}
	*p = *s.packet
	inherit(&p.CurrentEpoch, &s.other.CurrentEpoch, &self.CurrentEpoch)
	inherit(&p.ConfigEpoch, &s.other.ConfigEpoch, &self.ConfigEpoch)
	inherit(&p.Offset, &s.other.Offset, &self.Offset)
	inherit(&p.Sender, &s.other.Sender, &ActorIDs[a])
	inherit(&p.Slots, &s.other.Slots, &self.Slots)
	inherit(&p.ReplicaOf, &s.other.ReplicaOf, &self.ReplicaOf)
	inherit(&p.Reserved, &s.other.Reserved, &self.Reserved)
	inherit(&p.Flags, &s.other.Flags, &self.Flags)
	inherit(&p.State, &s.other.State, &self.State)
	p.Port, p.CPort, p.PPort, p.IP = self.Port, self.CPort, self.PPort, self.IP
	switch b := p.Body.(type) { // mutations change these two bodies in place
	case *bus.Ping:
		p.Body = &bus.Ping{Gossip: slices.Clone(b.Gossip), Exts: slices.Clone(b.Exts)}
	case *bus.Unknown:
		p.Body = &bus.Unknown{Raw: slices.Clip(b.Raw)}
	}
}

func inherit[T comparable](field, other, self *T) {
	if *field != *other {
		*field = *self
	}
}

// leastTTL is the minimum time in seconds that a node stays forgotten. If that ended within an episode, the clock would decide the answers.
const leastTTL = 60

// newSeed parses the same packet from two senders, and points its gossip at a port without a listener.
func newSeed(name string, frame, otherFrame []byte) *seed {
	p, err := guard.Parse(bus.Redis, frame)
	other, otherErr := guard.Parse(bus.Redis, otherFrame)
	if err != nil || otherErr != nil || guard.Try(bus.Redis, frame) != nil {
		return &seed{name: name}
	}
	if b, ok := p.Body.(*bus.Ping); ok {
		for i := range b.Gossip {
			g := &b.Gossip[i]
			g.IP, g.Port, g.CPort = bus.IPFrom("127.0.0.1"), deadPort, deadPort
		}
		for i := range b.Exts {
			if id, ttl, ok := b.ExtForgotten(i); ok && b.Exts[i].Type == bus.ExtForgotten && ttl < leastTTL {
				b.Exts[i] = bus.ForgottenExt(id, leastTTL)
			}
		}
	}
	return &seed{name: name, packet: p, other: other.Header}
}

// seeds are every captured packet and every packet that a case of the suite sends.
var seeds = sync.OnceValue(func() (all []*seed) {
	for _, c := range fixture.Captures() {
		s := newSeed(c.Name, c.Frame, c.Frame)
		if all = append(all, s); s.packet == nil {
			continue
		}
		s.other.Sender = bus.ID{}
		if b, ok := s.packet.Body.(*bus.Ping); ok {
			for i := range b.Gossip {
				b.Gossip[i].ID = OtherIDs[i%len(OtherIDs)]
			}
		}
	}
	loaded, err := scenario.Load(cases.FS)
	if err != nil {
		panic("busgen: " + err.Error())
	}
	return append(all, seedsOf(loaded)...)
})

// seedsOf returns the distinct packets that some cases send.
func seedsOf(loaded []*scenario.Case) (all []*seed) {
	// This header differs from the template of actor p in every field that fill inherits.
	other := bus.Header{CurrentEpoch: 1, ConfigEpoch: 1, Offset: 1, Slots: slots(0, 0), ReplicaOf: NodeID, State: bus.StateFail}
	other.Reserved[0] = 1
	known := map[string]bool{}
	for _, c := range loaded {
		for _, st := range c.Steps() {
			words, lines := packetOf(st)
			key := fmt.Sprint(words, lines)
			if words == nil || known[key] {
				continue
			}
			known[key] = true
			frame, err := guard.Build(Template(ActorP), words, lines)
			if otherFrame, otherErr := guard.Build(other, words, lines); err == nil && otherErr == nil {
				all = append(all, newSeed(c.Name(), frame, otherFrame))
			}
		}
	}
	return all
}

// notOfPacket are the options of send and reply that do not describe the packet.
var notOfPacket = []string{"link=", "cut=", "times=", "within="}

// packetOf returns the words and lines of the packet that a puppet sends in a step. words is nil for any other step.
func packetOf(st *scenario.Step) (words, lines []string) {
	if len(st.Words) < 2 {
		return nil, nil
	}
	verb, _ := st.Words[0].Literal()
	first := map[string]int{"send": 1, "reply": 2}[verb]
	if first == 0 {
		return nil, nil
	}
	for _, w := range st.Words[first:] {
		text, err := w.Expand(CanonicalRef)
		if err != nil {
			return nil, nil
		}
		if !slices.ContainsFunc(notOfPacket, func(option string) bool { return strings.HasPrefix(text, option) }) {
			words = append(words, text)
		}
	}
	for _, line := range st.Input {
		text, err := scenario.ExpandText(line, CanonicalRef)
		if err != nil {
			return nil, nil
		}
		lines = append(lines, text)
	}
	return words, lines
}

// CanonicalRef returns the canonical value of a reference. Cases also call the node a and the puppets p, q and r.
func CanonicalRef(ref scenario.Ref) (string, error) {
	id, port := NodeID, uint16(NodePort)
	if ref.Name != "a" {
		a := slices.Index(ActorNames[:], ref.Name)
		if a < 0 {
			a = ActorU
		}
		id, port = ActorIDs[a], ActorPort(a)
	}
	switch ref.Field {
	case "id":
		return string(id[:]), nil
	case "ip":
		return "127.0.0.1", nil
	case "port":
		return fmt.Sprint(port), nil
	case "cport":
		return fmt.Sprint(port + bus.PortIncrement), nil
	case "addr":
		return fmt.Sprintf("127.0.0.1:%d", port), nil
	}
	return "", fmt.Errorf("a seed case refers to the unsupported actor field %q", ref.Field)
}
