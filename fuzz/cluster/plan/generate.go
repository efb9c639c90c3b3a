package plan

import (
	"maps"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/sim"
)

// Options say what schedules are drawn.
type Options struct {
	Shards int
	// Replicas is the number for each master. If it is negative, each seed draws one or two.
	Replicas int
	Faults   Faults
	// Upgrade makes every schedule a rolling upgrade, and Rollback undoes it afterwards.
	Upgrade, Rollback bool
}

// Means is what the servers allow besides their kinds of fault.
type Means struct {
	// Virtual is set if they run in virtual time, Addresses if their nodes can move, and IPs if also to other IP addresses.
	Virtual, Addresses, IPs bool
}

// Sizes returns the number of nodes in the smallest and in the largest cluster that a schedule can have.
func (o Options) Sizes() (least, most int) {
	if o.Replicas < 0 {
		return o.Shards * 2, o.Shards * (1 + maxDrawnReplicas)
	}
	return o.Shards * (1 + o.Replicas), o.Shards * (1 + o.Replicas)
}

const maxDrawnReplicas = 2

// Node timeouts, in milliseconds.
const (
	lightTimeout = 500
	shortTimeout = 1000
	// CalmTimeout is so long that a busy machine causes no failover.
	CalmTimeout = 5000
)

// Light reports whether a schedule runs under a light workload, which so short a node timeout needs.
func Light(s *sim.Setup) bool { return s.Timeout == lightTimeout }

// Patience is how long a cluster has to converge, in milliseconds, beyond what its node timeout explains.
const Patience = 15_000

type generator struct {
	*rand.Rand
	Options
	sim.Schedule
	// drawn is set if the number of replicas is the generator's choice.
	drawn    bool
	settings map[string]string
}

// choice is one way to extend a schedule. It is drawn in proportion to its weight, if its faults are enabled.
type choice struct {
	needs  Faults
	weight int
	add    func()
}

// Generate returns the schedule of a seed. The same arguments give the same schedule.
func Generate(seed uint64, opts Options, means Means) *sim.Schedule {
	g := &generator{Rand: rand.New(rand.NewPCG(seed, 0x636c7573746572)), Options: opts}
	if g.drawn = g.Replicas < 0; g.drawn {
		g.Replicas = 1 + g.IntN(maxDrawnReplicas)
	}
	g.Setup = sim.Setup{
		Seed: seed, Nodes: g.Shards * (1 + g.Replicas), Masters: g.Shards, Timeout: shortTimeout, Validity: 10 * g.IntN(2), Barrier: 1, Meet: true,
	}
	g.settings = map[string]string{}
	for _, s := range drawnSettings {
		g.settings[s.Name] = s.Values[g.IntN(len(s.Values))]
	}
	if g.Replicas == 0 {
		g.Faults &^= Failover | Lag
	}
	themes := g.themes()
	if means.Virtual {
		g.Engine = Virtual
	}
	switch {
	case g.Upgrade:
		g.upgrade()
	case means.Virtual && g.Faults != 0 && seed%stormPeriod != 0:
		g.storm()
	case !g.pick(themes[seed%Themes]) && !g.pick(slices.Concat(themes[:]...)):
		g.add(1000, &sim.Wait{})
	}
	if means.Addresses && g.Faults.Has(Kill) {
		g.drawAddresses(means.IPs)
	}
	var config []string
	for _, name := range slices.Sorted(maps.Keys(g.settings)) {
		config = append(config, name+":"+g.settings[name])
	}
	g.Config = strings.Join(config, ",")
	return &g.Schedule
}

// Themes is the length of the rotation of schedule kinds. The seed modulo Themes selects an entry, so that a short campaign can run them all.
const Themes = 11

