package cmdgen

import (
	"bytes"
	"slices"
	"strings"
)

// A stream that spreads over hundreds of keys and is flushed every few windows seldom touches a key twice. This file makes focused streams: one
// type of value, three keys and a few words, so that commands build on each other.

// readBacks show all of a key of each family. "-" stands for the key.
var readBacks = [families][]string{
	FamString: {"GET -"}, FamHash: {"HGETALL -", "HPEXPIRETIME - FIELDS 3 a b c"}, FamList: {"LRANGE - 0 -1"}, FamSet: {"SMEMBERS -"},
	FamZset: {"ZRANGE - 0 -1 WITHSCORES"}, FamStream: {"XINFO STREAM - FULL COUNT 0", "XRANGE - 0 +"},
}

// usual is how many values at the start of each pool are valid and small, and unusual how many of the others a focused stream keeps.
const usual, unusual = 3, 2

// Focus restricts the stream to the keys of one family in one slot of the node. It does nothing if the node serves none.
func (g *Generator) Focus() {
	family := Family(g.r.IntN(int(families)))
	run := slices.DeleteFunc(slices.Clone(g.run), func(id uint16) bool {
		c := &g.cat.All[id]
		otherFamily := c.family != family && c.family != FamAny
		return !c.Keyed || otherFamily || c.group == "module" // module commands have their own data types
	})
	first := slices.IndexFunc(run, func(id uint16) bool { return g.cat.All[id].family == family && !g.cat.Blocks(id) })
	if g.topo.Replica || g.topo.State() != "ok" || first < 0 {
		return
	}
	run[0], run[first] = run[first], run[0] // runOne substitutes run[0] for most blocking commands
	home := pick(g.r, g.topo.Groups[PlaceOwned][:min(groupsWanted[PlaceOwned], len(g.topo.Groups[PlaceOwned]))])
	home.Keys[FamAny] = home.Keys[family]
	g.run, g.f.home, g.f.focus = run, &home, family
	for _, u := range []use{useWord, useBig, useIndex, useScore, useBound, useDuration, useUnixTime, useBits, useMember} {
		pool := slices.Clone(g.vals[u][:usual])
		for range unusual {
			pool = append(pool, pick(g.r, g.vals[u]))
		}
		g.vals[u] = pool
	}
}

// isOrdered reports whether a key cannot hold a set: a stream that is focused on another type makes none.
func (g *Generator) isOrdered(key []byte) bool {
	return g.f.home != nil && g.f.focus != FamSet &&
		slices.ContainsFunc(g.f.home.Keys[g.f.focus], func(k []byte) bool { return bytes.Equal(k, key) })
}

// focusedItem is [Generator.item] for a focused stream. It often reads a key back, before a later command overwrites what is wrong with it.
func (g *Generator) focusedItem(w *Window) {
	switch n := g.r.IntN(1000); {
	case n < 700:
		g.plain(w)
	case n < 770:
		g.runHot(w)
	case n < 780:
		g.transaction(w)
	case n == 780:
		g.add(w, "DEL", g.f.home.Keys[FamAny]...)
	default:
		key := pick(g.r, g.f.home.Keys[FamAny])
		argv := Texts(strings.Fields(pick(g.r, append([]string{"PEXPIRETIME -"}, readBacks[g.f.focus]...)))...)
		argv[slices.IndexFunc(argv, func(a []byte) bool { return string(a) == "-" })] = key
		if id := g.cat.IDOf(argv); g.runs(id) && !g.target.Unread[id] {
			w.Add(id, argv...)
		}
	}
}
