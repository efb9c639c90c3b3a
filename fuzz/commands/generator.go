package commands

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/loopback"
	"github.com/slotdiff/slotdiff/internal/reference/bugs"
	"github.com/slotdiff/slotdiff/internal/target/feature"
)

// generator makes the stream of one episode. Its windows depend on the seed, on what the target supports, and on the replies so far (see
// reached).
type generator struct {
	f    filler
	r    *rand.Rand
	lua  *rand.Rand // for generated programs, so that a change to their grammar does not change the rest of a stream
	cat  *catalog
	topo *topology
	vals *values

	target   *support
	run      []uint16 // the commands that this episode executes
	keyed    []uint16 // every command with keys
	all      []uint16
	snippets []snippet
	unserved []*group // the slots that the node never serves, whatever the stream does
	hot      []uint16 // the commands that recently reached new coverage, oldest first

	held    map[string]uint64 // counts the inputs that were left out or made harmless, by quirk
	inMulti [conns]bool
	maxLen  int // the maximum number of commands in a window
	pending []scene

	flushedSlots bool // FLUSHSLOTS took the slots; the next admin scene gives them back
}

// scene fills a window that must follow the previous one.
type scene func(g *generator, w *window)

// hotLen is the capacity of generator.hot.
const hotLen = 16

// newGenerator returns the generator of a seed. nodes are the ids of a, p and q. A nil target supports everything.
func newGenerator(seed uint64, t *topology, nodes [][]byte, target *support, maxLen int) *generator {
	if target == nil {
		target = newSupport()
	}
	g := &generator{
		r: rand.New(rand.NewPCG(seed, 2)), cat: loadCatalog(), topo: t, target: target, maxLen: maxLen,
		vals: newValues(seed, t, nodes), held: map[string]uint64{}, lua: rand.New(rand.NewPCG(seed, 51)),
	}
	g.f = filler{r: g.r, topo: t, vals: g.vals, target: target, optionalPercent: 10 + g.r.IntN(40)}
	// Each episode executes only some of the commands, so that they interact more often.
	share := 20 + g.r.IntN(81)
	for i := range g.cat.all {
		c := &g.cat.all[i]
		if target.absent[c.id] {
			continue
		}
		g.all = append(g.all, c.id)
		if c.keyed {
			g.keyed = append(g.keyed, c.id)
		}
		if c.handling.run && g.runs(c.id) && (g.r.IntN(100) < share || bytes.Equal(c.words[0], []byte("SET"))) {
			if g.run = append(g.run, c.id); c.family != famAny || c.keyed {
				g.run = append(g.run, c.id, c.id, c.id) // commands on data are four times as frequent
			}
		}
	}
	if len(g.run) == 0 {
		g.run = []uint16{g.id("ping")}
	}
	for _, p := range []place{placeForeign, placeUncovered} {
		for i := range t.groups[p] {
			if gr := &t.groups[p][i]; !t.mine.Has(gr.slot) && (!t.replica || !t.ofP.Has(gr.slot)) {
				g.unserved = append(g.unserved, gr)
			}
		}
	}
	return g
}

// only restricts the stream to SET and the commands with these names or of these groups.
func (g *generator) only(names []string) {
	if len(names) == 0 {
		return
	}
	wanted := func(c *command) bool {
		return slices.ContainsFunc(names, func(n string) bool { return strings.EqualFold(n, c.Name) || strings.EqualFold(n, c.group) })
	}
	g.run = []uint16{g.id("set")}
	for i := range g.cat.all {
		if c := &g.cat.all[i]; c.handling.run && g.runs(c.id) && wanted(c) {
			g.run = append(g.run, c.id)
		}
	}
	g.hot, g.snippets = nil, nil
}

func (g *generator) runs(id uint16) bool { return !g.target.skipped[id] }

// reached notifies the generator that a command got a class of reply that is new in this episode. The command then comes up more often for
// a while.
func (g *generator) reached(id uint16) {
	if id == noCommand || !g.cat.all[id].handling.run || !g.runs(id) {
		return
	}
	if len(g.hot) == hotLen {
		g.hot = append(g.hot[:0], g.hot[1:]...)
	}
	g.hot = append(g.hot, id)
}

