package busgen

import (
	"bytes"
	"crypto/sha256"
	"fmt"

	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// Do is the kind of an op.
type Do uint8

// The kinds of ops.
const (
	DoSend   Do = iota // write bytes to a link
	DoDial             // open the link, closing an older one of that name
	DoClose            // close it
	DoAdmin            // a client's command to the node
	DoSettle           // wait until the node has made its pending dials
	DoLook             // compare the state of both sides
)

// Link names one of an actor's links.
type Link struct {
	Actor int
	Which Which
}

// Which selects one of an actor's links.
type Which uint8

// The links of an actor.
const (
	Out  Which = iota // "out"
	Out2              // "out2", a second one at the same time
	In                // "in": dialed by the node
)

// linkKinds is the number of links per actor, and LinkCount the total.
const (
	linkKinds = int(In) + 1
	LinkCount = ActorCount * linkKinds
)

// Index numbers the links of all actors from 0.
func (l Link) Index() int { return l.Actor*linkKinds + int(l.Which) }

// LinkAt returns the link with an index.
func LinkAt(i int) Link { return Link{i / linkKinds, Which(i % linkKinds)} }

// LinkSet is a set of links by index.
type LinkSet uint16

// Has reports whether l is in the set.
func (s LinkSet) Has(l Link) bool { return s&(1<<l.Index()) != 0 }

// Add puts l into the set.
func (s *LinkSet) Add(l Link) { *s |= Only(l) }

// Only returns the set of l alone.
func Only(l Link) LinkSet { return 1 << l.Index() }

// String returns the actor and the link's name, as in "p/out".
func (l Link) String() string { return ActorNames[l.Actor] + "/" + l.Which.String() }

// String returns the link's name in a case.
func (w Which) String() string { return [...]string{"out", "out2", "in"}[w] }

// Op is one operation of an episode.
type Op struct {
	Do   Do
	Link Link
	// Frame is what DoSend writes, canonical. It may hold less or more than a packet.
	Frame []byte
	// Cuts are offsets at which Frame is written in pieces.
	Cuts []int
	// Times is how often Frame is written. Zero means once.
	Times int
	// Args is the command of DoAdmin, with canonical ids and ports.
	Args []string
	// Flood is set if the order relative to other links does not matter, so no fence is needed in between.
	Flood bool
	plan  plan // how the packet was generated
	// Hazards are the rules of the model that the op of a solo episode breaks.
	Hazards []Hazard
}

// Tag says where a packet comes from, for reports: "packet:PING+slots", "seed:ping_full".
func (op *Op) Tag() string { return op.plan.String() }

// Episode is the sequence of ops that one seed generates.
type Episode struct {
	Seed uint64
	// Met are the actors that the node meets before the first op.
	Met []int
	Ops []Op
	// Solo is set if the episode has inputs that are unsafe for Redis. It goes to the target alone, and only survival is judged.
	Solo bool
	// Dialect is the bus dialect that the nodes speak.
	Dialect bus.Dialect
	// Held counts the ops that were discarded because of their effect on Redis, by reason.
	Held map[string]uint64
	// Tokens is the coverage that the model reached during generation.
	Tokens map[string]bool
	// Fault is set if the model has panicked or looped on the last op. The episode is then a solo one.
	Fault *guard.Bug
	// done caches the script of Ops. Code that changes Ops must use [Episode.With].
	done *Script
	mem  *arena
}

// With returns a copy of the episode with other ops and actors.
func (e *Episode) With(ops []Op, met []int) *Episode {
	out := *e
	out.Ops, out.Met, out.done = ops, met, nil
	return &out
}

// Free releases the memory of a generated episode. None of its frames may be used afterwards.
func (e *Episode) Free() { e.mem.free() }

// Packets counts the packets of an episode's ops.
func (e *Episode) Packets() (n uint64) {
	for i := range e.Ops {
		if e.Ops[i].Do == DoSend {
			n += uint64(max(1, e.Ops[i].Times))
		}
	}
	return n
}

// Digest returns the SHA-256 of all ops.
func (e *Episode) Digest() (sum [sha256.Size]byte) {
	h := sha256.New()
	fmt.Fprintf(h, "met=%v hunt=%v\n", e.Met, e.Solo) // stored digests depend on these words
	for i := range e.Ops {
		op := &e.Ops[i]
		fmt.Fprintf(h, "%d %d %d %v %d %q\n", op.Do, op.Link.Index(), len(op.Frame), op.Cuts, op.Times, op.Args)
		h.Write(op.Frame)
	}
	h.Sum(sum[:0])
	return sum
}

// Ports are the real client ports of the actors.
type Ports [ActorCount]uint16

// real maps a canonical client or bus port to the real one. It returns other ports unchanged.
func (p *Ports) real(port uint16) uint16 {
	switch {
	case port >= actorPort0 && port < actorPort0+ActorCount:
		return p[port-actorPort0]
	case port >= actorPort0+bus.PortIncrement && port < actorPort0+bus.PortIncrement+ActorCount:
		return p[port-actorPort0-bus.PortIncrement] + bus.PortIncrement
	}
	return port
}

// Bindings are the real values of the canonical ports and IDs, for one side and one run.
type Bindings struct {
	Ports *Ports
	ID    bus.ID // of the node
	Mark  [len(Mark)]byte
}

// Localize appends a canonical frame to dst with real ports and IDs. In bytes after the first packet it replaces only IDs.
func Localize(dst, frame []byte, t *Bindings) []byte {
	start := len(dst)
	dst = append(dst, frame...)
	b := dst[start:]
	v := bus.View(b)
	if !v.Whole() { // the rest may follow
		v = make(bus.View, bus.HeaderLen)
		copy(v, b)
	}
	v.SetPort(t.Ports.real(v.Port()))
	v.SetCPort(t.Ports.real(v.CPort()))
	if len(b) < len(v) {
		copy(b, v)
	} else if v.Type().Gossips() {
		for i := range v.Entries() {
			e := v.Entry(i)
			e.SetPort(t.Ports.real(e.Port()))
			e.SetCPort(t.Ports.real(e.CPort()))
		}
	}
	t.replaceIDs(b)
	return dst
}

var markBytes = []byte(Mark)

// replaceIDs replaces canonical IDs with real ones.
func (t *Bindings) replaceIDs(b []byte) {
	const head = bus.IDLen - len(Mark)
	for at := 0; ; at += len(Mark) {
		i := bytes.Index(b[at:], markBytes)
		if i < 0 {
			return
		}
		at += i
		if at >= head && bytes.Equal(b[at-head:at], NodeID[:head]) {
			copy(b[at-head:], t.ID[:])
			continue
		}
		copy(b[at:], t.Mark[:])
	}
}

// LocalArgs returns a command with real IDs.
func (t *Bindings) LocalArgs(args []string) (local []string) {
	for _, arg := range args {
		b := []byte(arg)
		t.replaceIDs(b)
		local = append(local, string(b))
	}
	return local
}
