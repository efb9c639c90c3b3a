package busgen

import (
	"math"
	"math/rand/v2"
	"strings"

	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// source supplies all random choices of an episode, from a seed or from a recipe with one byte per choice.
type source struct {
	pcg      *rand.PCG
	recipe   []byte
	byRecipe bool
}

func fromSeed(seed uint64) *source { return &source{pcg: rand.NewPCG(seed, 0x62757366757a7a)} }

func fromRecipe(b []byte) *source {
	return &source{pcg: rand.NewPCG(1, 2), recipe: b, byRecipe: true}
}

// Uint64 puts a recipe's next byte into the highest bits, which decide a choice. After the end of the recipe that byte is 0.
func (s *source) Uint64() uint64 {
	v := s.pcg.Uint64()
	if !s.byRecipe {
		return v
	}
	var b byte
	if len(s.recipe) > 0 {
		b, s.recipe = s.recipe[0], s.recipe[1:]
	}
	return uint64(b)<<56 | v>>8
}

// exhausted reports whether a recipe has been used up.
func (s *source) exhausted() bool { return s.byRecipe && len(s.recipe) == 0 }

// rng makes random choices and typed values.
type rng struct {
	rnd *rand.Rand
	// safe excludes names, addresses and shard IDs that Redis cannot load again from its nodes.conf.
	safe bool
	// valkey puts the extensions of that dialect in the place of the secret.
	valkey bool
}

// Intn returns a number in [0, n).
func (c *rng) Intn(n int) int { return c.rnd.IntN(n) }

func (c *rng) oneIn(in int) bool { return c.Intn(in) == 0 }

func pick[T any](c *rng, from []T) T { return from[c.Intn(len(from))] }

// id returns a node ID: usually a known one, rarely an invalid one.
func (c *rng) id() bus.ID {
	switch n := c.Intn(20); {
	case n < 8:
		return ActorIDs[c.Intn(3)]
	case n < 10:
		return ActorIDs[ActorU]
	case n < 12:
		return NodeID
	case n < 17:
		return pick(c, OtherIDs)
	case n < 18 && !c.safe:
		return pick(c, oddIDs)
	case n < 18:
		return pick(c, oddIDs[1:])
	case n < 19:
		return bus.ID{}
	}
	id := ActorIDs[c.Intn(ActorCount)]
	replacements := []byte("0fgA \n\x00\xff")
	if c.safe { // 'g' is valid in gossip, although no node has it
		replacements = []byte("0fA \n\x00\xff")
	}
	id[c.Intn(len(id))] = pick(c, replacements)
	return id
}

// ip returns a loopback address, no address, or one that can be neither dialed nor resolved: for an IPv6 address with an unknown zone,
// glibc fails before it asks a name server.
func (c *rng) ip() bus.IP {
	most := 16
	if c.safe {
		most = 14
	}
	switch n := c.Intn(most); {
	case n < 6:
		return bus.IP{}
	case n < 12:
		return bus.IPFrom("127.0.0.1")
	case n < 13:
		return bus.IPFrom("127.0.0.2")
	case n < 14:
		return bus.IPFrom("::1")
	case n < 15:
		return bus.IPFrom(pick(c, []string{"::1%x y", "::1%\n", "::1%,", "::1%x@1", "::1%=", "::1%\x7f"}))
	}
	return bus.IPFrom("::1%" + strings.Repeat("x", bus.IPLen-4)) // no NUL at all
}

// address returns the ports of the node with that ID, or ports without a listener. It never returns 0: Redis would show it, which breaks an
// invariant on both sides and hides the real finding.
func (c *rng) address(id bus.ID) (port, cport uint16) {
	switch n := c.Intn(8); {
	case n < 4:
		if a := actorOf(id); a >= 0 {
			return ActorPort(a), ActorPort(a) + bus.PortIncrement
		}
		return deadPort, deadPort
	case n < 7:
		return deadPort, deadPort + 1
	}
	return pick(c, []uint16{deadPort, 65535}), pick(c, []uint16{deadPort, deadPort + 1, 65535})
}

// slots returns a few ranges that overlap those of other nodes.
func (c *rng) slots() (s slot.Set) {
	switch n := c.Intn(48); {
	case n < 8:
	case n < 43:
		for range 1 + c.Intn(3) {
			lo := uint16(pick(c, []int{0, 1, 99, 100, 101, 199, 200, 250, 5000, 5099, 10000, 16000, 16382}))
			s.AddRange(lo, min(lo+uint16(pick(c, []int{0, 0, 1, 7, 100, 300})), slot.Count-2))
		}
	case n < 47:
		s.Add(slot.Count - 1)
	default:
		s.AddRange(0, slot.Count-2)
	}
	return s
}

func (c *rng) nodeFlags() bus.NodeFlags {
	f := pick(c, []bus.NodeFlags{bus.FlagMaster, bus.FlagMaster, bus.FlagReplica, bus.FlagReplica, bus.FlagMaster | bus.FlagReplica, 0})
	for range c.Intn(3) {
		f |= 1 << c.Intn(16)
	}
	return f
}

func (c *rng) messageFlags() bus.MFlags {
	m := bus.MFlags{pick(c, []byte{0, 0, 4, 4, 4, 1, 5, 2, 7, 8, 255})}
	if c.oneIn(8) {
		m[1+c.Intn(2)] = byte(c.Intn(256))
	}
	return m
}

// packetType favors the types that change the most state.
func (c *rng) packetType() bus.Type {
	switch n := c.Intn(24); {
	case n < 9:
		return bus.TypePing
	case n < 12:
		return bus.TypePong
	case n < 13:
		return bus.TypeMeet
	case n < 14:
		return bus.Type(pick(c, []uint16{bus.TypeCount, bus.TypeCount + 1, 255, 256, 0x8004, 65535}))
	}
	return bus.Type(3 + c.Intn(bus.TypeCount-3))
}

// epoch returns a small number, or one near a 32-bit or 64-bit limit.
func (c *rng) epoch() uint64 {
	switch n := c.Intn(16); {
	case n < 13:
		return uint64(c.Intn(12))
	case n < 14:
		return 1<<63 - 2 + uint64(c.Intn(4))
	case n < 15:
		return 1<<32 - 1 + uint64(c.Intn(2))
	case c.safe:
		return 1<<64 - 1000 - uint64(c.Intn(4))
	}
	return 1<<64 - 1 - uint64(c.Intn(4))
}

// boundary returns a number of width bits, usually at a limit of a signed or unsigned integer.
func (c *rng) boundary(width int) uint64 {
	end := uint64(1) << width
	return pick(c, []uint64{0, 1, end/2 - 1, end / 2, end - 2, end - 1, c.rnd.Uint64N(end), c.rnd.Uint64N(end)})
}

func (c *rng) small16() uint16 {
	return pick(c, []uint16{0, 1, 2, 3, 7, 8, 40, 104, 255, 256, 65535})
}

func (c *rng) small32() uint32 {
	return pick(c, []uint32{0, 1, 8, 1e9, 2256, 2360, 1<<31 - 1, 1<<32 - 1})
}

// gossip returns an entry about any node.
func (c *rng) gossip() bus.Gossip {
	g := bus.Gossip{
		ID: c.id(), PingSent: c.small32(), PongReceived: c.small32(), IP: c.ip(), Flags: c.nodeFlags(), PPort: c.small16(),
		Unused: c.small16(),
	}
	g.Port, g.CPort = c.address(g.ID)
	if g.IP == (bus.IP{}) {
		g.IP = bus.IPFrom("127.0.0.1")
	}
	if c.safe {
		g.Flags &^= bus.FlagMyself
	}
	return g
}

// anyExtTypes has each extension of Redis, the first number after them, and two numbers that are far from any known one.
var anyExtTypes = func() (all []bus.ExtType) {
	for t := range bus.ExtType(bus.ExtCount + 1) {
		all = append(all, t)
	}
	return append(all, 77, math.MaxUint16)
}()

// extension returns a valid extension of a known type, or a well-framed one with any payload.
func (c *rng) extension() bus.Extension {
	if c.valkey && c.oneIn(3) {
		return c.valkeyExtension()
	}
	switch c.Intn(9) {
	case 0, 1:
		return bus.HostnameExt(c.name())
	case 2:
		return bus.NodenameExt(c.name())
	case 3:
		return bus.ForgottenExt(c.id(), pick(c, []uint64{60, 600, 1 << 31, 1 << 32, 1 << 40}))
	case 4, 5:
		if id := c.id(); !c.safe || id.Valid() {
			return bus.ShardIDExt(id)
		}
		return bus.ShardIDExt(ActorIDs[ActorP])
	case 6:
		if c.valkey {
			return c.valkeyExtension()
		}
		return bus.SecretExt(c.id())
	}
	e := bus.Extension{Unused: c.small16(), Type: pick(c, anyExtTypes)}
	if c.valkey && !c.safe && c.oneIn(2) {
		e.Type = pick(c, valkeyExts.Exts)
	} else if c.valkey && c.safe && isValkeyExt(e) {
		e.Type = bus.ValkeyExtCount
	}
	e.Payload = make([]byte, 8*c.Intn(12))
	alphabet := []byte{0, 'a', 'b', '1', 0xff, ' '}
	if c.safe { // another release may take a name that the model ignores, and a blank would break its CLUSTER NODES
		alphabet[5] = '-'
	}
	for i := range e.Payload {
		e.Payload[i] = pick(c, alphabet)
	}
	e.Length = uint32(bus.ExtHeaderLen + len(e.Payload))
	return e
}

// name returns a hostname or node name, occasionally an invalid one.
func (c *rng) name() string {
	switch n := c.Intn(16); {
	case n < 10:
		return pick(c, []string{"", "h.example", "h", "other.example", "h-1_2"})
	case n < 11:
		return string(make([]byte, 255)) // an empty name with padding
	case n < 12:
		return strings.Repeat("h", pick(c, []int{63, 254, 255, 256, 300}))
	case c.safe:
		return "x" + string(pick(c, []byte("/.`_\x80\xc3\xff"))) + "y"
	}
	return "x" + string(pick(c, []byte(" \n\r\t,=@:;#\"'\\$%&!()*+<>?[]^`{|}~/\x01\x7f\x80\xc3\xff"))) + "y"
}