// next fills w with the next window.
func (g *generator) next(w *window) {
	w.target = g.target
	if len(g.pending) > 0 {
		s := g.pending[0]
		g.pending = g.pending[1:]
		s(g, w)
		return
	}
	switch n := g.r.IntN(64); {
	case n == 0 && !g.target.lacks.Has(feature.PubSub):
		g.pubsub(w)
	case n == 1 && !g.target.hidesBlocked:
		g.blocking(w)
	case n < 6 && !g.topo.replica && !g.target.lacks.Has(feature.Admin):
		g.admin(w)
	default:
		g.common(w)
	}
}

// common fills a window with assorted commands for a general connection.
func (g *generator) common(w *window) {
	w.reset(g.r.IntN(general), modeCount)
	n := 1 + g.maxLen/8 + g.r.IntN(max(1, g.maxLen*7/8))
	for w.len() < n {
		g.item(w)
	}
	if w.nonLoopback > 0 {
		g.held[loopback.Held] += w.nonLoopback
	}
	if g.inMulti[w.conn] && g.r.IntN(20) > 0 {
		g.endTransaction(w)
	}
	if g.topo.notifies() {
		g.pending = append(g.pending, func(g *generator, w *window) {
			w.reset(connEvents, modeMark)
			g.add(w, "PING") // in a case, this step shows the events
		})
	}
}

// item adds one command, or a few that belong together.
func (g *generator) item(w *window) {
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
		g.f.fam = famAny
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
		g.f.fam = famAny
		g.add(w, "DEL", g.f.key(), g.f.key(), g.f.key())
	default:
		g.add(w, pick(g.r, []string{"FLUSHALL", "FLUSHDB", "FLUSHALL SYNC"}))
	}
}

func (g *generator) id(name string) uint16 { return g.cat.byName[name].id }

// add adds a command that begins with the words of text.
func (g *generator) add(w *window, text string, args ...[]byte) {
	argv := append(bytes.Fields([]byte(text)), args...)
	w.add(g.cat.idOf(argv), argv...)
}

// endTransaction adds an EXEC if the connection of a window has a transaction open.
func (g *generator) endTransaction(w *window) {
	if g.inMulti[w.conn] {
		g.add(w, "EXEC")
		g.inMulti[w.conn] = false
	}
}

func (g *generator) pickRun() *command { return &g.cat.all[pick(g.r, g.run)] }

func (g *generator) plain(w *window) {
	g.f.chooseSlot()
	c := g.pickRun()
	if c.family == famStream && g.r.IntN(8) == 0 {
		g.prime(w)
	}
	g.runOne(w, c)
}

// runHot runs a command that recently reached new coverage.
func (g *generator) runHot(w *window) {
	g.f.chooseSlot()
	if len(g.hot) == 0 {
		g.runOne(w, g.pickRun())
		return
	}
	g.runOne(w, &g.cat.all[pick(g.r, g.hot)])
}

// runOne runs a command on the chosen slot. A blocking command has a timeout of a few milliseconds, and is rare outside a transaction.
func (g *generator) runOne(w *window, c *command) {
	g.f.noBlock = c.blocks && g.r.IntN(40) > 0 && !g.inMulti[w.conn]
	if g.f.noBlock && c.family != famStream {
		c = &g.cat.all[g.run[0]]
	}
	defer func() { g.f.noBlock = false }()
	g.put(w, c, g.f.command(c))
}

