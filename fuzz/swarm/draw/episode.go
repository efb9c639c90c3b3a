package draw

import (
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/fuzz/swarm/reach"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/step/matrix/used"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// episode is a trace that is being drawn.
type episode struct {
	cmdgen.Hot
	*Menu
	*tables
	trace.Setup
	Steps []trace.Step
	// These are the commands, settings and events enabled in this episode. A command is drawn from keyed, and with the probability sideShare from
	// side.
	keyed, side  []cmdgen.Drawable
	sideShare    float64
	settings     []directive
	modes        [][]string
	forms        []form
	chosenEvents []*event
	// possible has the events that the episode allows, each as often as its weight says.
	possible []*event
	// favored is empty in half of the episodes.
	favored favorites
	// depth is the length of the longest pipeline.
	depth int
	// reshapes is set if an operator may break the cluster, and counts if clients increment the counter.
	reshapes, counts bool
	// keepsWrites is set if nothing is drawn that would allow the cluster to lose writes.
	keepsWrites bool
	// disrupts is set in a short last act, whose commands may change the topology. Most later commands would be refused.
	disrupts bool
	// refusing has the directives under which nodes may now refuse all writes, and listening the clients that may refuse most commands.
	refusing  []string
	listening map[client]bool
	// spins is set if I/O threads are always awake. They occupy a CPU for as long as the episode lasts, so it has one act and no slow events.
	spins bool
	// setsTimers is set if the episode favors the commands that set expiry times, and then waits for the keys to expire.
	setsTimers bool
	// isUsed is set if the episode begins with the state of package used. keyCount is about how many keys it has.
	isUsed   bool
	keyCount int
	// serving is the node that is expected to serve the hot slot by now, and backup its replica.
	serving, backup trace.Role
	// active names the clients that send commands. named counts all so far, and stuck is set if the last one may now be blocked or subscribed.
	active []string
	named  int
	stuck  bool
	// opened has the connections whose mode commands have been sent, and sent counts the calls of each command.
	opened map[client]bool
	sent   map[string]int
	// visitors counts the clients that send aimed commands.
	visitors int
	// underway has the events that have begun and not ended, the outermost first.
	underway []*occurrence
	plan     reach.Plan
	// restarted is set once the node that serves the keys has been started again.
	restarted bool
}

func pick[T any](e *episode, list ...T) T { return list[e.IntN(len(list))] }

// either flips a fair coin.
func (e *episode) either() bool { return e.IntN(2) == 0 }

// some returns a random subset of list that includes each element with probability p.
func some[T any](e *episode, p float64, list []T) []T {
	return slices.DeleteFunc(slices.Clone(list), func(T) bool { return !e.Chance(p) })
}

// Trace draws a trace, which depends on the seed, and unless the menu is seeded, on what it has learned.
func (m *Menu) Trace(seed uint64) (*trace.Trace, *reach.Plan) {
	e := &episode{Menu: m, tables: m.own, serving: trace.Master, backup: trace.Replica, opened: map[client]bool{}, sent: map[string]int{}}
	e.listening = map[client]bool{}
	e.Rand = rand.New(rand.NewPCG(seed, episodeStream))
	if seed%2 == 1 {
		e.favored = m.named
	}
	if m.Clocks.IsVirtual(seed) {
		e.drawVirtualSetup(seed)
	} else {
		e.drawSetup(seed % Period / stint)
	}
	e.reshapes = e.Chance(reshapeChance)
	e.counts = e.Chance(countChance)
	e.spins = slices.Contains(e.Start, [2]string{"io-threads", "2"}) && e.Chance(awakeThreadsChance)
	e.drawEvents()
	e.drawDirectives()
	e.isUsed = e.Chance(usedChance)
	if e.isUsed {
		e.loadUsedState()
	}
	acts := pick(e, actCounts...)
	if e.spins {
		acts = 1
	}
	for range acts {
		e.act(pick(e, batchCounts...))
	}
	if e.reshapes || !e.keepsWrites && e.Chance(disruptChance) {
		e.disrupts = true
		e.act(disruptedBatches)
	}
	e.queryNodeState(e.serving, "")
	if e.Compared && e.Virtual {
		e.askForFinalState()
	}
	e.drawChecks()
	return &trace.Trace{Setup: e.Setup, Steps: e.Steps}, &e.plan
}

// act adds one phase of an episode: traffic and events with new clients and a new set of commands. It inherits the data and the waiting clients of
// the acts before it. Commands cost far less than a cluster and its checks do, so an episode has several acts.
func (e *episode) act(length int) {
	e.keyed, e.side, e.Commands = nil, nil, nil
	e.modes, e.active = nil, nil
	e.Groups = some(e, keptGroupChance, e.Groups)
	e.sent["fill"] = 0
	e.drawCommands()
	e.drawClients()
	e.aimAtNode(e.serving, "the start of an act")
	defer e.aimAtMode()()
	rounds := pick(e, roundsPerEvent...) * min(maxEventsWithRounds, len(e.chosenEvents))
	batches := length / (rounds + 1)
	for range rounds {
		e.traffic(1 + e.IntN(2*batches+1))
		e.happen(pick(e, e.chosenEvents...))
	}
	e.traffic(batches + 1)
}

// The unusual set-ups repeat every Period seeds. Each is used for stint consecutive seeds, so that its cluster can be reused.
const (
	Period = 1 << 20
	stint  = 40
)

// UsualShapes returns the two shapes that episodes use. The others are only for reductions.
func UsualShapes(shapes [][]trace.Role) (small, large []trace.Role) {
	return shapes[min(1, len(shapes)-1)], shapes[len(shapes)-1]
}

// drawSetup draws the usual set-up with two nodes or with all, or else the unusual one of a stint.
func (e *episode) drawSetup(number uint64) {
	s := &e.Setup
	small, large := UsualShapes(e.Shapes)
	s.Nodes = pick(e, small, small, large)
	s.Start = e.Usual()
	named := slices.DeleteFunc(slices.Clone(e.Starts), func(directives [][2]string) bool {
		return !e.favored.directives[directives[0][0]] || slices.Equal(directives, s.Start)
	})
	if len(named) > 0 && e.Chance(favoredChance) {
		s.Nodes, s.Start = small, slices.Concat(s.Start, pick(e, named...))
		return
	}
	traits := rotation
	if e.Clocks == MostlyVirtual {
		traits = realTimeRotation
	} else if e.Chance(usualSetupChance) {
		return
	}
	r := rand.New(rand.NewPCG(number, setupStream))
	turn := traits[number%uint64(len(traits))]
	outOfTurn := func() bool { return r.IntN(outOfTurnOneIn) == 0 }
	has := func(trait string) bool { return trait == turn || outOfTurn() }
	s.Nodes = small
	if r.IntN(largeOneIn) == 0 {
		s.Nodes = large
	}
	for _, directives := range e.Starts {
		if name := directives[0][0]; name != "aclfile" && has(name) {
			s.Start = slices.Concat(s.Start, directives)
		}
	}
	s.TLS = has(withTLS) && e.Offer.TLS
	if has(withBothBuilds) {
		e.mixBuilds(r)
	}
}

// mixBuilds gives some nodes to the reference, if there is one.
func (e *episode) mixBuilds(r *rand.Rand) {
	if s := &e.Setup; e.common != nil && e.common.data != nil && len(s.Nodes) > 1 {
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
	favored := e.favoredCommands()
	if e.newCommands != nil && e.Chance(newCommandChance) {
		favored = append(favored, pick(e, e.newCommands...))
	}
	for _, c := range favored {
		add(slices.Repeat([]cmdgen.Drawable{c}, favoredWeight)...)
		if slices.Contains(e.data, c.Group()) && !slices.Contains(e.Groups, c.Group()) {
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
	add(e.timerCommands()...)
	add(some(e, pick(e, genericShares...), e.families["generic"])...)
	for _, family := range some(e, pick(e, sideFamilyShares...), e.rest) {
		add(some(e, pick(e, sideCommandShares...), e.families[family])...)
	}
	if e.disrupts {
		add(slices.DeleteFunc(slices.Clone(e.all), func(c cmdgen.Drawable) bool { return !movesKeys.MatchString(c.Name) })...)
	}
	if e.disrupts && e.reshapes {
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
	e.Named = nil
	if e.isUsed && e.Chance(usedKeysChance) {
		e.Named = e.usedKeys()
	}
}

// allModes returns the commands that put a connection into some state.
func (e *episode) allModes() [][]string {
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
	return slices.DeleteFunc(slices.Concat(protocols, e.Target.Modes, modes), func(mode []string) bool { return !e.knows(mode) })
}

func (e *episode) drawClients() {
	for range pick(e, clientCounts...) {
		e.active = append(e.active, e.newClient())
	}
	if slices.ContainsFunc(e.side, func(c cmdgen.Drawable) bool { return strings.HasPrefix(c.Name, "acl|") }) {
		e.modes = [][]string{{"AUTH", "u1", "a"}}
	}
	if e.isUsed && e.has("acl|setuser", feature.ACL) && e.Chance(restrictedChance) {
		e.modes = append(e.modes, []string{"AUTH", "u2", "a"})
	}
	share := pick(e, modeShares...)
	for _, mode := range e.allModes() {
		if e.Chance(share) || e.favored.commands[e.Target.Catalog.Named(mode).Name] && e.Chance(favoredChance) {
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
	if e.Target.ReadsInline && e.Chance(inlineChance) {
		e.forms = append(e.forms, (*episode).inline)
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
	for _, v := range some(e, eventDirectivesChance, e.chosenEvents) {
		words = append(words, strings.Fields(v.directives)...)
	}
	for _, d := range e.directives {
		if e.Chance(relatedDirectiveChance) && (containsAny(d.name, words) || e.favored.directives[d.name]) {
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
	for i := range max(0, len(e.Steps)-1) { // send them all in one write
		e.Steps[i].Verb = trace.Queue
	}
	if e.spins {
		e.set(trace.Master, "io-threads-always-active", "yes")
		e.set(trace.Master, "events-per-io-thread", "0")
	}
}

// refusesWrites matches the limits that zero turns off.
var refusesWrites = lazyre.New(`^(maxmemory|min-replicas-to-write)$`)

// set adds a CONFIG SET, if the server and the episode allow it.
func (e *episode) set(n trace.Role, name, value string) {
	if sets(e.Target, name) && e.allows(name, value) {
		e.operate(n, "CONFIG", "SET", name, value)
		if refusesWrites.MatchString(name) && value != "0" {
			e.refusing = append(e.refusing, name)
		}
	}
}

func sets(s *drive.Server, name string) bool {
	_, listed := s.Directives[name]
	return listed && !s.Lacks.Has(feature.Config)
}

func (e *episode) allows(directive, value string) bool {
	mayEvictWrites := e.keepsWrites && directive == "maxmemory"
	if mayEvictWrites || e.Virtual && drive.StartsThreads(directive, value) {
		return false
	}
	return e.reshapes || !drive.Unsettles(directive, value)
}

func (e *episode) drawChecks() {
	chances := map[string]float64{
		trace.AfterReload: reloadCheckChance, trace.AfterRestart: restartCheckChance,
		trace.AfterHandover: migrationCheckChance, trace.AfterMigration: migrationCheckChance,
	}
	operations := Checks(e.Target, e.Has(trace.Other))
	reloads := slices.Contains(operations, trace.AfterReload) && e.Target.Can(drive.After(trace.AfterReload, false))
	if !reloads { // no cheaper check tests that the server can serialize and load its data
		chances[trace.AfterHandover], chances[trace.AfterMigration] = reloadCheckChance, reloadCheckChance
	}
	if e.Virtual {
		chances[trace.AfterRestart] = virtualRestartCheckChance
	}
	// A restarted node must also load what it has appended to the files that it has found or repaired.
	if e.restarted || e.setsTimers {
		chances[trace.AfterRestart] = 1
	}
	operations = slices.DeleteFunc(operations, func(operation string) bool { return !e.Chance(chances[operation]) })
	isCostly := func(operation string) bool { return operation != trace.AfterReload }
	if !e.isUsed && slices.ContainsFunc(operations, isCostly) {
		e.load(some(e, carriedPartChance, used.Parts()))
	}
	if len(operations) > 0 {
		e.waitBeforeLoading()
	}
	for _, operation := range operations {
		e.Steps = append(e.Steps, trace.Step{Verb: trace.Check, Args: []string{operation}})
	}
}

// Checks returns the operations of [trace.Check] whose commands a server lists.
func Checks(s *drive.Server, twoShards bool) (operations []string) {
	if s.Has("debug") && !s.Lacks.Has(feature.Debug) {
		operations = append(operations, trace.AfterReload)
	}
	if s.Has("shutdown") && (s.Has("save") || s.Managed()) {
		operations = append(operations, trace.AfterRestart)
	}
	if twoShards && s.Has("migrate") && s.Lacks&(feature.Admin|feature.Dump|feature.SlotKeys) == 0 {
		operations = append(operations, trace.AfterHandover)
	}
	if twoShards && migrates(s) {
		operations = append(operations, trace.AfterMigration)
	}
	return operations
}
