package busgen

import "github.com/slotdiff/slotdiff/wire/bus"

// flood sends packets on several links without waiting in between. It uses only packets whose order cannot matter: anything from a stranger
// except MEET, and packets with a wrong version.
func (g *generator) flood() int {
	var links []Link
	for a := range ActorCount {
		for w := range In {
			l := Link{a, w}
			if !g.sched.open(l) && g.oneIn(2) {
				g.try(Op{Do: DoDial, Link: l})
			}
			if g.sched.open(l) && g.sched.pending(l) == 0 {
				links = append(links, l)
			}
		}
	}
	if len(links) == 0 {
		return 1
	}
	sent := 0
	for range 2 + g.Intn(10) {
		l := pick(g.rng, links)
		op := g.valid(l, pick(g.rng, []bus.Type{bus.TypePing, bus.TypePing, bus.TypePong, bus.TypePublish, bus.TypeModule, bus.TypeUpdate}))
		if l.Actor != ActorU {
			v := bus.View(op.Frame)
			v.SetVer(v.Ver() ^ uint16(1+g.Intn(255)))
		} else if bus.View(op.Frame).Sender() != ActorIDs[ActorU] || g.sched.n.Knows(ActorIDs[ActorU]) ||
			!g.sched.links[l.Index()].bound.IsZero() {
			continue
		}
		op.Flood, op.Times = true, 1+g.Intn(6)
		if g.try(op) {
			sent += op.Times
		}
	}
	return sent + 1
}
