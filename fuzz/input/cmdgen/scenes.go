package cmdgen

import (
	"slices"
	"strconv"
	"strings"
)

// transaction adds MULTI, some commands, and usually an end. One that is left open ends with this window or a later one of its connection.
func (g *Generator) transaction(w *Window) {
	g.add(w, "MULTI")
	g.inMulti[w.Conn] = true
	p := PlaceOwned
	if g.r.IntN(3) == 0 {
		p = Place(g.r.IntN(int(places)))
	}
	for range g.r.IntN(7) {
		switch g.r.IntN(12) {
		case 0:
			g.f.chooseSlot()
		case 1:
			if g.f.home == nil { // in a focused stream the command would be served
				g.unservedCommand(w)
			}
			continue
		case 2:
			g.arity(w)
			continue
		case 3:
			g.script(w)
			continue
		default:
			g.f.at(p)
		}
		g.runOne(w, g.pickRun())
	}
	switch g.r.IntN(12) {
	case 0:
		return
	case 1:
		g.add(w, "DISCARD")
	case 2:
		g.add(w, "MULTI")
		g.add(w, "EXEC")
	case 3:
		g.add(w, "WATCH k1")
		g.add(w, "EXEC")
	case 4:
		g.add(w, "RESET")
	default:
		g.add(w, "EXEC")
	}
	g.inMulti[w.Conn] = false
}

// modes changes the state of the connection.
func (g *Generator) modes(w *Window) {
	text := pick(g.r, []string{
		"READONLY", "READONLY", "READWRITE", "HELLO 3", "HELLO 2", "HELLO", "HELLO 3 SETNAME n", "HELLO 4", "HELLO 2 NOSUCH",
		"RESET", "ASKING", "EXEC", "DISCARD", "MULTI x", "SELECT 0", "SELECT 1",
	})
	g.add(w, text)
	if text == "RESET" || text == "EXEC" || text == "DISCARD" {
		g.inMulti[w.Conn] = false
	}
}

// script runs a script or a function with declared keys.
func (g *Generator) script(w *Window) {
	g.f.chooseSlot()
	g.f.fam = FamString
	name := pick(g.r, []string{
		"EVAL", "EVAL", "EVAL", "EVAL_RO", "EVALSHA", "EVALSHA_RO", "SCRIPT", "EXISTS",
		"FCALL", "FCALL_RO", "FUNCTION",
	})
	switch name {
	case "SCRIPT":
		g.add(w, "SCRIPT LOAD", pick(g.r, scripts))
		return
	case "EXISTS":
		g.add(w, "SCRIPT EXISTS", pick(g.r, g.vals[useDigest]), pick(g.r, g.vals[useDigest]))
		return
	case "FUNCTION":
		if g.runs(g.id("function|load")) {
			g.add(w, "FUNCTION LOAD REPLACE", library)
		}
		return
	}
	id := g.id(strings.ToLower(name))
	body := pick(g.r, scripts)
	if name != "EVAL" {
		body = pick(g.r, g.vals[g.cat.All[id].args[0].use]) // a script, a digest or a function
	}
	argv := [][]byte{[]byte(name), body}
	if !g.runs(id) {
		return
	}
	n := g.r.IntN(4)
	count := strconv.Itoa(n)
	if g.r.IntN(20) == 0 {
		count = pick(g.r, []string{"-1", "x", "9", "01"})
	}
	argv = append(argv, []byte(count))
	for range n {
		argv = append(argv, g.f.key())
	}
	if g.r.IntN(8) > 0 {
		argv = append(argv, pick(g.r, g.vals[useWord]))
	}
	if name == "EVAL" && g.lua.IntN(4) == 0 {
		argv[1] = luaProgram(g.lua)
	}
	w.Add(id, argv...)
}

// view asks for the node's view of the cluster.
func (g *Generator) view(w *Window) {
	if g.r.IntN(6) == 0 {
		g.migration(w)
		return
	}
	g.add(w, pick(g.r, []string{
		"CLUSTER NODES", "CLUSTER INFO", "CLUSTER SLOTS", "CLUSTER SHARDS", "CLUSTER MYID", "ROLE", "HELLO",
		"COMMAND INFO GET", "COMMAND INFO config|get nosuch", "COMMAND COUNT", "CONFIG GET cluster-allow*",
	}))
}

