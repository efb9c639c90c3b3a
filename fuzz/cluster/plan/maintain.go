package plan

import "github.com/slotdiff/slotdiff/fuzz/sim"

// maintenance performs routine operations on a healthy cluster. No write may be lost.
func (g *generator) maintenance() {
	g.operate(g.between(4, 5), []choice{
		{Migrate, 2, func() { g.migrate(false) }},
		{AtomicMigrate, 3, g.rebalance},
		{Failover, 2, func() {
			shard := g.IntN(g.Shards)
			g.slow(shard, shard)
			g.add(g.between(100, 400), &sim.Switch{Slot: g.anchor(shard)})
		}},
		{Failover | Lag, 4, g.switchLagging},
		{Membership, 3, g.rejoin},
		{Partition | Lag, 4, g.resync},
		{Kill, 3, func() {
			h := g.host()
			g.add(0, &sim.Kill{Host: h})
			g.add(g.between(0, 500), &sim.Start{Host: h})
		}},
	})
}

// reshard moves slots in every way, and replaces a master in between.
func (g *generator) reshard() {
	g.prefer(1)
	var moved int // each step has a slot of its own, which has not moved yet
	next := func() (slot int, to sim.Host) {
		moved++
		shard := moved % g.Shards
		first, _ := Share(&g.Setup, shard)
		return int(first) + moved/g.Shards%hotPerShard, sim.Host(g.otherShard(shard))
	}
	steps := []choice{
		{Migrate, 2, func() {
			slot, to := next()
			g.add(0, &sim.RetryMove{Lo: slot, Hi: slot, To: to})
		}},
		{Migrate, 2, func() {
			slot, to := next()
			g.add(0, &sim.Seize{Lo: slot, Hi: slot, To: to})
		}},
		{Migrate, 1, func() { g.migrate(false) }},
		{AtomicMigrate, 1, g.rebalance},
		{Failover | Lag, 2, g.switchLagging},
		{Partition | Lag, 1, g.resync},
	}
	g.operate(len(steps), steps)
}

// operate takes n of the steps, each in a round of its own.
func (g *generator) operate(n int, steps []choice) {
	g.Timeout = CalmTimeout
	steps = once(steps)
	for range n {
		g.add(g.between(0, 300), &sim.Wait{})
		if !g.pick(steps) {
			return
		}
		g.converge(100)
	}
}

func (g *generator) migrate(atomic bool) {
	from := g.IntN(g.Shards)
	to := g.otherShard(from)
	g.slow(from, to)
	g.add(g.between(0, 200), g.migration(atomic, from, sim.Host(to)))
	if g.IntN(4) == 0 {
		g.add(g.between(0, 300), &sim.Sever{From: sim.Host(from), To: sim.Host(to)})
	}
}

// rebalance is a series of atomic migrations, because each takes only a moment. Their snapshots are slow, or the stream that follows each
// would seldom carry a write.
func (g *generator) rebalance() {
	g.settings[keySaveDelay] = slowSnapshot
	g.migrate(true)
	for range MinShards {
		g.converge(0)
		g.migrate(true)
	}
}

// switchLagging is a manual failover in which the master stays paused until its replicas have caught up.
func (g *generator) switchLagging() {
	shard := g.IntN(g.Shards)
	for _, h := range g.members(shard) {
		g.add(0, &sim.Lag{Host: h, Ms: g.millis(1400, 2000)})
	}
	g.add(g.between(200, 400), &sim.Switch{Slot: g.anchor(shard)})
}

// resync is a partial resynchronization, with writes that the replica has missed.
func (g *generator) resync() {
	shard := g.IntN(g.Shards)
	h := g.replica(shard)
	g.add(0, &sim.Lag{Host: h, Ms: g.millis(300, 900)})
	g.add(g.between(100, 300), &sim.Sever{From: sim.Host(shard), To: h})
}

// rejoin takes a replica out of the cluster and adds it again, as a replica or as a master with some slots.
func (g *generator) rejoin() {
	shard := g.IntN(g.Shards)
	h := g.replica(shard)
	if g.IntN(2) == 0 {
		g.add(0, &sim.Remove{Host: h})
	} else {
		g.add(0, &sim.Reset{Host: h, Hard: g.IntN(2) == 0})
	}
	g.add(g.between(0, 300), &sim.Join{})
	g.converge(0)
	if g.IntN(2) == 0 {
		g.add(0, g.migration(g.Faults.Has(AtomicMigrate) && g.IntN(2) == 0, shard, h))
	} else {
		g.add(0, &sim.Replicate{Host: h, Of: sim.Host(g.IntN(g.Shards))})
	}
}