// put adds a command to execute, unless it would trigger a known bug of the oracle or have an unspecified reply.
func (g *generator) put(w *window, c *command, argv [][]byte) {
	if bug := g.target.reference.Command(argv); bug != "" {
		g.held[bug]++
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
		if by := sortPattern(argv); by != nil && !bytes.Contains(by, []byte("*")) {
			return // the result would be in hash table order
		}
		if !g.target.reference.Has(bugs.SortStaleErrno) {
			break
		}
		if !g.target.has("xrange") {
			return
		}
		// Parsing this invalid ID resets errno. XRANGE is served wherever SORT_RO is.
		g.held[bugs.SortStaleErrno]++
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
	w.waits = w.waits || c.blocks
	w.add(c.id, argv...)
}

// first adds a command that prepares the next one. It repeats an ASKING that it uses up.
func (g *generator) first(w *window, name string, args ...[]byte) {
	asked := w.len() > 0 && w.ids[w.len()-1] == g.id("asking")
	g.add(w, name, args...)
	if asked {
		g.add(w, "ASKING")
	}
}

// lexKey returns the key of which a command takes a lexicographic range, or nil. Such a range is unspecified if scores differ: where Redis
// starts depends on the random heights of its skip list nodes (t_zset.c:zslDeleteRangeByLex). So all scores are made equal first.
func lexKey(c *command, argv [][]byte) []byte {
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
func (g *generator) unservedCommand(w *window) {
	c := &g.cat.all[pick(g.r, g.keyed)]
	if g.runs(c.id) && c.handling.run && g.r.IntN(3) > 0 {
		g.f.at(pick(g.r, []place{placeForeign, placeUncovered}))
		g.put(w, c, g.f.command(c))
		return
	}
	g.route(w, c)
}

// route adds a command whose keys are all in unserved slots, so that it is redirected or refused before it runs. If that cannot be
// guaranteed, it asks COMMAND GETKEYS about the command instead.
func (g *generator) route(w *window, c *command) {
	if !c.keyed || c.blocks || !g.firstArgIsKey(c) || g.unserved == nil {
		g.wrapInGetKeys(w, c)
		return
	}
	g.f.main, g.f.mix = pick(g.r, g.unserved), false
	g.put(w, c, g.f.command(c))
}

// firstArgIsKey reports whether the first argument is a key, whatever the others are.
func (g *generator) firstArgIsKey(c *command) bool {
	s := c.KeySpecs[0]
	return s.BeginSearch == "index" && s.FindKeys == "range" && !c.handling.scene &&
		len(c.args) > 0 && c.args[0].kind == kindKey && !c.args[0].optional && s.Index == len(c.words) &&
		len(s.Flags) > 0 && !slices.Contains(s.Flags, "not_key") && !slices.Contains(s.Flags, "incomplete") && len(c.KeySpecs) == 1
}

// getKeys asks for the keys of any command with any arguments.
func (g *generator) getKeys(w *window) {
	c := &g.cat.all[pick(g.r, g.keyed)]
	if g.r.IntN(10) == 0 {
		c = &g.cat.all[pick(g.r, g.all)]
	}
	g.wrapInGetKeys(w, c)
}

func (g *generator) wrapInGetKeys(w *window, c *command) {
	g.f.chooseSlot()
	g.f.mix = true
	argv := g.f.command(c)
	if g.r.IntN(6) == 0 {
		argv = g.mutate(argv)
	}
	g.add(w, pick(g.r, []string{"COMMAND GETKEYSANDFLAGS", "COMMAND GETKEYS"}), argv...)
}

// arity calls a command with too few or too many arguments, which a server checks first.
func (g *generator) arity(w *window) {
	c := &g.cat.all[pick(g.r, g.all)]
	argv := slices.Clone(c.words)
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
	for i := len(c.words); i < len(argv) && loopback.MayDial(argv[0]) && !staysLocal(argv); i++ {
		argv[i] = []byte("127.0.0.1") // a server that does not count arguments may dial
	}
	if len(argv) != max(n, 0) || c.arityOK(len(argv)) {
		return // no number of arguments is too small
	}
	w.add(c.id, argv...)
}

// mutated adds a command with one argument dropped, repeated, swapped or replaced. Commands with times are not mutated, because a key could
// then expire during the episode.
func (g *generator) mutated(w *window) {
	g.f.chooseSlot()
	c := g.pickRun()
	argv := g.f.command(c)
	if g.f.time || c.blocks {
		g.put(w, c, argv)
		return
	}
	argv = g.mutate(argv)
	c = g.cat.lookup(argv)
	switch {
	case c == nil && g.target.reference.Command(argv) != "":
		g.held[g.target.reference.Command(argv)]++
	case c == nil:
		w.add(noCommand, argv...)
	case !c.arityOK(len(argv)):
		w.add(c.id, argv...)
	case g.mayRun(c, argv):
		g.put(w, c, argv)
	}
}

// mayRun reports whether a mutated call may be executed.
func (g *generator) mayRun(c *command, argv [][]byte) bool {
	return c.handling.run && g.runs(c.id) && !risky(argv) && !hasOption(argv, g.target.forbidden[c.id]...)
}

// mutate changes argv after its first word.
func (g *generator) mutate(argv [][]byte) [][]byte {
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
