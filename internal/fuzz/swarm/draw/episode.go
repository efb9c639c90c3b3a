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
	e.Rand = rand.New(rand.NewPCG(seed, 0x737761726d))
	e.drawSetup(seed % Period / stint)
	e.reshapes, e.counts = e.Chance(0.08), e.Chance(0.5)
	e.drawEvents()
	e.drawDirectives()
	for range pick(e, 1, 2, 3, 4) {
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
	e.keyed, e.side, e.Commands, e.Groups, e.modes, e.active = nil, nil, nil, some(e, 0.25, e.Groups), nil, nil
	e.sent["fill"] = 0
	e.drawCommands()
	e.drawClients()
	rounds := pick(e, 1, 1, 3) * min(2, len(e.happenings))
	batches := pick(e, 30, 60, 120) / (rounds + 1)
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
	if s.Nodes, s.Start = pick(e, small, small, large), e.Usual(); e.Chance(0.7) {
		return
	}
	r := rand.New(rand.NewPCG(number, 0x7365747570))
	has := func(turns ...uint64) bool { return slices.Contains(turns, number%6) || r.IntN(8) == 0 }
	if s.Nodes = small; r.IntN(4) == 0 {
		s.Nodes = large
	}
	for _, directives := range e.Starts {
		if name := directives[0][0]; name == "io-threads" && has(0, 3) || name == "appendonly" && has(1, 4) || name != "aclfile" && has() {
			s.Start = slices.Concat(s.Start, directives)
		}
	}
	s.TLS = has(5) && e.Offer.TLS
	if has(2) && e.common != nil && e.common.data != nil && len(s.Nodes) > 1 {
		e.tables, s.Reference = e.common, [][]trace.Role{s.Nodes[:1], s.Nodes[1:]}[r.IntN(2)]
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
	if e.newCommands != nil && e.Chance(0.5) {
		c := pick(e, e.newCommands...)
		if add(c, c, c); slices.Contains(e.data, c.Group()) {
			e.Groups = append(e.Groups, c.Group())
		}
	}
	for n := pick(e, 1, 1, 2); len(e.Groups) < n; {
		a, b := pick(e, e.data...), pick(e, e.data...)
		if len(e.families[b]) > 2*len(e.families[a]) { // a large family has more to find
			a = b
		}
		e.Groups = append(e.Groups, a)
	}
	for _, group := range e.Groups {
		add(pick(e, e.families[group]...))
		add(some(e, pick(e, 0.15, 0.4, 0.8), e.families[group])...)
	}
	add(some(e, pick(e, 0, 0.1, 0.25), e.families["generic"])...)
	for _, family := range some(e, pick(e, 0.1, 0.3), e.rest) {
		add(some(e, pick(e, 0.2, 0.5, 0.9), e.families[family])...)
	}
	if e.reshapes {
		chosen := some(e, pick(e, 0.15, 0.4), e.reshaping)
		add(slices.Repeat(chosen, 1+len(e.side)/(1+len(chosen)))...)
	}
	e.Keys, e.SharedKeys, e.sideShare = pick(e, 1, 2, 2, 4), e.Chance(0.2), pick(e, 0.1, 0.3, 0.6)
	e.Optional, e.Odd, e.Damaged = pick(e, 0.15, 0.4, 0.7), pick(e, 0, 0.05, 0.25), pick(e, 0, 0.02, 0.1)
	e.Large, e.Many, e.Budget = pick(e, 0, 0, 0.03, 0.3), pick(e, 3, 3, 3, 20, 140, 600), 700<<10
	e.Hot.Nodes, e.Hints, e.Forever, e.Tag = e.Setup.Nodes, e.Target.Hints, e.Target.Unblocks, trace.HotTag
}

func (e *episode) drawClients() {
	for range pick(e, 2, 3, 5, 8) {
		e.active = append(e.active, e.newClient())
	}
	key := e.Key("")
	modes := [][]string{
		{"HELLO", "3"},
		{"HELLO", "3"},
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
	for _, mode := range some(e, pick(e, 0, 0.1, 0.25), slices.Concat(modes[:2], e.Target.Modes, modes[2:])) {
		if e.Target.Catalog.Named(mode) != nil {
			e.modes = append(e.modes, mode)
		}
	}
	e.forms, e.depth = []form{(*episode).plain, (*episode).plain, (*episode).plain}, pick(e, 2, 6, 16, 30)
	if e.has("multi", feature.Transactions) && e.Chance(0.45) {
		e.forms = append(e.forms, (*episode).transaction)
	}
	if e.has("eval", feature.Scripts) && e.Chance(0.35) {
		e.forms = append(e.forms, (*episode).script)
	}
	if e.Chance(0.2) {
		e.forms = append(e.forms, (*episode).torn)
	}
	if e.Chance(0.25) {
		e.forms = append(e.forms, (*episode).bulk)
	}
}

func (e *episode) has(command string, f feature.Set) bool {
	return e.Target.Has(command) && e.Target.Lacks&f == 0
}

func (e *episode) drawDirectives() {
	e.settings = some(e, pick(e, 0, 0.04, 0.12, 0.25), e.directives)
	// Directives whose names share a word work together, such as those of a type or of an event.
	words := pick(e, []string{"listpack", "intset", "node-max", "compress-depth", "sparse"}, []string{"maxmemory", "lfu"}, []string{"lazyfree", "notify"},
		[]string{"append", "aof"}, []string{"repl", "rdb"}, []string{"log", "latency", "stats", "tracking"}, nil, nil)
	for _, v := range some(e, 0.5, e.happenings) {
		words = append(words, strings.Fields(v.directives)...)
	}
	for _, d := range e.directives {
		if e.Chance(0.6) && slices.ContainsFunc(words, func(w string) bool { return strings.Contains(d.name, w) }) {
			e.settings = append(e.settings, d)
		}
	}
	e.settings = append(e.settings, some(e, 0.75, e.newDirectives)...)
	for _, d := range e.settings {
		e.set(trace.All, d.name, pick(e, d.values...))
	}
	if e.Chance(0.15) {
		e.set(trace.Master, "appendonly", "yes")
	}
	for i := range max(0, len(e.Steps)-1) { // one write takes them all
		e.Steps[i].Verb = trace.Queue
	}
	// A few clients do not wake Valkey's threads. Once they are awake they spin, so that must be rare.
	if slices.Contains(e.Start, [2]string{"io-threads", "2"}) && e.Chance(0.2) {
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
		check(trace.AfterReload, 0.5)
	}
	if e.has("shutdown", 0) && e.has("save", 0) {
		check(trace.AfterRestart, 0.03)
	}
	if !e.Has(trace.Other) {
		return
	}
	if e.has("migrate", feature.Admin|feature.Dump|feature.SlotKeys) {
		check(trace.AfterHandover, 0.15)
	}
	if migrates(e.Target) {
		check(trace.AfterMigration, 0.15)
	}
}
