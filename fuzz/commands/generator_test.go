package commands

import (
	"bytes"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/internal/fuzztest"
	"github.com/slotdiff/slotdiff/harness/loopback"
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
	for seed := range fuzztest.Scale(4, 20) {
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

// Streams have every command of the table: executed, routed, asked for its keys, or with a wrong number of arguments. They execute no
// refused command, stay on loopback without holding anything back for it, and hold back each input that triggers a known bug of Redis.
func TestStreams(t *testing.T) {
	cat, seen, held := loadCatalog(), map[*command]bool{}, map[string]bool{}
	lexRanges, dialing := 0, 0
	for seed := range fuzztest.Scale(20, 60) {
		g, w := newGenerator(seed, testTopology(seed), testNodes, nil, DefaultWindow), &window{}
		for range 60 {
			g.next(w)
			for i := range w.len() {
				argv := w.argv(i)
				c := cat.lookup(argv)
				if seen[c] = true; len(argv) > 2 && isOption(argv[0], "command") {
					seen[cat.lookup(argv[2:])] = true
				}
				if !staysLocal(argv) {
					t.Fatalf("%q may leave loopback", argv)
				}
				if isOption(argv[0], "migrate") || isOption(argv[0], "replicaof") {
					dialing++
				}
				if c == nil || !c.arityOK(len(argv)) {
					continue
				}
				checkNotRun(t, g.topo, c, argv)
				if c.Name == "pfmerge" && len(argv) == 2 || c.Name == "hsetex" && g.target.reference.Command(argv) != "" || large(c, argv) {
					t.Fatalf("a stream has %q", argv)
				}
				if key := lexKey(c, argv); key != nil {
					if lexRanges++; !equalScores(w, i, key) {
						t.Fatalf("a stream has %q where scores may differ", argv)
					}
				}
			}
		}
		for name := range g.held {
			held[name] = true
		}
	}
	for i, c := range cat.all {
		unusable := !c.keyed && c.Arity < 0 && -c.Arity <= len(c.words) && c.handling.reason != "" // it has no wrong arity either
		if !seen[&cat.all[i]] && !unusable {
			t.Errorf("%s never comes", c.Name)
		}
	}
	if lexRanges == 0 || dialing == 0 || !held["pfmerge-without-sources"] || !held["sort-stale-errno"] || !held["hsetex-field-twice"] || held[loopback.Held] {
		t.Errorf("%d lexicographic ranges, %d commands that could dial; held back %v", lexRanges, dialing, held)
	}
}

// checkNotRun fails if a node would execute a refused command: one with a valid arity must have its key in a slot that is not served.
func checkNotRun(t *testing.T, topo *topology, c *command, argv [][]byte) {
	switch {
	case c.handling.reason == "", c.Name == "command|info" && len(argv) > 2: // with names it is short
	case c.Name == "cluster|migration": // an import of an own slot is refused, and the rest are queries
		if len(argv) > 3 && string(argv[2]) == "IMPORT" {
			if s, err := strconv.ParseUint(string(argv[3]), 10, 16); err != nil || !topo.groupIs(placeOwned, uint16(s)) {
				t.Fatalf("%q may begin a migration", argv)
			}
		}
	case !c.keyed:
		t.Fatalf("%q is run: %s", argv, c.handling.reason)
	default:
		if s := slot.Of(argv[len(c.words)]); topo.mine.Has(s) || topo.replica && topo.ofP.Has(s) {
			t.Fatalf("%q is run, whose key is here: %s", argv, c.handling.reason)
		}
	}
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

// A call names what its command runs: a script, a digest or a function.
func TestScriptCalls(t *testing.T) {
	g, w := newGenerator(1, testTopology(1), testNodes, nil, 256), &window{}
	for range 200 {
		g.script(w)
	}
	pools := map[string]use{
		"EVAL_RO": useScript, "EVALSHA": useDigest, "EVALSHA_RO": useDigest, "FCALL": useFunction, "FCALL_RO": useFunction,
	}
	missing := maps.Clone(pools)
	for _, o := range w.ops() {
		delete(missing, string(o.argv[0]))
		u, ok := pools[string(o.argv[0])]
		if ok && !slices.ContainsFunc(g.vals[u], func(v []byte) bool { return bytes.Equal(v, o.argv[1]) }) {
			t.Fatalf("a stream has %q", o.argv)
		}
	}
	if len(missing) > 0 {
		t.Errorf("never generated: %v", slices.Sorted(maps.Keys(missing)))
	}
}
