package cmdgen

import (
	"bytes"
	"math/rand/v2"
	"slices"

	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/peer/loopback"
)

// Generator makes the stream of one episode. Its windows depend on the seed, on what the target supports, and on the replies so far (see
// [Generator.Reached]).
type Generator struct {
	f    filler
	r    *rand.Rand
	lua  *rand.Rand // for generated programs, so that a change to their grammar does not change the rest of a stream
	cat  *Catalog
	topo *Topology
	vals *values

	target   *Support
	run      []uint16 // the commands that this episode executes
	keyed    []uint16 // every command with keys
	all      []uint16
	Snippets []Snippet
	unserved []*Group // the slots that the node never serves, whatever the stream does
	hot      []uint16 // the commands that recently reached new coverage, oldest first

	// NoWaits leaves out the commands that would block in the middle of a window.
	NoWaits bool

	Held    map[string]uint64 // counts the inputs that were left out or made harmless, by quirk
	inMulti [Conns]bool
	maxLen  int // the maximum number of commands in a window
	pending []scene

	flushedSlots bool // FLUSHSLOTS took the slots; the next admin scene gives them back
}

// scene fills a window that must follow the previous one.
type scene func(g *Generator, w *Window)

// hotLen is the capacity of Generator.hot.
const hotLen = 16

// NewGenerator returns the generator of a seed. nodes are the ids of a, p and q. A nil target supports everything.
func NewGenerator(seed uint64, t *Topology, nodes [][]byte, target *Support, maxLen int) *Generator {
	if target == nil {
		target = NewSupport()
	}
	g := &Generator{
		r: rand.New(rand.NewPCG(seed, 2)), cat: target.Catalog, topo: t, target: target, maxLen: maxLen,
		vals: newValues(seed, t, nodes), Held: map[string]uint64{}, lua: rand.New(rand.NewPCG(seed, 51)),
	}
	g.f = filler{r: g.r, topo: t, vals: g.vals, target: target, optionalPercent: 10 + g.r.IntN(40)}
	// Each episode executes only some of the commands, so that they interact more often.
	share := 20 + g.r.IntN(81)
	for i := range g.cat.All {
		c := &g.cat.All[i]
		if target.Absent[c.ID] {
			continue
		}
		g.all = append(g.all, c.ID)
		if c.Keyed {
			g.keyed = append(g.keyed, c.ID)
		}
		runnable := c.Handling.Run && g.runs(c.ID)
		if runnable && (g.r.IntN(100) < share || bytes.Equal(c.Words[0], []byte("SET"))) {
			if g.run = append(g.run, c.ID); c.family != FamAny || c.Keyed {
				g.run = append(g.run, c.ID, c.ID, c.ID) // commands on data are four times as frequent
			}
		}
	}
	if len(g.run) == 0 {
		g.run = []uint16{g.id("ping")}
	}
	for _, p := range []Place{PlaceForeign, placeUncovered} {
		for i := range t.Groups[p] {
			if gr := &t.Groups[p][i]; !t.Mine.Has(gr.Slot) && (!t.Replica || !t.OfP.Has(gr.Slot)) {
				g.unserved = append(g.unserved, gr)
			}
		}
	}
	return g
}

// Only restricts the stream to SET and the commands with these names or of these groups.
func (g *Generator) Only(names []string) {
	if len(names) == 0 {
		return
	}
	g.run = []uint16{g.id("set")}
	for i := range g.cat.All {
		if c := &g.cat.All[i]; c.Handling.Run && g.runs(c.ID) && slices.ContainsFunc(names, c.IsCalled) {
			g.run = append(g.run, c.ID)
		}
	}
	g.hot, g.Snippets = nil, nil
}

func (g *Generator) runs(id uint16) bool { return !g.target.Skipped[id] }

// Reached notifies the generator that a command got a class of reply that is new in this episode. The command then comes up more often for
// a while.
func (g *Generator) Reached(id uint16) {
	if id == NoCommand || !g.cat.All[id].Handling.Run || !g.runs(id) {
		return
	}
	if len(g.hot) == hotLen {
		g.hot = append(g.hot[:0], g.hot[1:]...)
	}
	g.hot = append(g.hot, id)
}