// themes keep most schedules to faults under which Redis gives guarantees. After arbitrary faults it guarantees little.
func (g *generator) themes() [Themes][]choice {
	weightIf := func(faults Faults, weight int) int {
		if g.Faults&faults == 0 {
			return 0
		}
		return weight
	}
	replicated := min(1, g.Replicas)
	churn := []choice{{0, weightIf(Kill|Pause|Partition|Failover, 1), g.churn}}
	if !g.drawn && g.Replicas != 1 { // with more, Redis's race that chains replicas ends the episode early
		churn = nil
	}
	return [Themes][]choice{
		{{0, weightIf(Migrate|AtomicMigrate, 4), g.reshard}},
		{{Kill, 4 * replicated, g.loseMasters}},
		{{0, weightIf(Partition|Failover|AtomicMigrate, 4), g.contest}},
		churn,
		{{Partition, 2, g.cutOff}},
		churn,
		{{0, weightIf(Failover|Migrate|AtomicMigrate|Membership, 4), g.maintenance}},
		{{Kill, 2 * replicated, g.restrain}},
		churn,
		{
			{0, weightIf(All, 4), g.chaos},
			{Kill, 2, g.loseMaster},
			{Partition | AtomicMigrate, 2, g.stallHandoff},
			{0, weightIf(Partition|Failover|AtomicMigrate, 2), g.contest},
		},
		churn,
	}
}

// prefer sets the number of replicas, unless the user has. It must come before the first op.
func (g *generator) prefer(replicas int) {
	if g.drawn {
		g.Replicas, g.Nodes = replicas, g.Shards*(1+replicas)
	}
}

func (g *generator) pick(choices []choice) bool {
	choices = slices.DeleteFunc(slices.Clone(choices), func(c choice) bool { return !g.Faults.Has(c.needs) })
	total := 0
	for _, c := range choices {
		total += c.weight
	}
	if total == 0 {
		return false
	}
	n := g.IntN(total)
	for _, c := range choices {
		if n -= c.weight; n < 0 {
			c.add()
			break
		}
	}
	return true
}

// once makes each choice drop out after it was drawn.
func once(choices []choice) []choice {
	for i, c := range choices {
		choices[i].add = func() { c.add(); choices[i].weight = 0 }
	}
	return choices
}

// add appends an op, unless its kind of fault is disabled.
func (g *generator) add(after int, op sim.Op) {
	if need, _ := Needs(op); g.Faults.Has(need) {
		g.Events = append(g.Events, sim.Event{After: int64(after), Op: op})
	}
}

// round appends an op, and ends the round lasts milliseconds later.
func (g *generator) round(after int, op sim.Op, lasts int) {
	g.add(after, op)
	g.converge(lasts)
}

func (g *generator) converge(after int)     { g.add(after, &sim.Converge{Within: Patience}) }
func (g *generator) between(lo, hi int) int { return lo + g.IntN(hi-lo+1) }
func (g *generator) millis(lo, hi int) sim.Millis {
	return sim.Millis(g.between(lo, hi))
}
func (g *generator) host() sim.Host { return sim.Host(g.IntN(g.Nodes)) }

func (g *generator) pair() (from, to sim.Host) {
	from = g.host()
	return from, (from + sim.Host(g.between(1, g.Nodes-1))) % sim.Host(g.Nodes)
}

// members returns the hosts that a shard starts with, the master first.
func (g *generator) members(shard int) (hosts []sim.Host) {
	for h := shard; h < g.Nodes; h += g.Shards {
		hosts = append(hosts, sim.Host(h))
	}
	return hosts
}

// replica returns a host that starts as a replica in a shard, or the master if there is none.
func (g *generator) replica(shard int) sim.Host {
	return g.members(shard)[min(g.Replicas, 1)+g.IntN(max(g.Replicas, 1))]
}

func (g *generator) anchor(shard int) int {
	_, hi := Share(&g.Setup, shard)
	return int(hi)
}

// migration returns an op that moves hot slots of a shard to a host.
func (g *generator) migration(atomic bool, from int, to sim.Host) sim.Op {
	first, _ := Share(&g.Setup, from)
	lo := int(first) + g.IntN(hotPerShard)
	hi := lo + g.IntN(3)
	if atomic {
		return &sim.Import{Lo: lo, Hi: hi, To: to}
	}
	return &sim.Move{Lo: lo, Hi: hi, To: to}
}

func (g *generator) otherShard(shard int) int { return (shard + g.between(1, g.Shards-1)) % g.Shards }

// slow delays the links between two shards, or within one, which widens the windows of a handoff.
func (g *generator) slow(a, b int) {
	if g.IntN(3) > 0 {
		g.delay(a, b, g.millis(30, 150))
	}
}

// chaos injects random faults at random times. Each seed has its own weights, so that some schedules concentrate on a few kinds.
func (g *generator) chaos() {
	steps := g.faults()
	for range g.between(3, 7) {
		g.pick(steps)
	}
	g.add(g.between(1000, 2500), &sim.Heal{})
}