// migration sends CLUSTER MIGRATION. Every import names one of the node's own slots and is refused, because a migration would continue on
// its own.
func (g *Generator) migration(w *Window) {
	own := g.topo.Groups[PlaceOwned]
	if len(own) == 0 || g.r.IntN(3) == 0 {
		g.add(w, "CLUSTER MIGRATION "+pick(g.r, []string{
			"STATUS ALL", "STATUS ID x", "STATUS ID", "STATUS all x", "CANCEL ALL", "CANCEL ID x", "CANCEL x", "import 1", "NOSUCH x",
		}))
		return
	}
	s := strconv.Itoa(int(pick(g.r, own).Slot))
	argv := Texts("CLUSTER", "MIGRATION", "IMPORT", s, s)
	for range g.r.IntN(3) {
		argv = append(argv, pick(g.r, g.vals[useSlot]), pick(g.r, g.vals[useSlot]))
	}
	if g.r.IntN(8) == 0 {
		argv = append(argv, []byte(s))
	}
	w.Add(g.id("cluster|migration"), argv...)
}

// keysInSlot counts or lists the keys of a slot. It lists all or none, because a subset would be arbitrary.
func (g *Generator) keysInSlot(w *Window) {
	s := pick(g.r, g.vals[useSlot])
	if g.r.IntN(2) == 0 {
		g.add(w, "CLUSTER COUNTKEYSINSLOT", s)
		return
	}
	g.add(w, "CLUSTER GETKEYSINSLOT", s, pick(g.r, Texts("1000", "1000", "1000", "0", "-1", "x")))
}

// admin changes the slot table. It touches only the free slots and the state of the open ones, which no peer claims. The change is the last
// command of its window, because Redis updates the cluster state only after the commands that it has read.
func (g *Generator) admin(w *Window) {
	w.Reset(g.r.IntN(general), ModeCount)
	g.endTransaction(w)
	if g.flushedSlots {
		g.flushedSlots = false
		g.add(w, "CLUSTER ADDSLOTSRANGE", Texts(g.topo.mineAsRanges()...)...)
		return
	}
	free := slotWord(pick(g.r, g.topo.Groups[placeFree]).Slot)
	importing, migrating := slotWord(pick(g.r, g.topo.Importing)), slotWord(pick(g.r, g.topo.Migrating))
	nodes := g.vals[useNode]
	a, p, q, other := nodes[len(nodes)-3], nodes[len(nodes)-2], nodes[len(nodes)-1], pick(g.r, nodes)
	oneOf := func(ids ...[]byte) []byte { return pick(g.r, ids) }
	switch g.r.IntN(20) {
	case 0, 1:
		g.add(w, "CLUSTER ADDSLOTS "+free)
	case 2:
		g.add(w, "CLUSTER ADDSLOTSRANGE "+free+" "+free)
	case 3, 4:
		g.add(w, "CLUSTER DELSLOTS "+free)
	case 5:
		g.add(w, "CLUSTER DELSLOTSRANGE "+free+" "+free)
	case 6:
		g.add(w, "CLUSTER SETSLOT "+free+" NODE", oneOf(a, p, q, other))
	case 7:
		g.add(w, "CLUSTER SETSLOT "+free+" MIGRATING", oneOf(p, q, other))
	case 8:
		g.add(w, "CLUSTER SETSLOT "+free+" IMPORTING", oneOf(p, q, other))
	case 9:
		g.add(w, "CLUSTER SETSLOT "+free+" STABLE")
	case 10:
		g.add(w, "CLUSTER SETSLOT "+migrating+" STABLE")
	case 11, 12:
		g.add(w, "CLUSTER SETSLOT "+migrating+" MIGRATING", oneOf(p, p, q, other))
	case 13:
		g.add(w, "CLUSTER SETSLOT "+importing+" STABLE")
	case 14, 15:
		g.add(w, "CLUSTER SETSLOT "+importing+" IMPORTING", oneOf(p, p, q, other))
	case 16:
		g.add(w, "CLUSTER BUMPEPOCH")
	case 17:
		g.add(w, "CLUSTER SETSLOT", pick(g.r, g.vals[useSlot]), []byte("NOSUCH"))
	case 18:
		g.add(w, "CLUSTER ADDSLOTS", pick(g.r, g.vals[useSlot]), []byte("x"))
	case 19:
		if g.r.IntN(4) == 0 {
			g.add(w, "FLUSHALL")
		}
		g.add(w, "CLUSTER FLUSHSLOTS") // refused while there are keys
		g.flushedSlots = true
	}
}

