package draw

import (
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/internal/fuzz/cmdgen"
	"github.com/slotdiff/slotdiff/internal/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/internal/fuzz/swarm/trace"
	"github.com/slotdiff/slotdiff/internal/harness/feature"
)

// episode is a trace that is being drawn.
type episode struct {
	cmdgen.Hot
	*Menu
	*tables
	trace.Setup
	Steps []trace.Step
	// These are the subsets of this episode. A command is drawn from keyed, and with the probability sideShare from side.
	keyed, side []cmdgen.Drawable
	sideShare   float64
	settings    []directive
	modes       [][]string
	forms       []form
	happenings  []event
	// depth is the length of the longest pipeline.
	depth int
	// reshapes is set if an operator may break the cluster, and counts if clients increment the counter.
	reshapes, counts bool

	// serving is the node that is expected to serve the hot slot by now, and backup its replica.
	serving, backup trace.Role
	// active names the clients that send commands. named counts all so far, and stuck is set if the last one may now be blocked or subscribed.
	active []string
	named  int
	stuck  bool
	// opened has the connections that have got their modes, and sent counts the calls of each command.
	opened map[client]bool
	sent   map[string]int
	// nested counts the events that are under way, and tokens has every one so far.
	nested int
	tokens map[string]bool
}

func pick[T any](e *episode, list ...T) T { return list[e.IntN(len(list))] }

// some returns each member of a list with a probability.
func some[T any](e *episode, p float64, list []T) []T {
	return slices.DeleteFunc(slices.Clone(list), func(T) bool { return !e.Chance(p) })
}

// Trace returns the trace of a seed, and its coverage tokens.
func (m *Menu) Trace(seed uint64) (_ *trace.Trace, tokens []string) {
	e := &episode{
		Menu: m, tables: m.own, serving: trace.Master, backup: trace.Replica,
		opened: map[client]bool{}, sent: map[string]int{}, tokens: map[string]bool{},
	}
	e.Rand = rand.New(rand.NewPCG(seed, episodeStream))
	e.drawSetup(seed % Period / stint)
	e.reshapes = e.Chance(reshapeChance)
	e.counts = e.Chance(countChance)
	e.drawEvents()
	e.drawDirectives()
	for range pick(e, actCounts...) {
		e.act()
	}
	e.drawChecks()
	for token := range e.tokens {
		tokens = append(tokens, token)
	}
	return &trace.Trace{Setup: e.Setup, Steps: e.Steps}, tokens
}

// act adds traffic and events with new clients and other commands. It finds the data and the waiting clients of the acts before it.
// Commands cost far less than a cluster and its checks do, so an episode has several.
func (e *episode) act() {
	e.keyed, e.side, e.Commands = nil, nil, nil
	e.modes, e.active = nil, nil
	e.Groups = some(e, keptGroupChance, e.Groups)
	e.sent["fill"] = 0
	e.drawCommands()
	e.drawClients()
	rounds := pick(e, roundsPerEvent...) * min(maxEventsWithRounds, len(e.happenings))
	batches := pick(e, batchCounts...) / (rounds + 1)
	for range rounds {
		e.traffic(1 + e.IntN(2*batches+1))
		e.happen()
	}
	e.traffic(batches + 1)
}

// Period is that of the unusual set-ups. Seeds whose remainders count up get each for stint episodes, so that its cluster is used again.
const (
	Period = 1 << 20
	stint  = 40
)

// UsualShapes returns the two of some shapes that episodes have. The others serve reductions.
func UsualShapes(shapes [][]trace.Role) (small, large []trace.Role) {
	return shapes[min(1, len(shapes)-1)], shapes[len(shapes)-1]
}

