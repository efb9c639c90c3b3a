package commands

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/resp"
)

var testNodes = nodeIDs()

func testTopology(seed uint64) *topology {
	return newTopology(rand.New(rand.NewPCG(seed, 1)), layoutPuppets)
}

// stream returns the bytes of the first windows of a seed. Feedback that depends only on the stream replaces a server's.
func stream(seed uint64, windows int) []byte {
	g := newGenerator(seed, testTopology(seed), testNodes, nil, 256)
	var out []byte
	w := &window{}
	for range windows {
		g.next(w)
		out = append(out, byte(w.conn), byte(w.mode))
		out = append(out, w.buf...)
		for i, id := range w.ids {
			if i%17 == 0 {
				g.reached(id)
			}
		}
	}
	return out
}

// A seed determines its stream.
func TestSameSeedSameBytes(t *testing.T) {
	for seed := range uint64(20) {
		a, b := stream(seed, 60), stream(seed, 60)
		if !bytes.Equal(a, b) {
			t.Fatalf("seed %d gives two streams", seed)
		}
		if bytes.Equal(a, stream(seed+1, 60)) {
			t.Fatalf("seeds %d and %d give the same stream", seed, seed+1)
		}
	}
}

// Every command of a window parses back.
func TestWindowsParse(t *testing.T) {
	g := newGenerator(7, testTopology(7), testNodes, nil, 256)
	w := &window{}
	for range 200 {
		g.next(w)
		rest := w.buf
		for i := range w.len() {
			v, n, err := resp.Parse(rest)
			if err != nil || !bytes.Equal(rest[:n], w.bytes(i)) || len(v.Elems) == 0 {
				t.Fatalf("command %d of a window: %v in %q", i, err, rest)
			}
			rest = rest[n:]
		}
		if len(rest) > 0 {
			t.Fatalf("a window has bytes behind its commands: %q", rest)
		}
	}
}

// eachCommand makes the first windows of some seeds and calls f with each command. It returns what was held back.
func eachCommand(seeds uint64, windows int, f func(g *generator, w *window, i int)) (held map[string]uint64) {
	held = map[string]uint64{}
	for seed := range seeds {
		g := newGenerator(seed, testTopology(seed), testNodes, nil, 512)
		w := &window{}
		for range windows {
			g.next(w)
			for i := range w.len() {
				f(g, w, i)
			}
		}
		for name, n := range g.held {
			held[name] += n
		}
	}
	return held
}

// Every command of the table appears in streams: executed, routed, asked for its keys, or with a wrong number of arguments.
func TestEveryCommandIsUsed(t *testing.T) {
	seen := map[string]bool{}
	eachCommand(40, 60, func(g *generator, w *window, i int) {
		argv := w.argv(i)
		if c := g.cat.lookup(argv); c != nil {
			seen[c.Name] = true
		}
		if len(argv) > 2 && bytes.EqualFold(argv[0], []byte("command")) {
			if c := g.cat.lookup(argv[2:]); c != nil {
				seen[c.Name] = true
			}
		}
	})
	for _, c := range loadCatalog().all {
		if !c.keyed && c.Arity < 0 && -c.Arity <= len(c.words) && c.handling.reason != "" {
			continue // no number of arguments is wrong, it has no keys, and it is not run
		}
		if !seen[c.Name] {
			t.Errorf("%s never comes", c.Name)
		}
	}
}

