package plan

import "github.com/slotdiff/slotdiff/fuzz/sim"

// This file draws storms, the schedules that only virtual time has: many faults and commands within the time of a few failovers.

// stormPeriod makes one seed in five draw a themed schedule instead of a storm (many arbitrary faults in a short time). A theme keeps to faults
// under which Redis gives clients more guarantees, so more can be checked. The period has no factor in common with [Themes] or collisionPeriod, so
// that all combinations occur.
const stormPeriod = 5

// storm draws from a random half of the kinds of event, so that each schedule has many events of a few kinds.
func (g *generator) storm() {
	const fewest, most = 10, 30
	g.prefer(oneOf(g, 1, 1, 2))
	g.Timeout, g.settings[operator] = oneOf[int64](g, lightTimeout, shortTimeout), hasty
	kinds := g.stormKinds()
	for i := range kinds {
		kinds[i].weight *= g.IntN(2)
	}
	for range g.between(fewest, most) {
		if !g.pick(kinds) {
			g.pick(g.stormKinds())
		}
	}
	g.add(g.span(), &sim.Wait{})
}

func oneOf[T any](g *generator, of ...T) T { return of[g.IntN(len(of))] }

// span draws a time in milliseconds, which is mostly shorter than a failover.
func (g *generator) span() int {
	return g.IntN(oneOf(g, 3, 30, 200, 200, int(g.Timeout), 2*int(g.Timeout)))
}

// victim draws the host for an event. It favors the first shard, so that events interact.
func (g *generator) victim() sim.Host {
	if g.IntN(2) == 0 {
		return oneOf(g, g.members(0)...)
	}
	return g.host()
}

func (g *generator) stormKinds() []choice {
	// An event may be followed by end, the event that repairs its fault. Otherwise the repair is left to a later event.
	one := func(op func() sim.Op, end sim.Op) func() {
		return func() {
			if g.add(g.span(), op()); end != nil && g.IntN(3) > 0 {
				g.add(g.span()+g.IntN(2*int(g.Timeout)), end)
			}
		}
	}
	on := func(op func(sim.Host) sim.Op, end sim.Op) func() {
		return one(func() sim.Op { return op(g.victim()) }, end)
	}
	link := func(op func(from, to sim.Host) sim.Op) func() {
		return on(func(h sim.Host) sim.Op {
			other := (h + sim.Host(g.between(1, g.Nodes-1))) % sim.Host(g.Nodes)
			return oneOf(g, op(h, other), op(other, h))
		}, nil)
	}
	ms := func() sim.Millis { return sim.Millis(g.span()) }
	migration := func(atomic bool) func() {
		return on(func(h sim.Host) sim.Op { return g.migration(atomic, g.otherShard(int(h)%g.Shards), h) }, nil)
	}
	start, heal, join := &sim.StartAll{}, &sim.Heal{}, &sim.Join{}
	points := []sim.CrashPoint{sim.Now, sim.BeforePersist, sim.AfterPersist, sim.AfterSends}
	return []choice{
		{Kill, 3, on(func(h sim.Host) sim.Op { return &sim.Behead{Slot: g.anchor(int(h) % g.Shards)} }, start)},
		{Kill, 2, on(func(h sim.Host) sim.Op { return &sim.Kill{Host: h} }, start)},
		{Kill, 3, on(func(h sim.Host) sim.Op { return &sim.Crash{Host: h, Point: oneOf(g, points...)} }, start)},
		{Kill, 3, one(func() sim.Op { return start }, nil)},
		{Pause, 2, on(func(h sim.Host) sim.Op { return &sim.Pause{Host: h, Ms: sim.Millis(g.Timeout) + ms()} }, nil)},
		{Pause, 1, on(func(h sim.Host) sim.Op { return &sim.Skew{Host: h, Jump: 2 * ms(), Rate: normalRate} }, nil)},
		{Partition, 3, on(func(h sim.Host) sim.Op {
			return &sim.Split{Side: sim.Hosts{h, g.victim(), g.victim()}[:g.between(1, 3)]}
		}, heal)},
		{Partition, 2, link(func(from, to sim.Host) sim.Op { return &sim.Cut{From: from, To: to} })},
		{Partition, 2, link(func(from, to sim.Host) sim.Op { return &sim.CutBus{From: from, To: to} })},
		{Partition, 1, link(func(from, to sim.Host) sim.Op { return &sim.Sever{From: from, To: to} })},
		{Partition, 1, link(func(from, to sim.Host) sim.Op { return &sim.HalfOpen{From: from, To: to} })},
		{Partition, 3, one(func() sim.Op { return heal }, nil)},
		{Delay, 2, link(func(from, to sim.Host) sim.Op { return &sim.Delay{From: from, To: to, Ms: ms()} })},
		{Delay, 1, g.slowHost},
		{Lag, 1, on(func(h sim.Host) sim.Op { return &sim.Lag{Host: h, Ms: 2 * ms()} }, nil)},
		{Failover, 3, on(func(h sim.Host) sim.Op { return &sim.Failover{Host: h} }, nil)},
		{Failover, 2, on(func(h sim.Host) sim.Op { return &sim.ForceFailover{Host: h} }, nil)},
		{Failover, 1, on(func(h sim.Host) sim.Op { return &sim.Takeover{Host: h} }, nil)},
		{Migrate, 1, migration(false)},
		{AtomicMigrate, 2, migration(true)},
		{Membership, 1, on(func(h sim.Host) sim.Op { return &sim.Bump{Host: h} }, nil)},
		{Membership, 1, on(func(h sim.Host) sim.Op { return &sim.Replicate{Host: h, Of: g.victim()} }, nil)},
		{Membership, 1, on(func(h sim.Host) sim.Op {
			return oneOf[sim.Op](g, &sim.Remove{Host: h}, &sim.Reset{Host: h, Hard: g.IntN(2) == 0})
		}, join)},
	}
}

// slowHost delays what one host sends or receives, by a different time on each path. The host's peers then learn of things in different orders.
func (g *generator) slowHost() {
	host, sends, after := g.victim(), g.IntN(2) == 0, g.span()
	for other := range sim.Host(g.Nodes) {
		op := &sim.Delay{From: other, To: host, Ms: g.millis(0, int(g.Timeout)/2)}
		if sends {
			op.From, op.To = host, other
		}
		if other != host {
			g.add(after, op)
			after = 0
		}
	}
}