// pubsub fills a window for the subscribing connection, and schedules one that publishes and one that reads the messages.
func (g *Generator) pubsub(w *Window) {
	w.Reset(connPubSub, ModeMark)
	g.f.fam = FamAny
	for range 1 + g.r.IntN(6) {
		g.f.chooseSlot()
		name := pick(g.r, []string{
			"SUBSCRIBE", "SSUBSCRIBE", "SSUBSCRIBE", "PSUBSCRIBE", "UNSUBSCRIBE",
			"SUNSUBSCRIBE", "PUNSUBSCRIBE", "PING", "HELLO", "GET", "RESET",
		})
		switch name {
		case "PING", "RESET":
			g.add(w, name)
		case "HELLO":
			g.add(w, name, pick(g.r, Texts("2", "3")))
		default:
			g.add(w, name, g.f.key())
		}
	}
	g.pending = append(g.pending, func(g *Generator, w *Window) {
		w.Reset(0, ModeCount)
		g.endTransaction(w)
		for range 2 + g.r.IntN(6) {
			g.f.chooseSlot()
			g.f.fam = FamAny
			g.add(w, pick(g.r, []string{"PUBLISH", "SPUBLISH"}), g.f.key(), []byte("message"))
		}
	}, func(_ *Generator, w *Window) {
		w.Reset(connPubSub, ModeMark) // the messages are read
	})
}

// blocking makes a client wait for a key, and schedules a window that serves it and one that reads its reply.
func (g *Generator) blocking(w *Window) {
	var can []*Command
	for i := range g.cat.All {
		c := &g.cat.All[i]
		if c.Blocks && c.Handling.Run && g.runs(c.ID) {
			can = append(can, c)
		}
	}
	if len(can) == 0 {
		g.common(w)
		return
	}
	c := pick(g.r, can)
	g.f.chooseSlot()
	argv := slices.Clone(g.f.command(c))
	last, mix := g.f.main, g.f.mix
	// The client waits until it is served or disconnected.
	for i, a := range c.args {
		if a.use == useTimeout && i == len(c.args)-1 {
			argv[len(argv)-1] = []byte("0")
		} else if a.use == useTimeout && i == 0 {
			argv[len(c.Words)] = []byte("0")
		}
	}
	if g.holdsBack(argv) {
		g.common(w)
		return
	}
	w.Reset(ConnBlock, ModeSend)
	w.Add(c.ID, argv...)
	g.pending = append(g.pending, func(g *Generator, w *Window) {
		w.Reset(1, ModeCount)
		g.endTransaction(w)
		g.f.main, g.f.mix = last, mix
		for _, key := range last.Keys[c.family] {
			if last.Slot == 0 || g.r.IntN(8) == 0 {
				continue
			}
			if g.f.topo.Replica {
				break
			}
			switch c.family {
			case FamStream:
				g.add(w, "XADD", key, []byte("10-*"), []byte("f"), []byte("v"))
			case FamZset:
				g.add(w, "ZADD", key, []byte("1"), []byte("m"), []byte("2"), []byte("n"))
			default:
				g.add(w, "RPUSH", key, []byte("x"), []byte("y"))
			}
		}
		if w.Len() == 0 {
			g.add(w, "PING")
		}
	}, func(_ *Generator, w *Window) { w.Reset(ConnBlock, ModeAwait) })
}
