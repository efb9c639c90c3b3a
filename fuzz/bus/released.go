package bus

import (
	"crypto/sha256"

	"github.com/slotdiff/slotdiff/fuzz/bus/internal/buscase"
	"github.com/slotdiff/slotdiff/fuzz/bus/internal/busgen"
	"github.com/slotdiff/slotdiff/fuzz/quirks"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// This file has the generator's exported API, which the engine does not use. Its types are not aliases, because every name that package
// busgen exports to the engine would then become a promise.

// MaxPackets bounds the number of packets in an episode.
const MaxPackets = busgen.MaxPackets

// Do is the kind of an op.
type Do uint8

// The kinds of ops.
const (
	DoSend   = Do(busgen.DoSend)   // write bytes to a link
	DoDial   = Do(busgen.DoDial)   // open the link, closing an older one of that name
	DoClose  = Do(busgen.DoClose)  // close it
	DoAdmin  = Do(busgen.DoAdmin)  // a client's command to the node
	DoSettle = Do(busgen.DoSettle) // wait until the node has made its pending dials
	DoLook   = Do(busgen.DoLook)   // compare the state of both sides
)

// Which selects one of an actor's links.
type Which uint8

// The links of an actor.
const (
	Out  = Which(busgen.Out)  // "out"
	Out2 = Which(busgen.Out2) // "out2", a second one at the same time
	In   = Which(busgen.In)   // "in": dialed by the node
)

// String returns the link's name in a case.
func (w Which) String() string { return busgen.Which(w).String() }

// Link names one of an actor's links.
type Link struct {
	Actor int
	Which Which
}

// String returns the actor and the link's name, as in "p/out".
func (l Link) String() string { return l.unwrap().String() }

func (l Link) unwrap() busgen.Link { return busgen.Link{Actor: l.Actor, Which: busgen.Which(l.Which)} }

// Op is one operation of an episode. Its fields are those of [busgen.Op].
type Op struct {
	Do    Do
	Link  Link
	Frame []byte
	Cuts  []int
	Times int
	Args  []string
	Flood bool
	// generated is the op as the generator made it.
	generated busgen.Op
}

// Tag says where a packet comes from, for reports: "packet:PING+slots", "seed:ping_full".
func (op *Op) Tag() string { return op.generated.Tag() }

// Episode is the sequence of ops that one seed generates. Its fields are those of [busgen.Episode], where Hunt is called Solo.
type Episode struct {
	Seed    uint64
	Met     []int
	Ops     []Op
	Hunt    bool
	Dialect bus.Dialect
	Held    map[string]uint64
	Tokens  map[string]bool
}

// Packets counts the packets of an episode's ops.
func (e *Episode) Packets() (n uint64) { return e.unwrap().Packets() }

// Digest returns the SHA-256 of all ops.
func (e *Episode) Digest() (sum [sha256.Size]byte) { return e.unwrap().Digest() }

func wrap(e *busgen.Episode) *Episode {
	out := &Episode{Seed: e.Seed, Met: e.Met, Hunt: e.Solo, Dialect: e.Dialect, Held: e.Held, Tokens: e.Tokens}
	for _, op := range e.Ops {
		link := Link{op.Link.Actor, Which(op.Link.Which)}
		out.Ops = append(out.Ops, Op{Do(op.Do), link, op.Frame, op.Cuts, op.Times, op.Args, op.Flood, op})
	}
	return out
}

func (e *Episode) unwrap() *busgen.Episode {
	out := &busgen.Episode{Seed: e.Seed, Met: e.Met, Solo: e.Hunt, Dialect: e.Dialect}
	for _, op := range e.Ops {
		out.Ops = append(out.Ops, busgen.Op{
			Do: busgen.Do(op.Do), Link: op.Link.unwrap(), Frame: op.Frame, Cuts: op.Cuts, Times: op.Times, Args: op.Args, Flood: op.Flood,
		})
	}
	return out
}

// Generate makes the episode of a seed. A solo episode also has the inputs that are unsafe for Redis, and is for the target alone.
func Generate(seed uint64, alone bool, known *quirks.List) *Episode {
	return wrap(busgen.Generate(seed, alone, known))
}

// FromRecipe makes an episode from a recipe with one byte per choice, which `go test -fuzz` can mutate.
func FromRecipe(recipe []byte) *Episode { return wrap(busgen.FromRecipe(recipe)) }

// Case renders an episode as a case that starts from nothing and ends with the node's state. The second argument is nil.
func Case(e *Episode, _ *struct{}) *scenario.Case { return caseOf(e.unwrap(), nil, nil, &gaps{}) }

// Spell returns the words and lines of a puppet's send step that produce exactly the bytes of a canonical frame.
func Spell(a int, frame []byte) (words, lines []string) { return buscase.Spell(bus.Redis, a, frame) }
