package busgen

import (
	"math/rand/v2"
	"slices"
	"sync/atomic"

	"github.com/slotdiff/slotdiff/fuzz/bus/vectors"
	"github.com/slotdiff/slotdiff/fuzz/hazard/quirks"
	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// These bound the number of packets in an episode.
const (
	minPackets = 40
	MaxPackets = 1600
	// recipePackets keeps episodes from recipes small.
	recipePackets = 160
)

// maxRollbacks ends an episode after that many discarded ops, because the model repeats some work for each.
const maxRollbacks = 200

// lookEvery is the number of packets between two state comparisons.
const lookEvery = 256

// Generate makes the episode of a seed. A solo episode also has the inputs that are unsafe for Redis, and is for the target alone.
func Generate(seed uint64, alone bool, known *quirks.List) *Episode {
	return Options{Solo: alone, Quirks: known}.Episode(seed)
}

// FromRecipe makes an episode from a recipe with one byte per choice, which `go test -fuzz` can mutate.
func FromRecipe(recipe []byte) *Episode {
	return generate(fromRecipe(recipe), recipePackets, Options{})
}

// Sweep returns two steps for each reject rule: a stranger opens a link and sends a packet to which the rule applies. held counts the
// packets that a baseline holds back, by reason.
func Sweep(d bus.Dialect, known *quirks.List) (steps []Step, held map[string]uint64) {
	held = map[string]uint64{}
	l := Link{ActorU, Out}
	frames, missing := vectors.OnePerRule(d)
	if missing > 0 {
		held[FailedBefore] = uint64(missing)
	}
	for _, frame := range frames {
		var hold string
		fault := (&Episode{Dialect: d}).onModel(func(c *scheduler) {
			c.dial(l)
			hold = c.held(known, l, frame)
		})
		if fault != nil {
			held[FailedBefore]++
			continue
		}
		if hold != "" {
			held["quirk:"+hold]++
			continue
		}
		steps = append(steps, Step{Do: DoDial, Link: l}, Step{Do: DoSend, Link: l, Frame: frame})
	}
	return steps, held
}

// FailedBefore holds back an input on which the target has failed before.
const FailedBefore = "failed-before"

// avoids reports whether an op has a trait that is left out.
func (g *generator) avoids(op *Op) bool {
	if g.Detour.Refuses != nil && g.Detour.Refuses(op.Args, op.Frame) {
		return true
	}
	if len(g.Detour.Traits) == 0 {
		return false
	}
	g.traits = TraitsOf(g.traits[:0], g.Dialect, op.Args, op.Frame)
	return slices.ContainsFunc(g.traits, func(t Trait) bool { return g.Detour.Traits[t] })
}

type generator struct {
	*rng
	Options
	src    *source
	e      *Episode
	sched  *scheduler
	pkt    bus.Packet             // the packet under construction
	update bus.Update             // the body of pkt, if that is an UPDATE
	self   [ActorCount]bus.Header // each actor's current header
	exts   [ActorCount][]bus.Extension
	// epochs has the epochs that the node knows.
	epochs    []uint64
	met       [ActorCount]bool // an actor announces its own address in at most one MEET
	seen      map[plan]int     // how often a plan was used
	looked    int              // packets since the state was compared
	rollbacks int
	saved     []savepoint // the most recent ones
	settled   int
	traits    []Trait // scratch space for avoids
	done      bool
	// bursts has the lengths from which the bound of each burst is drawn.
	bursts []int
	// attempt is the op that the model is working on, after the ops that were kept. It is all that may be read after a fault.
	attempt atomic.Pointer[attempt]
}

func newGenerator(src *source, o Options) *generator {
	seeds() // loading them takes longer than the guard allows for one input
	return &generator{
		rng: &rng{rnd: rand.New(src), safe: !o.Solo, valkey: o.Dialect == bus.Valkey}, src: src, seen: map[plan]int{}, Options: o,
		e: &Episode{Solo: o.Solo, Dialect: o.Dialect, Held: map[string]uint64{}, Tokens: map[string]bool{}, mem: &arena{}},
	}
}

func generate(src *source, most int, o Options) *Episode {
	g := newGenerator(src, o)
	g.e.Met = pick(g.rng, [][]int{{ActorP}, {ActorP, actorR}, {ActorP, ActorQ}, {ActorP, ActorQ, actorR}})
	return g.guarded(func(p *guard.Progress) { g.fill(most, p) })
}

// guarded returns the episode that fill generates, or what has led to a fault of the model.
func (g *generator) guarded(fill func(*guard.Progress)) *Episode {
	met, dialect := g.e.Met, g.Dialect
	if fault := guard.Run(fill); fault != nil {
		return g.attempt.Load().episode(met, dialect, fault)
	}
	return g.e
}

// begin starts the model, and lets each actor describe itself correctly.
func (g *generator) begin(p *guard.Progress) {
	g.sched = g.e.scheduler(p)
	for a := range ActorCount {
		g.self[a] = Template(a)
	}
}

// fill generates the ops.
func (g *generator) fill(most int, p *guard.Progress) {
	g.begin(p)
	g.prelude()
	packets := minPackets + g.Intn(most-minPackets)
	g.bursts = []int{4, 64, 128, 256}
	if g.Solo && g.oneIn(2) { // commands and senders then take turns often, which reaches deeper states
		g.bursts, packets = []int{2, 8}, minPackets+packets/2
	}
	g.e.Ops, g.sched.steps = slices.Grow(g.e.Ops, packets+packets/8), slices.Grow(g.sched.steps, packets+packets/4)
	for n := 0; n < packets && !g.src.exhausted() && !g.done; {
		did := g.round()
		n += did
		if g.looked += did; g.looked >= lookEvery {
			g.looked = 0
			g.try(Op{Do: DoLook})
		}
	}
	g.end()
}

// end completes the episode's script.
func (g *generator) end() {
	for !g.fence() {
	}
	g.sched.coverage.Into(g.e.Tokens)
	g.e.done = g.sched.finish()
}

// fence ends the open segment. A fence repeats the last header, so it can itself be undefined in Redis. Then fence discards the last op,
// leaves the segment open and returns false.
func (g *generator) fence() bool {
	names := g.banned(g.sched.fenced().unsafe)
	if len(names) == 0 || len(g.e.Ops) == 0 {
		return true
	}
	g.e.Held[names[0]]++
	g.e.Ops = g.e.Ops[:len(g.e.Ops)-1]
	g.rollBack()
	return false
}

// banned filters rules down to those that this episode may not break.
func (g *generator) banned(rules []string) []string {
	return slices.DeleteFunc(rules, func(name string) bool { return !g.bans(name) })
}

// try performs an op and keeps it, unless it breaks a banned rule, is held back, or needs something that the target lacks.
func (g *generator) try(op Op) bool {
	cannotBeFenced := op.Link.Which == In && g.Gaps.Uncounted && !g.Solo
	if op.Do == DoAdmin && g.Gaps.Lacks(op.Args...) || cannotBeFenced {
		return false
	}
	if g.breaksCodec(&op) || g.avoids(&op) {
		g.e.Held[FailedBefore]++
		return false
	}
	g.attempt.Store(&attempt{g.e.Ops, op})
	var circumstances string
	if g.Solo {
		circumstances = g.sched.circumstances(&op)
	}
	if op.Do == DoSend {
		if !g.sched.open(op.Link) {
			return false
		}
		all := g.sched.stream(&op)
		if name := g.bannedRule(op.Link, all, circumstances); name != "" {
			g.e.Held[name]++
			return false
		}
		if op.Link.Which == In && g.closesIn(op.Link, op.Frame) && !g.oneIn(24) {
			return false
		}
		if (!g.framed(op.Link, op.Frame) || g.sched.lightFromStranger(g.sched.links[op.Link.Index()], op.Frame)) && !g.oneIn(brokenEvery) {
			return false
		}
		if name := g.sched.held(g.Quirks, op.Link, all); name != "" {
			g.e.Held["quirk:"+name]++
			return false
		}
	}
	g.save()
	for g.sched.endsSegment(&op) && !g.fence() { // after a discarded op, this one may fit into the segment
	}
	if op.Do == DoSend && !g.sched.open(op.Link) {
		g.rollBack() // the fence is not needed without the op
		return false
	}
	g.sched.op = len(g.e.Ops)
	eff := g.sched.perform(&op)
	op.Hazards = eff.hazards(circumstances)
	names := g.banned(eff.unsafe)
	if slices.ContainsFunc(op.Hazards, func(h Hazard) bool { return g.Detour.Hazards[h] }) {
		names = append(names, FailedBefore)
	}
	if len(names) > 0 {
		g.e.Held[names[0]]++
		g.rollBack()
		return false
	}
	g.e.Ops = append(g.e.Ops, op)
	for a := range ActorCount {
		// The node redials on its next tick. Which packets come before that depends on timing, so only solo episodes, which compare
		// nothing, use the new link.
		if g.e.Solo && eff.closed.Has(Link{a, In}) {
			g.try(Op{Do: DoSettle})
			g.settled++
			g.done = g.done || g.settled >= maxSettles
			break
		}
	}
	return true
}

// brokenEvery keeps one in that many inputs that break a link or leave a partial packet. Reopening a link costs as much as dozens of
// packets.
const brokenEvery = 4

// framed reports whether the link ends on a packet boundary after frame.
func (g *generator) framed(l Link, frame []byte) bool {
	rest := len(g.sched.withPending(l, frame))
	for packet := range g.sched.completed(l, frame) {
		rest -= len(packet)
	}
	return rest == 0
}

// maxSettles limits how often a solo episode waits for a tick.
const maxSettles = 8

// closesIn reports whether a frame makes the node close a link that it dialed, which costs a tick. That happens if the frame is malformed
// or has another sender.
func (g *generator) closesIn(l Link, frame []byte) bool {
	n, err := g.Dialect.FrameLen(frame)
	if err != nil || n < bus.HeaderLen || n > len(frame) {
		return err != nil
	}
	return bus.View(frame).Type().Gossips() && bus.View(frame).Sender() != ActorIDs[l.Actor] &&
		g.Dialect.Check(frame[:n]).Action == bus.Accept
}

// rollBack restores the model to the state after the kept ops.
func (g *generator) rollBack() {
	g.sched.coverage.Into(g.e.Tokens)
	for len(g.saved) > 0 && g.saved[len(g.saved)-1].ops > len(g.e.Ops) {
		g.saved = g.saved[:len(g.saved)-1]
	}
	if n := len(g.saved); n > 0 {
		g.sched = g.saved[n-1].resume(g.sched)
	} else {
		g.sched = g.e.scheduler(g.sched.progress)
	}
	g.sched.replay(g.e.Ops[g.sched.op:])
	g.rollbacks++
	g.done = g.done || g.rollbacks >= maxRollbacks
}

// savesKept is the number of savepoints to keep. Only the latest ops are discarded, so older savepoints are rarely needed. Without one, the
// model starts over.
const savesKept = 2

// save adds a savepoint if the last one is old enough.
func (g *generator) save() {
	if n := len(g.saved); n > 0 && len(g.e.Ops)-g.saved[n-1].ops < saveEvery || len(g.e.Ops) < saveEvery {
		return
	}
	if len(g.saved) == savesKept {
		g.saved = slices.Delete(g.saved, 0, 1)
	}
	g.sched.op = len(g.e.Ops)
	g.saved = append(g.saved, g.sched.save())
}

// prelude sets up the cluster that most episodes start from. In a third of the solo episodes, the node becomes a replica before it is given
// slots, if it gets any.
func (g *generator) prelude() {
	replica := g.Solo && g.oneIn(3)
	if !replica && !g.oneIn(8) {
		g.addSlots()
	}
	if g.oneIn(3) {
		g.try(Op{Do: DoAdmin, Args: []string{"CLUSTER", "BUMPEPOCH"}})
	}
	for _, a := range append(g.e.Met, ActorU) {
		g.try(Op{Do: DoDial, Link: Link{a, Out}})
		h := &g.self[a]
		switch {
		case g.oneIn(6):
			continue
		case a == ActorP:
			h.Slots = slots(5000, 5099)
			h.ConfigEpoch, h.CurrentEpoch = 1+uint64(g.Intn(3)), 3
		case a == actorR:
			h.Slots = slots(10000, 10099)
			h.ConfigEpoch, h.CurrentEpoch = 1+uint64(g.Intn(3)), 3
		case a == ActorQ && g.oneIn(3):
			h.ReplicaOf, h.Flags = NodeID, bus.FlagReplica|bus.FlagMyself
			h.Slots = slots(0, 199)
		case a == ActorQ:
			h.ReplicaOf, h.Flags = ActorIDs[ActorP], bus.FlagReplica|bus.FlagMyself
			h.Slots, h.ConfigEpoch = g.self[ActorP].Slots, g.self[ActorP].ConfigEpoch
		}
		if g.oneIn(2) {
			g.exts[a] = []bus.Extension{bus.ShardIDExt(ActorIDs[ActorP])}
		}
		if a != ActorU {
			g.try(g.valid(Link{a, Out}, bus.TypePing))
		}
	}
	if replica {
		g.try(Op{Do: DoAdmin, Args: []string{"CLUSTER", "REPLICATE", string(ActorIDs[ActorP][:])}})
	}
	if replica && g.oneIn(2) {
		g.addSlots()
	}
}

func (g *generator) addSlots() {
	args := []string{"CLUSTER", "ADDSLOTSRANGE", "0", "199"}
	if g.Gaps.Lacks(args...) {
		args = []string{"CLUSTER", "ADDSLOTS", "0", "1", "50", "99", "100", "199"}
	}
	g.try(Op{Do: DoAdmin, Args: args})
}

func slots(lo, hi uint16) (s slot.Set) {
	s.AddRange(lo, hi)
	return s
}

// valid returns a packet with the actor's current header and no mutation.
func (g *generator) valid(l Link, t bus.Type) Op {
	p := &g.pkt
	p.Header, p.Body = g.self[l.Actor], nil
	if p.Type = t; t.Gossips() {
		p.Body = &bus.Ping{Exts: g.exts[l.Actor]}
	}
	return Op{Link: l, Frame: g.frame(p.Seal()), plan: plan{seed: -1, typ: t, field: noFields, disruption: -1}}
}

var noFields = [3]int8{-1, -1, -1}

// frame encodes a packet into the episode's arena.
func (g *generator) frame(p *bus.Packet) []byte {
	return p.Append(g.e.mem.take(p.Size()))
}

// round generates a burst of packets on one link, or one other event. It returns the number of packets.
func (g *generator) round() int {
	n := g.Intn(48)
	switch {
	case n < 5:
		g.try(Op{Do: DoAdmin, Args: g.command()})
		return 1
	case n < 7:
		g.try(Op{Do: DoDial, Link: Link{g.Intn(ActorCount), Which(g.Intn(2))}})
		return 1
	case n < 8:
		g.try(Op{Do: DoClose, Link: Link{g.Intn(ActorCount), Which(g.Intn(2))}})
		return 1
	case n < 9 && g.e.Solo:
		g.try(Op{Do: DoSettle})
		return 1
	}
	if n == 9 && g.oneIn(2) {
		return g.flood()
	}
	l := g.link()
	g.learnEpochs()
	sent := 0
	for range 1 + g.Intn(pick(g.rng, g.bursts)) {
		if !g.sched.open(l) || g.src.exhausted() || g.done {
			break
		}
		if g.sched.pending(l) > 0 && (l.Which == In || !g.oneIn(4)) {
			break
		}
		sent++
		if g.Solo && g.oneIn(32) {
			g.try(g.overrun(l))
			continue
		}
		if g.Dialect == bus.Valkey && g.oneIn(lightEvery) && g.takesLight(l) {
			g.try(g.light(l))
			continue
		}
		// Of two plans, the less used one wins.
		p := g.plan()
		if other := g.plan(); g.seen[other] < g.seen[p] {
			p = other
		}
		if g.Bytewise {
			p.field, p.disruption = noFields, -1
		}
		self, exts := g.self[l.Actor], g.exts[l.Actor]
		op := g.packet(l, p)
		if g.Bytewise {
			g.corrupt(&op)
		}
		if g.try(op) {
			g.seen[p]++
		} else { // otherwise the actor would repeat the held-back fields in all its packets
			g.self[l.Actor], g.exts[l.Actor] = self, exts
			g.catchUp(l.Actor)
		}
	}
	return sent + 1
}

var whichLinks = []Which{Out, Out, Out, Out, Out, Out, Out, Out2, Out2, In}

// link picks an open link, and dials one if necessary.
func (g *generator) link() Link {
	l := Link{pick(g.rng, append([]int{ActorU}, append(g.e.Met, g.e.Met...)...)), pick(g.rng, whichLinks)}
	if g.sched.open(l) && g.sched.pending(l) == 0 {
		return l
	}
	l.Which = Out
	if !g.sched.open(l) || g.sched.pending(l) > 0 {
		g.try(Op{Do: DoDial, Link: l})
	}
	return l
}