// A refused command is never executed: it has a wrong number of arguments, or keys in slots that the node does not serve.
func TestRefusedCommandsAreNotRun(t *testing.T) {
	eachCommand(30, 40, func(g *generator, w *window, i int) {
		argv := w.argv(i)
		c := g.cat.lookup(argv)
		if c != nil && c.Name == "command|info" && len(argv) > 2 {
			return // with names it is short
		}
		if c != nil && c.Name == "cluster|migration" {
			if len(argv) > 3 && bytes.Equal(argv[2], []byte("IMPORT")) {
				s, err := strconv.Atoi(string(argv[3]))
				if err != nil || !slices.ContainsFunc(g.topo.groups[placeOwned], func(x group) bool { return int(x.slot) == s }) {
					t.Fatalf("%q may begin a migration", argv)
				}
			}
			return // it is refused, or only a query
		}
		if c == nil || c.handling.reason == "" || !c.arityOK(len(argv)) {
			return
		}
		if !c.keyed {
			t.Fatalf("%q is run: %s", argv, c.handling.reason)
		}
		if s := slot.Of(argv[len(c.words)]); g.topo.mine.Has(s) || g.topo.replica && g.topo.ofP.Has(s) {
			t.Fatalf("%q is run, whose key is here: %s", argv, c.handling.reason)
		}
	})
}

// Every place has keys whose slots are in it.
func TestTopologyPlaces(t *testing.T) {
	for seed := range uint64(50) {
		topo := testTopology(seed)
		for p, want := range groupsWanted {
			if len(topo.groups[p]) < want {
				t.Errorf("seed %d: %d groups in place %d, want %d", seed, len(topo.groups[p]), p, want)
			}
			for _, g := range topo.groups[p] {
				owned := topo.mine.Has(g.slot) || topo.replica && topo.ofP.Has(g.slot)
				if p := place(p); (p == placeOwned || p == placeMigrating) && !owned || p == placeUncovered && (owned ||
					topo.ofP.Has(g.slot) || topo.ofQ.Has(g.slot)) {
					t.Errorf("seed %d: slot %d is not in place %d", seed, g.slot, p)
				}
				for f := range g.keys {
					for _, k := range g.keys[f] {
						if slot.Of(k) != g.slot {
							t.Errorf("seed %d: key %q is not of slot %d", seed, k, g.slot)
						}
					}
				}
			}
		}
	}
}

// A stream becomes a case that reads back as itself.
func TestCaseOfStream(t *testing.T) {
	for seed := range uint64(10) {
		topo := testTopology(seed)
		g := newGenerator(seed, topo, testNodes, nil, 64)
		w := &window{}
		var ops []op
		for range 20 {
			g.next(w)
			ops = append(ops, w.ops()...)
		}
		c := caseOf(topo, ops, "note", seed)
		c.Header = scenario.Generate(rand.New(rand.NewPCG(seed, 1))).Header
		text := scenario.Format(c)
		back, err := scenario.Parse(c.Path, text)
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		if again := scenario.Format(back); !bytes.Equal(text, again) {
			t.Fatalf("seed %d: the case does not read back as itself", seed)
		}
	}
}

// Some option keywords have a NUL inside or after them.
func TestOptionWordsWithNUL(t *testing.T) {
	f := &filler{r: rand.New(rand.NewPCG(1, 2)), vals: &values{useWord: texts("abc", "")}}
	behind, within := 0, 0
	for range 100_000 {
		switch w := f.option([]byte("STREAMS")); {
		case isOption(w, "STREAMS"):
			behind += bytes.Count(w, []byte{0})
		default:
			within += bytes.Count(w, []byte{0})
		}
	}
	if behind < 200 || within < 20 || behind+within > 1000 {
		t.Errorf("of 100000 words %d have a NUL behind and %d within", behind, within)
	}
	if isOption([]byte("\x00STREAMS"), "STREAMS") || isOption(nil, "STREAMS") {
		t.Error("the empty word is an option")
	}
}

func TestShortExpiriesAreHeldBack(t *testing.T) {
	for text, want := range map[string]int{
		"MSETEX 1 PX 23 PX 500": 0, "MSETEX 1 k v ex 2": 0, "SET PX 23": 1,
		"SET k v PX 10000000": 1, "SET k v EX 0": 1,
	} {
		g, w, argv := newGenerator(1, testTopology(1), testNodes, nil, 256), &window{}, bytes.Fields([]byte(text))
		if g.put(w, g.cat.lookup(argv), argv); w.len() != want {
			t.Errorf("%s: %d commands are sent, want %d", text, w.len(), want)
		}
	}
}