// Next fills w with the next window.
func (g *Generator) Next(w *Window) {
	w.Target = g.target
	if len(g.pending) > 0 {
		s := g.pending[0]
		g.pending = g.pending[1:]
		s(g, w)
		return
	}
	switch n := g.r.IntN(64); {
	case n == 0 && !g.target.Lacks.Has(feature.PubSub):
		g.pubsub(w)
	case n == 1 && !g.target.HidesBlocked:
		g.blocking(w)
	case n < 6 && !g.topo.Replica && !g.target.Lacks.Has(feature.Admin):
		g.admin(w)
	default:
		g.common(w)
	}
}

// common fills a window with assorted commands for a general connection.
func (g *Generator) common(w *Window) {
	w.Reset(g.r.IntN(general), ModeCount)
	n := 1 + g.maxLen/8 + g.r.IntN(max(1, g.maxLen*7/8))
	for w.Len() < n {
		g.item(w)
	}
	if w.nonLoopback > 0 {
		g.Held[loopback.Held] += w.nonLoopback
	}
	if g.inMulti[w.Conn] && g.r.IntN(20) > 0 {
		g.endTransaction(w)
	}
	if g.topo.Notifies() {
		g.pending = append(g.pending, func(g *Generator, w *Window) {
			w.Reset(ConnEvents, ModeMark)
			g.add(w, "PING") // in a case, this step shows the events
		})
	}
}

// item adds one command, or a few that belong together.
func (g *Generator) item(w *Window) {
	if g.f.home != nil {
		g.focusedItem(w)
		return
	}
	switch n := g.r.IntN(1000); {
	case n < 525:
		g.plain(w)
	case n < 560:
		g.fromSnippet(w)
	case n < 640:
		g.runHot(w)
	case n < 740:
		g.unservedCommand(w)
	case n < 775:
		g.getKeys(w)
	case n < 800:
		g.arity(w)
	case n < 850:
		g.mutated(w)
	case n < 885:
		g.transaction(w)
	case n < 893:
		g.f.fam = FamAny
		g.f.chooseSlot()
		g.add(w, "WATCH", g.f.key(), g.f.key())
	case n < 895:
		g.add(w, "UNWATCH")
	case n < 935:
		g.add(w, "ASKING")
		g.f.at(placeImporting)
		g.runOne(w, g.pickRun())
	case n < 945:
		g.modes(w)
	case n < 980:
		g.script(w)
	case n < 983:
		g.view(w)
	case n < 990:
		g.keysInSlot(w)
	case n < 998:
		g.f.chooseSlot()
		g.f.fam = FamAny
		g.add(w, "DEL", g.f.key(), g.f.key(), g.f.key())
	default:
		g.add(w, pick(g.r, []string{"FLUSHALL", "FLUSHDB", "FLUSHALL SYNC"}))
	}
}

func (g *Generator) id(name string) uint16 { return g.cat.ByName[name].ID }

// add adds a command that begins with the words of text.
func (g *Generator) add(w *Window, text string, args ...[]byte) {
	argv := append(bytes.Fields([]byte(text)), args...)
	w.Add(g.cat.IDOf(argv), argv...)
}

// endTransaction adds an EXEC if the connection of a window has a transaction open.
func (g *Generator) endTransaction(w *Window) {
	if g.inMulti[w.Conn] {
		g.add(w, "EXEC")
		g.inMulti[w.Conn] = false
	}
}

func (g *Generator) pickRun() *Command { return &g.cat.All[pick(g.r, g.run)] }

func (g *Generator) plain(w *Window) {
	g.f.chooseSlot()
	c := g.pickRun()
	if c.family == FamStream && g.r.IntN(8) == 0 {
		g.prime(w)
	}
	g.runOne(w, c)
}

// runHot runs a command that recently reached new coverage.
func (g *Generator) runHot(w *Window) {
	g.f.chooseSlot()
	if len(g.hot) == 0 {
		g.runOne(w, g.pickRun())
		return
	}
	g.runOne(w, &g.cat.All[pick(g.r, g.hot)])
}

// runOne runs a command on the chosen slot. A blocking command has a timeout of a few milliseconds, and is rare outside a transaction.
func (g *Generator) runOne(w *Window, c *Command) {
	g.f.noBlock = c.Blocks && g.r.IntN(40) > 0 && !g.inMulti[w.Conn]
	if g.f.noBlock && c.family != FamStream {
		c = &g.cat.All[g.run[0]]
	}
	defer func() { g.f.noBlock = false }()
	g.Put(w, c, g.f.command(c))
}