func (g *generator) gap() int { return []int{0, g.IntN(100), g.IntN(800), g.IntN(2000)}[g.IntN(4)] }

func (g *generator) faults() []choice {
	one := func(op func() sim.Op) func() { return func() { g.add(g.gap(), op()) } }
	link := func(op func(from, to sim.Host) sim.Op) func() { return func() { g.add(g.gap(), op(g.pair())) } }
	migrate := func(atomic bool) func() {
		return func() {
			from := g.IntN(g.Shards)
			g.add(g.gap(), g.migration(atomic, from, sim.Host(g.otherShard(from))))
		}
	}
	steps := []choice{
		{Kill, 3, one(func() sim.Op { return &sim.Kill{Host: g.host()} })},
		{Kill, 3, one(func() sim.Op { return &sim.Behead{Slot: g.anchor(g.IntN(g.Shards))} })},
		{Kill, 3, func() {
			h := g.host()
			g.add(g.gap(), &sim.Kill{Host: h})
			g.add(g.gap(), &sim.Start{Host: h})
		}},
		{Kill, 2, one(func() sim.Op { return &sim.StartAll{} })},
		{Pause, 4, one(func() sim.Op { return &sim.Pause{Host: g.host(), Ms: g.millis(200, 3000)} })},
		{Partition, 4, one(func() sim.Op {
			var side sim.Hosts
			for _, h := range g.Perm(g.Nodes)[:g.between(1, g.Nodes/2)] {
				side = append(side, sim.Host(h))
			}
			return &sim.Split{Side: side}
		})},
		{Partition, 3, link(func(from, to sim.Host) sim.Op { return &sim.Cut{From: from, To: to} })},
		{Partition, 2, link(func(from, to sim.Host) sim.Op { return &sim.CutBus{From: from, To: to} })},
		{Partition, 2, link(func(from, to sim.Host) sim.Op { return &sim.Sever{From: from, To: to} })},
		{Partition, 1, link(func(from, to sim.Host) sim.Op { return &sim.Mend{From: from, To: to} })},
		{Partition, 2, one(func() sim.Op { return &sim.Heal{} })},
		{Delay, 3, link(func(from, to sim.Host) sim.Op { return &sim.Delay{From: from, To: to, Ms: g.millis(20, 1500)} })},
		{Lag, 3, one(func() sim.Op { return &sim.Lag{Host: g.host(), Ms: g.millis(200, 2500)} })},
		{Failover, 3, one(func() sim.Op { return &sim.Failover{Host: g.host()} })},
		{Failover, 2, one(func() sim.Op { return &sim.ForceFailover{Host: g.host()} })},
		{Failover, 2, func() { // two candidates at once, so that they ask for votes in one epoch
			shard := g.IntN(g.Shards)
			g.add(g.gap(), &sim.ForceFailover{Host: g.replica(shard)})
			g.add(0, &sim.ForceFailover{Host: g.replica(g.otherShard(shard))})
		}},
		{Failover, 1, one(func() sim.Op { return &sim.Takeover{Host: g.host()} })},
		{Migrate, 2, migrate(false)},
		{AtomicMigrate, 2, migrate(true)},
		{Membership, 1, one(func() sim.Op { return &sim.Bump{Host: g.host()} })},
	}
	for i := range steps {
		steps[i].weight *= []int{1, 1, 4, 16}[g.IntN(4)]
	}
	return steps
}

// upgrade replaces the replicas and then the masters. With faults enabled, some of them strike while the versions are mixed.
func (g *generator) upgrade() {
	if g.Faults == 0 {
		g.Timeout = CalmTimeout
	}
	steps := g.faults()
	replace := func(hosts []sim.Host, op func(sim.Host) sim.Op) {
		for _, h := range hosts {
			g.add(100, op(h))
			if g.IntN(4) == 0 && g.pick(steps) {
				g.add(g.between(500, 2500), &sim.Heal{})
			}
			g.converge(0)
		}
	}
	hosts := make([]sim.Host, g.Nodes)
	for i := range hosts {
		hosts[i] = sim.Host(g.Nodes - 1 - i)
	}
	replace(hosts, func(h sim.Host) sim.Op { return &sim.Upgrade{Host: h} })
	if g.Rollback {
		slices.Reverse(hosts) // the first masters are replicas by now
		replace(hosts, func(h sim.Host) sim.Op { return &sim.Downgrade{Host: h} })
	}
}
