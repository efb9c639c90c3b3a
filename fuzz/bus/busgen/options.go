package busgen

import (
	"github.com/slotdiff/slotdiff/fuzz/hazard/quirks"
	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// Options restrict what an episode may contain.
type Options struct {
	// Solo makes an episode for the target alone; see [Episode.Solo].
	Solo bool
	// Bytewise makes a solo episode change single bytes instead of fields.
	Bytewise bool
	// Detour is what not even a solo episode may contain. With Untainted, that includes the rules which corrupt the target.
	Detour    Detour
	Untainted bool
	Quirks    *quirks.List
	Gaps      Gaps
	// Dialect is the bus dialect that the nodes speak. Shared is set if the target and the oracle speak different dialects.
	Dialect bus.Dialect
	Shared  bool
	// Reference is the server whose bugs a compared episode avoids where the model lacks them. The zero value means the recorded release.
	Reference oracle.Identity
}

// Gaps are the parts of an episode that the target lacks. The zero value is a server that has everything.
type Gaps struct {
	// Command reports whether a command must be left out. If it is nil, none is.
	Command func(args ...string) bool
	// Uncounted is set if CLUSTER INFO does not count received packets. Then nothing can fence a link that the node dialed.
	Uncounted bool
}

// Lacks reports whether a command must be left out.
func (g Gaps) Lacks(args ...string) bool { return g.Command != nil && g.Command(args...) }

// Detour is what episodes leave out, because the target is known to fail on it. It is not changed once it is in use.
type Detour struct {
	// Rules and Hazards are left out of solo episodes, and Traits out of all episodes.
	Rules   map[string]bool
	Hazards map[Hazard]bool
	Traits  map[Trait]bool
	// Refuses, if not nil, reports whether a command or a packet is left out of all episodes.
	Refuses func(args []string, frame []byte) bool
	// Tainting are the rules that corrupt the target's state without stopping it. Some solo episodes break them all the same, to see what follows.
	Tainting map[string]bool
}

// Episode makes the episode of a seed.
func (o Options) Episode(seed uint64) *Episode {
	e := generate(fromSeed(seed), MaxPackets, o)
	e.Seed = seed
	return e
}

// Shortest makes an episode of the minimum length.
func (o Options) Shortest(seed uint64) *Episode { return generate(fromSeed(seed), minPackets+1, o) }

// Compose makes an episode of given ops. As in a generated episode, an op may be held back.
func (o Options) Compose(met []int, ops []Op) *Episode {
	g := newGenerator(fromRecipe(nil), o) // an empty recipe keeps the ops that are only sent now and then
	g.e.Met = met
	return g.guarded(func(p *guard.Progress) {
		g.begin(p)
		for _, op := range ops {
			g.try(op)
		}
		g.end()
	})
}

// bans reports whether no input of the episode may break a rule.
func (o *Options) bans(rule string) bool {
	if bugs.IsSimulated(rule) {
		return !o.Solo && (o.Reference.Product == "" || bugs.Named(rule).Affects(o.Reference))
	}
	return !o.Solo || rule == foreignAddress || o.Detour.Rules[rule] || o.Untainted && o.Detour.Tainting[rule]
}