// holdsBack reports whether a call would trigger a known bug of the oracle, and counts it if so.
func (g *Generator) holdsBack(argv [][]byte) bool {
	bug := g.target.Reference.Command(argv)
	if bug != "" {
		g.Held[bug]++
	}
	return bug != ""
}

// Put adds a command to execute, unless it would trigger a known bug of the oracle or have an unspecified reply.
func (g *Generator) Put(w *Window, c *Command, argv [][]byte) {
	if g.holdsBack(argv) {
		return
	}
	switch c.Name {
	case "xadd":
		for i, a := range argv {
			if i > 1 && string(a) == "*" {
				argv[i] = pick(g.r, autoIDs)
			}
		}
	case "sort_ro", "sort":
		if len(argv) < 2 {
			break
		}
		if by := sortPattern(argv); by != nil && !bytes.Contains(by, []byte("*")) && !g.isOrdered(argv[1]) {
			return // the result would be in hash table order
		}
		if !g.target.Reference.Has(bugs.SortStaleErrno) {
			break
		}
		if !g.target.Has("xrange") {
			return
		}
		// Parsing this invalid ID resets errno. XRANGE is served wherever SORT_RO is.
		g.Held[bugs.SortStaleErrno]++
		g.first(w, "XRANGE", argv[1], []byte("x"), []byte("+"))
	}
	if key := lexKey(c, argv); key != nil {
		if !g.runs(g.id("zunionstore")) {
			return
		}
		g.first(w, "ZUNIONSTORE", key, []byte("1"), key, []byte("WEIGHTS"), []byte("0"))
	}
	if comparesTTLs(c, argv) || expiresSoon(argv) || large(c, argv) {
		return
	}
	wouldBlock := c.Blocks && !g.f.noBlock && !g.inMulti[w.Conn]
	if g.NoWaits && wouldBlock {
		g.Held["stalls-the-reference"]++
		return
	}
	w.Waits = w.Waits || c.Blocks
	w.Add(c.ID, argv...)
}

// first adds a command that prepares the next one. It repeats an ASKING that it uses up.
func (g *Generator) first(w *Window, name string, args ...[]byte) {
	asked := w.Len() > 0 && w.IDs[w.Len()-1] == g.id("asking")
	g.add(w, name, args...)
	if asked {
		g.add(w, "ASKING")
	}
}

// lexKey returns the key of which a command takes a lexicographic range, or nil. Such a range is unspecified if scores differ: where Redis
// starts depends on the random heights of its skip list nodes (t_zset.c:zslDeleteRangeByLex). So all scores are made equal first.
func lexKey(c *Command, argv [][]byte) []byte {
	at := 1
	switch c.Name {
	case "zrangebylex", "zrevrangebylex", "zlexcount", "zremrangebylex":
	case "zrangestore":
		at = 2
		fallthrough
	case "zrange":
		if !hasOption(argv, "BYLEX") {
			return nil
		}
	default:
		return nil
	}
	if at >= len(argv) {
		return nil
	}
	return argv[at]
}

// sortPattern returns the pattern of SORT BY, or nil.
func sortPattern(argv [][]byte) []byte {
	for i := 2; i+1 < len(argv); i++ {
		if isOption(argv[i], "BY") {
			return argv[i+1]
		}
	}
	return nil
}

// unservedCommand adds any command with keys that the node does not serve. The reply is a redirect, even if the target cannot execute the
// command.
func (g *Generator) unservedCommand(w *Window) {
	c := &g.cat.All[pick(g.r, g.keyed)]
	if g.runs(c.ID) && c.Handling.Run && g.r.IntN(3) > 0 {
		g.f.at(pick(g.r, []Place{PlaceForeign, placeUncovered}))
		g.Put(w, c, g.f.command(c))
		return
	}
	g.route(w, c)
}

// route adds a command whose keys are all in unserved slots, so that it is redirected or refused before it runs. If that cannot be
// guaranteed, it asks COMMAND GETKEYS about the command instead.
func (g *Generator) route(w *Window, c *Command) {
	routable := c.Keyed && !c.Blocks && g.firstArgIsKey(c)
	if !routable || g.unserved == nil {
		g.wrapInGetKeys(w, c)
		return
	}
	g.f.main, g.f.mix = pick(g.r, g.unserved), false
	g.Put(w, c, g.f.command(c))
}

