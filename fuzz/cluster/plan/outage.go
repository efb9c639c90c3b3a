package plan

import "github.com/slotdiff/slotdiff/fuzz/sim"

// loseMaster kills a master, whose replica must take over. Sometimes slots have just arrived there, or a second master follows.
func (g *generator) loseMaster() {
	shard := g.IntN(g.Shards)
	if g.IntN(4) == 0 {
		g.round(200, g.migration(g.Faults.Has(AtomicMigrate) && g.IntN(2) == 0, g.otherShard(shard), sim.Host(shard)), 0)
	}
	for range 1 + g.IntN(3)/2 {
		if g.IntN(3) > 0 {
			g.add(300, &sim.Lag{Host: g.replica(shard), Ms: g.millis(600, 1500)})
		}
		if g.IntN(3) == 0 {
			g.add(g.between(100, 400), &sim.Sever{From: sim.Host(shard), To: g.replica(shard)})
		}
		g.round(g.between(200, 500), &sim.Behead{Slot: g.anchor(shard)}, 0)
		g.round(g.between(0, 500), &sim.StartAll{}, 0)
		shard = g.IntN(g.Shards)
	}
}

// churn replaces every master in each of many laps: one by a fault or a forced failover, and the others by manual failovers.
func (g *generator) churn() {
	const laps, outage = 10, 2200 // an outage lasts for the detection and one election
	g.prefer(1)
	g.Timeout, g.Validity = lightTimeout, 2*g.Validity
	replaced := make([]int, g.Shards)
	for range laps {
		shards := g.Perm(g.Shards)
		master := g.members(shards[0])[replaced[shards[0]]%2]
		g.pick([]choice{
			{Kill, 3, func() {
				g.round(0, &sim.Behead{Slot: g.anchor(shards[0])}, 0)
				g.round(0, &sim.StartAll{}, 0)
			}},
			{Pause, 2, func() { g.round(0, &sim.Pause{Host: master, Ms: outage}, outage) }},
			{Partition, 2, func() { g.round(0, &sim.Split{Side: sim.Hosts{master}}, outage) }},
			// A node stands for election only once in four seconds, so this lap must not be much shorter than the others.
			{Failover, 1, func() { g.round(outage/2, &sim.ForceFailover{Host: master}, 500) }},
		})
		replaced[shards[0]]++
		if g.Faults.Has(Failover) {
			for _, shard := range shards[1:] {
				g.add(g.IntN(100), &sim.Switch{Slot: g.anchor(shard)})
				replaced[shard]++
			}
			g.converge(0)
		}
	}
}

// isolateMaster cuts a master off for so long that it must stop taking writes.
func (g *generator) isolateMaster() {
	shard := g.IntN(g.Shards)
	side := sim.Hosts{sim.Host(shard)}
	if other := g.replica(g.IntN(g.Shards)); g.IntN(3) == 0 && other != side[0] {
		side = append(side, other)
	}
	g.add(g.between(200, 600), &sim.Split{Side: side})
	g.add(g.between(4200, 5000), &sim.Heal{})
}

// loseMasters takes the masters away one after another, each time in a way that decides who may replace it.
func (g *generator) loseMasters() {
	g.prefer(2)
	shards := g.Perm(g.Shards)
	for _, shard := range shards[:2] {
		g.loseLeader(shard)
		g.converge(0)
		g.bringBack(shard)
	}
	if g.Faults.Has(Partition) {
		g.loseWitness(shards[2])
	}
}

// loseLeader kills a master while one replica is behind. The others have slower links, so only their rank lets them win.
func (g *generator) loseLeader(shard int) {
	behind := g.replica(shard)
	for _, h := range g.members(shard)[1:] {
		for voter := range sim.Host(g.Shards) {
			if h != behind && int(voter) != shard {
				g.add(0, &sim.Delay{From: h, To: voter, Ms: shortTimeout / 10})
			}
		}
	}
	g.add(0, &sim.Lag{Host: behind, Ms: 800})
	g.add(g.between(300, 500), &sim.Behead{Slot: g.anchor(shard)})
	g.add(0, &sim.Sever{From: sim.Host(shard), To: behind}) // so that it never gets what was held back
}

// bringBack restarts the first master of a shard after it was replaced: over slow links, or out of reach of its successor.
func (g *generator) bringBack(shard int) {
	master, apart := sim.Host(shard), g.IntN(2) == 0
	for h := range sim.Host(g.Nodes) {
		switch {
		case h == master:
		case !apart:
			g.add(0, &sim.Delay{From: h, To: master, Ms: shortTimeout / 10})
		case int(h)%g.Shards == shard:
			g.add(0, &sim.CutBus{From: h, To: master})
		}
	}
	g.add(0, &sim.Start{Host: master})
	if apart {
		g.converge(2500)
	} else {
		g.converge(500)
	}
}

// loseWitness makes one master report another as failing, and die before it can withdraw the report. Later, a third master suspects the same node. A
// majority never suspects it at the same time.
func (g *generator) loseWitness(witness int) {
	suspect := (witness + 1) % g.Shards
	estrange := func(shard int) {
		g.eachLink(suspect, shard, func(from, to sim.Host) { g.add(0, &sim.CutBus{From: from, To: to}) })
	}
	estrange(witness)
	g.add(2000, &sim.Behead{Slot: g.anchor(witness)})
	g.round(0, &sim.Heal{}, 3000)
	estrange((witness + 2) % g.Shards)
	g.add(2000, &sim.Heal{})
}

// cutOff separates a master from its replicas for longer than their data is valid, and kills it. Then another loses the majority.
func (g *generator) cutOff() {
	g.prefer(1)
	g.Validity, g.settings[PingPeriod] = 1, "1"
	shards := g.Perm(g.Shards)
	if g.Faults.Has(Kill) && g.Replicas > 0 {
		g.eachLink(shards[0], shards[0], func(from, to sim.Host) { g.add(0, &sim.Cut{From: from, To: to}) })
		g.round(g.between(3200, 3600), &sim.Behead{Slot: g.anchor(shards[0])}, 3500)
	}
	g.isolateMaster()
}

// restrain kills a master whose replicas must not fail over automatically. Then a master loses its replicas, and gets one from another master that
// can spare it.
func (g *generator) restrain() {
	g.settings[NoFailover] = "yes"
	shards := g.Perm(g.Shards)
	g.round(0, &sim.Behead{Slot: g.anchor(shards[0])}, 3500)
	for _, h := range g.members(shards[1])[1:] {
		g.add(0, &sim.Kill{Host: h})
	}
	g.converge(7500) // Redis waits for five seconds before it moves a replica
}