// drawSetup draws the usual set-up with two nodes or with all, or else the unusual one of a stint.
func (e *episode) drawSetup(number uint64) {
	s := &e.Setup
	small, large := UsualShapes(e.Shapes)
	s.Nodes = pick(e, small, small, large)
	s.Start = e.Usual()
	if e.Chance(usualSetupChance) {
		return
	}
	r := rand.New(rand.NewPCG(number, setupStream))
	turn := rotation[number%uint64(len(rotation))]
	outOfTurn := func() bool { return r.IntN(outOfTurnOneIn) == 0 }
	has := func(trait string) bool { return trait == turn || outOfTurn() }
	s.Nodes = small
	if r.IntN(largeOneIn) == 0 {
		s.Nodes = large
	}
	for _, directives := range e.Starts {
		if name := directives[0][0]; slices.Contains(rotation, name) && has(name) || name != "aclfile" && outOfTurn() {
			s.Start = slices.Concat(s.Start, directives)
		}
	}
	s.TLS = has(withTLS) && e.Offer.TLS
	if has(withBothBuilds) && e.common != nil && e.common.data != nil && len(s.Nodes) > 1 {
		parts := [][]trace.Role{s.Nodes[:1], s.Nodes[1:]}
		s.Reference = parts[r.IntN(len(parts))]
		e.tables = e.common
	}
}

func (e *episode) drawCommands() {
	add := func(commands ...cmdgen.Drawable) {
		for _, c := range commands {
			if e.Commands = append(e.Commands, c.Command); c.Keyed {
				e.keyed = append(e.keyed, c)
			} else {
				e.side = append(e.side, c)
			}
		}
	}
	if e.newCommands != nil && e.Chance(newCommandChance) {
		c := pick(e, e.newCommands...)
		if add(c, c, c); slices.Contains(e.data, c.Group()) {
			e.Groups = append(e.Groups, c.Group())
		}
	}
	for n := pick(e, groupCounts...); len(e.Groups) < n; {
		a, b := pick(e, e.data...), pick(e, e.data...)
		if len(e.families[b]) > largeFamilyFactor*len(e.families[a]) {
			a = b
		}
		e.Groups = append(e.Groups, a)
	}
	for _, group := range e.Groups {
		add(pick(e, e.families[group]...))
		add(some(e, pick(e, dataShares...), e.families[group])...)
	}
	add(some(e, pick(e, genericShares...), e.families["generic"])...)
	for _, family := range some(e, pick(e, sideFamilyShares...), e.rest) {
		add(some(e, pick(e, sideCommandShares...), e.families[family])...)
	}
	if e.reshapes {
		chosen := some(e, pick(e, reshapingShares...), e.reshaping)
		add(slices.Repeat(chosen, 1+len(e.side)/(1+len(chosen)))...)
	}
	e.drawCalls()
}

// drawCalls draws how an act calls its commands.
func (e *episode) drawCalls() {
	e.Keys = pick(e, keyCounts...)
	e.SharedKeys = e.Chance(sharedKeysChance)
	e.sideShare = pick(e, sideCallChances...)
	e.Optional = pick(e, optionalChances...)
	e.Odd = pick(e, oddChances...)
	e.Damaged = pick(e, damagedChances...)
	e.Large = pick(e, largeChances...)
	e.Many = pick(e, repetitionLimits...)
	e.Budget = actBytes
	e.Hot.Nodes = e.Setup.Nodes
	e.Hints = e.Target.Hints
	e.Forever = e.Target.Unblocks
	e.Tag = trace.HotTag
}