// firstArgIsKey reports whether the first argument is a key, whatever the others are.
func (g *Generator) firstArgIsKey(c *Command) bool {
	s := c.KeySpecs[0]
	beginsAtFirst := s.BeginSearch == "index" && s.FindKeys == "range" && s.Index == len(c.Words)
	required := len(c.args) > 0 && c.args[0].kind == kindKey && !c.args[0].optional
	reliable := len(s.Flags) > 0 && !slices.Contains(s.Flags, "not_key") && !slices.Contains(s.Flags, "incomplete")
	specDecides := len(c.KeySpecs) == 1 && !c.Handling.Scene && reliable // only that spec locates the keys
	return specDecides && beginsAtFirst && required
}

// getKeys asks for the keys of any command with any arguments.
func (g *Generator) getKeys(w *Window) {
	c := &g.cat.All[pick(g.r, g.keyed)]
	if g.r.IntN(10) == 0 {
		c = &g.cat.All[pick(g.r, g.all)]
	}
	g.wrapInGetKeys(w, c)
}

func (g *Generator) wrapInGetKeys(w *Window, c *Command) {
	g.f.chooseSlot()
	g.f.mix = true
	argv := g.f.command(c)
	if g.r.IntN(6) == 0 {
		argv = g.mutate(argv)
	}
	question := pick(g.r, []string{"COMMAND GETKEYSANDFLAGS", "COMMAND GETKEYS"})
	if g.holdsBack(append(bytes.Fields([]byte(question)), argv...)) {
		return
	}
	g.add(w, question, argv...)
}

// arity calls a command with too few or too many arguments, which a server checks first.
func (g *Generator) arity(w *Window) {
	c := &g.cat.All[pick(g.r, g.all)]
	argv := slices.Clone(c.Words)
	n := c.Arity
	switch {
	case n > 0 && g.r.IntN(2) == 0:
		n += 1 + g.r.IntN(3)
	case n > 0:
		n--
	default:
		n = -n - 1
	}
	for len(argv) < n {
		argv = append(argv, pick(g.r, g.vals[useWord]))
	}
	for i := len(c.Words); i < len(argv) && loopback.Inspects(argv[0]) && !StaysLocal(argv); i++ {
		argv[i] = []byte("127.0.0.1") // a server that does not count arguments may dial
	}
	if len(argv) != max(n, 0) || c.ArityOK(len(argv)) {
		return // no number of arguments is too small
	}
	w.Add(c.ID, argv...)
}

// mutated adds a command with one argument dropped, repeated, swapped or replaced. Commands with times are not mutated, because a key could
// then expire during the episode.
func (g *Generator) mutated(w *Window) {
	g.f.chooseSlot()
	c := g.pickRun()
	argv := g.f.command(c)
	if g.f.time || c.Blocks {
		g.Put(w, c, argv)
		return
	}
	argv = g.mutate(argv)
	c = g.cat.Lookup(argv)
	switch {
	case c == nil:
		if !g.holdsBack(argv) {
			w.Add(NoCommand, argv...)
		}
	case !c.ArityOK(len(argv)):
		w.Add(c.ID, argv...)
	case g.mayRun(c, argv):
		g.Put(w, c, argv)
	}
}

// mayRun reports whether a mutated call may be executed.
func (g *Generator) mayRun(c *Command, argv [][]byte) bool {
	return c.Handling.Run && g.runs(c.ID) && !risky(argv) && !hasOption(argv, g.target.Forbidden[c.ID]...)
}

// mutate changes argv after its first word.
func (g *Generator) mutate(argv [][]byte) [][]byte {
	if len(argv) < 2 {
		return append(argv, pick(g.r, g.vals[useWord]))
	}
	i := 1 + g.r.IntN(len(argv)-1)
	switch g.r.IntN(5) {
	case 0:
		argv = append(argv[:i], argv[i+1:]...)
	case 1:
		argv = append(argv, argv[i])
	case 2:
		j := 1 + g.r.IntN(len(argv)-1)
		argv[i], argv[j] = argv[j], argv[i]
	case 3:
		argv[i] = []byte(pick(g.r, optionWords))
	default:
		argv[i] = pick(g.r, g.vals[useWord])
	}
	return argv
}
