package cmdgen

import (
	"bytes"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/verb"
)

// Snippet is a run of commands from one section of a case. It still has the keys of the case.
type Snippet []seed

// seed is one command of a snippet.
type seed struct {
	c    *Command
	argv [][]byte
	keys []int // the indexes of keys in argv, as far as [keysOf] finds them
}

// maxSnippet is the maximum number of commands in a snippet.
const maxSnippet = 8

// Snippets extracts from cases the commands that are sent to a node and that a stream may execute.
func Snippets(cases []*scenario.Case) []Snippet {
	cat := LoadCatalog()
	seen := map[string]bool{}
	var out []Snippet
	for _, c := range cases {
		puppets := verb.Puppets(c)
		for _, sec := range c.Sections {
			var s Snippet
			flush := func() {
				if text := s.text(); len(s) > 0 && !seen[text] {
					seen[text] = true
					out = append(out, s)
				}
				s = nil
			}
			for i := range sec.Steps {
				actor, _ := sec.Steps[i].Conn()
				if puppets[actor] || slices.Contains(scenario.Keywords(), actor) {
					continue
				}
				if sd, ok := seedOf(cat, sec.Steps[i].Words); ok {
					s = append(s, sd)
				}
				if len(s) == maxSnippet {
					flush()
				}
			}
			flush()
		}
	}
	return out
}

// text identifies a snippet.
func (s Snippet) text() string {
	var b strings.Builder
	for _, sd := range s {
		b.Write(bytes.Join(sd.argv, []byte{0}))
		b.WriteByte(1)
	}
	return b.String()
}

// plainScenes are the scene commands that may appear anywhere in a stream.
var plainScenes = []string{
	"multi", "exec", "discard", "watch", "unwatch", "asking", "readonly", "readwrite", "eval", "eval_ro", "evalsha", "evalsha_ro",
	"script|load", "script|exists", "cluster|nodes", "cluster|info", "cluster|slots", "cluster|shards",
	"command|getkeys", "command|getkeysandflags",
}

// seedOf returns the seed for a step's words, if a stream may send them.
func seedOf(cat *Catalog, words []scenario.Word) (seed, bool) {
	if before, fields := scenario.SplitPipe(words); len(fields) > 0 {
		words = before
	}
	var argv [][]byte
	for _, w := range words {
		text, ok := w.Literal()
		if !ok {
			return seed{}, false
		}
		argv = append(argv, []byte(text))
	}
	c := cat.Lookup(argv)
	if c == nil || !c.Handling.Run && !slices.Contains(plainScenes, c.Name) {
		return seed{}, false
	}
	dependsOnTime := c.Blocks || timed(c.args)
	mayVary := dependsOnTime || risky(argv) || nondeterministic(argv)
	if mayVary || !StaysLocal(argv) {
		return seed{}, false
	}
	return seed{c: c, argv: argv, keys: keysOf(c, argv)}, true
}

// nondeterministic reports whether a script could be slow, read fields that need a mask, return random values or send messages.
func nondeterministic(argv [][]byte) bool {
	for _, a := range argv {
		lower := bytes.ToLower(a)
		for _, w := range Texts("time", "random", "publish", "while", "for ", "blpop", "sleep", "string.rep", "xadd",
			"'nodes'", "'links'", "'info'") {
			if len(a) > 20 && bytes.Contains(lower, w) {
				return true
			}
		}
	}
	return false
}

// large reports whether a command could create a string of many megabytes, whose replies take seconds. Redis refuses even greater offsets.
func large(c *Command, argv [][]byte) bool {
	var offsets [][]byte
	switch c.Name {
	case "setrange", "setbit":
		offsets = argv[min(2, len(argv)):min(3, len(argv))]
	case "bitfield":
		for i := 2; i < len(argv); i++ {
			if t := argv[i-1]; len(t) > 1 && strings.IndexByte("uUiI", t[0]) >= 0 {
				offsets = append(offsets, argv[i]) // an offset follows a type
			}
		}
	}
	return slices.ContainsFunc(offsets, func(a []byte) bool {
		n, err := strconv.ParseUint(string(bytes.TrimPrefix(a, []byte("#"))), 10, 64)
		return err == nil && n >= 100_000 && n < 1<<32
	})
}

// keysOf returns the indexes of keys in argv by the first key specification, if that is a range.
func keysOf(c *Command, argv [][]byte) (out []int) {
	if len(c.KeySpecs) == 0 {
		return nil
	}
	s := c.KeySpecs[0]
	if s.BeginSearch != "index" || s.FindKeys != "range" {
		return nil
	}
	last := s.LastKey
	if last += s.Index; s.LastKey < 0 {
		last = len(argv) + s.LastKey
	}
	for i := s.Index; i <= last && i < len(argv); i += max(1, s.KeyStep) {
		out = append(out, i)
	}
	return out
}

// fromSnippet adds a snippet, usually with keys of the topology, and sometimes mutates a command.
func (g *Generator) fromSnippet(w *Window) {
	if len(g.Snippets) == 0 {
		g.plain(w)
		return
	}
	s := pick(g.r, g.Snippets)
	from := g.r.IntN(len(s))
	g.f.chooseSlot()
	names := map[string][]byte{}
	replaceKeys := g.r.IntN(4) > 0
	for _, sd := range s[from:] {
		if !g.runs(sd.c.ID) && !sd.c.Handling.Scene {
			continue
		}
		g.f.fam = sd.c.family
		argv := slices.Clone(sd.argv)
		for _, i := range sd.keys {
			if !replaceKeys {
				break
			}
			name := string(argv[i])
			if _, ok := names[name]; !ok {
				names[name] = g.f.key()
			}
			argv[i] = names[name]
		}
		c := sd.c
		if g.r.IntN(4) == 0 && !c.Handling.Scene {
			argv = g.mutate(argv)
			c = g.cat.Lookup(argv)
			runnable := c != nil && g.mayRun(c, argv)
			if !runnable || timed(c.args) || c.Blocks {
				continue
			}
		}
		switch c.Name {
		case "multi":
			g.inMulti[w.Conn] = true
		case "exec", "discard":
			g.inMulti[w.Conn] = false
		}
		g.Put(w, c, argv)
	}
}