func (e *episode) drawClients() {
	for range pick(e, clientCounts...) {
		e.active = append(e.active, e.newClient())
	}
	key := e.Key("")
	protocols := [][]string{{"HELLO", "3"}, {"HELLO", "3"}}
	modes := [][]string{
		{"AUTH", "u1", "a"},
		{"WATCH", key},
		{"SSUBSCRIBE", key},
		{"SUBSCRIBE", key},
		{"PSUBSCRIBE", "*"},
		{"MONITOR"},
		{"SUBSCRIBE", "__redis__:invalidate"},
		{"CLIENT", "TRACKING", "ON", "REDIRECT", trace.ClientID.Of(e.active[0])},
	}
	if slices.ContainsFunc(e.side, func(c cmdgen.Drawable) bool { return strings.HasPrefix(c.Name, "acl|") }) {
		e.modes = [][]string{{"AUTH", "u1", "a"}}
	}
	for _, mode := range some(e, pick(e, modeShares...), slices.Concat(protocols, e.Target.Modes, modes)) {
		if e.Target.Catalog.Named(mode) != nil {
			e.modes = append(e.modes, mode)
		}
	}
	e.forms = []form{(*episode).plain, (*episode).plain, (*episode).plain}
	e.depth = pick(e, pipelineDepths...)
	if e.has("multi", feature.Transactions) && e.Chance(transactionChance) {
		e.forms = append(e.forms, (*episode).transaction)
	}
	if e.has("eval", feature.Scripts) && e.Chance(scriptChance) {
		e.forms = append(e.forms, (*episode).script)
	}
	if e.Chance(tornChance) {
		e.forms = append(e.forms, (*episode).torn)
	}
	if e.Chance(bulkChance) {
		e.forms = append(e.forms, (*episode).bulk)
	}
}

func (e *episode) has(command string, f feature.Set) bool {
	return e.Target.Has(command) && e.Target.Lacks&f == 0
}

func (e *episode) drawDirectives() {
	e.settings = some(e, pick(e, directiveShares...), e.directives)
	// Directives whose names share a word work together, such as those of a type or of an event.
	words := pick(e, []string{"listpack", "intset", "node-max", "compress-depth", "sparse"}, []string{"maxmemory", "lfu"}, []string{"lazyfree", "notify"},
		[]string{"append", "aof"}, []string{"repl", "rdb"}, []string{"log", "latency", "stats", "tracking"}, nil, nil)
	for _, v := range some(e, eventDirectivesChance, e.happenings) {
		words = append(words, strings.Fields(v.directives)...)
	}
	for _, d := range e.directives {
		if e.Chance(relatedDirectiveChance) && slices.ContainsFunc(words, func(w string) bool { return strings.Contains(d.name, w) }) {
			e.settings = append(e.settings, d)
		}
	}
	e.settings = append(e.settings, some(e, newDirectiveChance, e.newDirectives)...)
	for _, d := range e.settings {
		e.set(trace.All, d.name, pick(e, d.values...))
	}
	if e.Chance(lateAppendOnlyChance) {
		e.set(trace.Master, "appendonly", "yes")
	}
	for i := range max(0, len(e.Steps)-1) { // one write takes them all
		e.Steps[i].Verb = trace.Queue
	}
	if slices.Contains(e.Start, [2]string{"io-threads", "2"}) && e.Chance(awakeThreadsChance) {
		e.set(trace.Master, "io-threads-always-active", "yes")
		e.set(trace.Master, "events-per-io-thread", "0")
	}
}

// set adds a CONFIG SET, if the server and the episode allow it.
func (e *episode) set(n trace.Role, name, value string) {
	if _, listed := e.Target.Directives[name]; listed && !e.Target.Lacks.Has(feature.Config) && (e.reshapes || !drive.Unsettles(name, value)) {
		e.tokens["directive:"+name] = true
		e.operate(n, "CONFIG", "SET", name, value)
	}
}

func (e *episode) drawChecks() {
	check := func(operation string, p float64) {
		if e.Chance(p) {
			e.Steps = append(e.Steps, trace.Step{Verb: trace.Check, Args: []string{operation}})
		}
	}
	if e.has("debug", feature.Debug) {
		check(trace.AfterReload, reloadCheckChance)
	}
	if e.has("shutdown", 0) && e.has("save", 0) {
		check(trace.AfterRestart, restartCheckChance)
	}
	if !e.Has(trace.Other) {
		return
	}
	if e.has("migrate", feature.Admin|feature.Dump|feature.SlotKeys) {
		check(trace.AfterHandover, migrationCheckChance)
	}
	if migrates(e.Target) {
		check(trace.AfterMigration, migrationCheckChance)
	}
}
