package plan

import "github.com/slotdiff/slotdiff/fuzz/sim"

// contest stages the races and near misses of the protocol, which independent random faults rarely produce.
func (g *generator) contest() {
	steps := once([]choice{
		{Kill | Partition | Delay, 4, g.splitVote},
		{Kill, 2, g.loseShard},
		{Partition, 2, g.suspectMaster},
		{Partition, 2, g.isolateMaster},
		{Failover, 4, g.rivalCandidates},
		{Membership | Delay, 1, g.collideEpochs},
		{Failover | Partition, 1, g.abandonFailover},
		{AtomicMigrate, 2, g.interruptImport},
	})
	for range 4 {
		g.pick(steps)
		g.converge(0)
	}
}

// eachLink calls f for every host of one shard with every other host of another. Roles change, so a fault on a shard names them all.
func (g *generator) eachLink(a, b int, f func(from, to sim.Host)) {
	for _, from := range g.members(a) {
		for _, to := range g.members(b) {
			if from != to {
				f(from, to)
			}
		}
	}
}

func (g *generator) delay(a, b int, ms sim.Millis) {
	g.eachLink(a, b, func(from, to sim.Host) { g.add(0, &sim.Delay{From: from, To: to, Ms: ms}) })
}

// splitVote kills a master and leaves its replicas one vote short for two attempts: some requests or votes are held back, or the votes
// arrive during the next attempt.
func (g *generator) splitVote() {
	shard, how := g.IntN(g.Shards), min(g.IntN(6), 2)
	g.add(100, &sim.Behead{Slot: g.anchor(shard)})
	for i := range g.Shards - 1 - g.Shards/2 {
		g.eachLink(shard, (shard+1+i)%g.Shards, func(candidate, voter sim.Host) {
			late := &sim.Delay{From: voter, To: candidate, Ms: 5400}
			g.add(0, []sim.Op{&sim.CutBus{From: candidate, To: voter}, &sim.CutBus{From: voter, To: candidate}, late}[how])
		})
	}
	g.add(g.between(7500, 8500), &sim.Heal{})
}

// loseShard kills a whole shard. Its replicas come back first, and may have lost their data.
func (g *generator) loseShard() {
	g.Validity = 10
	members := g.members(g.IntN(g.Shards))
	for _, h := range members {
		g.add(0, &sim.Kill{Host: h})
	}
	for _, h := range members[1:] {
		g.add(0, &sim.Start{Host: h})
	}
	g.add(g.between(3500, 4000), &sim.StartAll{})
}

// suspectMaster cuts the bus within a shard. Its replicas suspect a master that all others can reach.
func (g *generator) suspectMaster() {
	shard := g.IntN(g.Shards)
	g.eachLink(shard, shard, func(from, to sim.Host) { g.add(0, &sim.CutBus{From: from, To: to}) })
	g.add(g.between(2500, 3500), &sim.Heal{})
}

// rivalCandidates forces several failovers at once, over slow links, so that candidates meet in one epoch or in successive ones.
func (g *generator) rivalCandidates() {
	shard := g.IntN(g.Shards)
	other := g.otherShard(shard)
	for voter := range g.Shards {
		for _, from := range []int{shard, other} {
			g.delay(from, voter, g.millis(1, 400))
		}
	}
	for _, h := range append(g.members(shard)[min(1, g.Replicas):], g.replica(other)) {
		g.add(g.IntN(2)*g.IntN(400), &sim.ForceFailover{Host: h})
	}
	g.add(g.between(1000, 1500), &sim.Heal{})
}

// collideEpochs bumps the epochs of all masters before they see each other's.
func (g *generator) collideEpochs() {
	for a := range g.Shards {
		for b := range g.Shards {
			g.delay(a, b, 300)
		}
	}
	for _, shard := range g.Perm(g.Shards) {
		g.add(0, &sim.Bump{Host: sim.Host(shard)})
	}
	g.add(g.between(300, 900), &sim.Heal{})
}

// abandonFailover starts a manual failover that cannot win before it times out.
func (g *generator) abandonFailover() {
	shard := g.IntN(g.Shards)
	replica := g.replica(shard)
	for h := range sim.Host(g.Nodes) {
		if int(h)%g.Shards != shard {
			g.add(0, &sim.CutBus{From: replica, To: h})
		}
	}
	g.add(0, &sim.Failover{Host: replica})
	g.add(g.between(5200, 5600), &sim.Heal{})
}

// stallHandoff keeps the source of an atomic migration from learning that the slots have arrived, for longer than it may pause writes.
func (g *generator) stallHandoff() {
	const silence = 15_000
	g.Timeout = 2 * silence // so that no failover ends the migration
	from := g.IntN(g.Shards)
	to := sim.Host(g.otherShard(from))
	for h := range sim.Host(g.Nodes) {
		if h != to {
			g.add(0, &sim.CutBus{From: to, To: h})
		}
	}
	g.add(0, g.migration(true, from, to))
	g.add(silence, &sim.Heal{})
}

// interruptImport replaces or pauses the master on one side of a slow atomic migration.
func (g *generator) interruptImport() {
	from := g.IntN(g.Shards)
	to := g.otherShard(from)
	ms := g.millis(80, 200)
	g.delay(from, to, ms)
	g.add(0, g.migration(true, from, sim.Host(to)))
	shard := []int{from, to}[g.IntN(2)]
	ops := []sim.Op{&sim.Behead{Slot: g.anchor(shard)}, &sim.Failover{Host: g.replica(shard)}, &sim.Pause{Host: sim.Host(shard), Ms: 2500}}
	g.add(int(ms)*g.between(3, 8), ops[g.IntN(len(ops))])
	g.add(g.between(500, 1500), &sim.Wait{})
}
