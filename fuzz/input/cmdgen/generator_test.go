package cmdgen

import (
	"bytes"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/peer/loopback"
	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/tests/fuzztest"
	"github.com/slotdiff/slotdiff/wire/resp"
)

var testNodes = Texts(strings.Repeat("a", 40), strings.Repeat("b", 40), strings.Repeat("c", 40))

func testTopology(seed uint64) *Topology {
	return NewTopology(rand.New(rand.NewPCG(seed, 1)), LayoutPuppets)
}

// stream returns the bytes of the first windows of a seed. Feedback that depends only on the stream replaces a server's.
func stream(seed uint64, windows int) []byte {
	g := NewGenerator(seed, testTopology(seed), testNodes, nil, 256)
	var out []byte
	w := &Window{}
	for range windows {
		g.Next(w)
		out = append(out, byte(w.Conn), byte(w.Mode))
		out = append(out, w.Buf...)
		for i, id := range w.IDs {
			if i%17 == 0 {
				g.Reached(id)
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
	g := NewGenerator(7, testTopology(7), testNodes, nil, 256)
	w := &Window{}
	for range 200 {
		g.Next(w)
		rest := w.Buf
		for i := range w.Len() {
			v, n, err := resp.Parse(rest)
			if err != nil || !bytes.Equal(rest[:n], w.Bytes(i)) || len(v.Elems) == 0 {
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
	cat, seen, held := LoadCatalog(), map[*Command]bool{}, map[string]bool{}
	lexRanges, dialing := 0, 0
	for seed := range fuzztest.Scale(20, 60) {
		g, w := NewGenerator(seed, testTopology(seed), testNodes, nil, 512), &Window{}
		for range 60 {
			g.Next(w)
			for i := range w.Len() {
				argv := w.Argv(i)
				c := cat.Lookup(argv)
				if seen[c] = true; len(argv) > 2 && isOption(argv[0], "command") {
					seen[cat.Lookup(argv[2:])] = true
				}
				if !StaysLocal(argv) {
					t.Fatalf("%q may leave loopback", argv)
				}
				if isOption(argv[0], "migrate") || isOption(argv[0], "replicaof") {
					dialing++
				}
				if c == nil || !c.ArityOK(len(argv)) {
					continue
				}
				checkNotRun(t, g.topo, c, argv)
				if c.Name == "pfmerge" && len(argv) == 2 || c.Name == "hsetex" && g.target.Reference.Command(argv) != "" || large(c, argv) {
					t.Fatalf("a stream has %q", argv)
				}
				if key := lexKey(c, argv); key != nil {
					if lexRanges++; !equalScores(w, i, key) {
						t.Fatalf("a stream has %q where scores may differ", argv)
					}
				}
			}
		}
		for name := range g.Held {
			held[name] = true
		}
	}
	for i, c := range cat.All {
		unusable := !c.Keyed && c.Arity < 0 && -c.Arity <= len(c.Words) && c.Handling.Reason != "" // it has no wrong arity either
		if !seen[&cat.All[i]] && !unusable {
			t.Errorf("%s never comes", c.Name)
		}
	}
	if lexRanges == 0 || dialing == 0 || !held["pfmerge-without-sources"] || !held["sort-stale-errno"] || !held["hsetex-field-twice"] || held[loopback.Held] {
		t.Errorf("%d lexicographic ranges, %d commands that could dial; held back %v", lexRanges, dialing, held)
	}
}

// checkNotRun fails if a node would execute a refused command: one with a valid arity must have its key in a slot that is not served.
func checkNotRun(t *testing.T, topo *Topology, c *Command, argv [][]byte) {
	switch {
	case c.Handling.Reason == "", c.Name == "command|info" && len(argv) > 2: // with names it is short
	case c.Name == "cluster|migration": // an import of an own slot is refused, and the rest are queries
		if len(argv) > 3 && string(argv[2]) == "IMPORT" {
			s, err := strconv.ParseUint(string(argv[3]), 10, 16)
			if err != nil || !slices.ContainsFunc(topo.Groups[PlaceOwned], func(g Group) bool { return g.Slot == uint16(s) }) {
				t.Fatalf("%q may begin a migration", argv)
			}
		}
	case !c.Keyed:
		t.Fatalf("%q is run: %s", argv, c.Handling.Reason)
	default:
		if s := slot.Of(argv[len(c.Words)]); topo.Mine.Has(s) || topo.Replica && topo.OfP.Has(s) {
			t.Fatalf("%q is run, whose key is here: %s", argv, c.Handling.Reason)
		}
	}
}

// Every place has keys whose slots are in it.
func TestTopologyPlaces(t *testing.T) {
	for seed := range uint64(50) {
		topo := testTopology(seed)
		for p, want := range groupsWanted {
			if len(topo.Groups[p]) < want {
				t.Errorf("seed %d: %d groups in place %d, want %d", seed, len(topo.Groups[p]), p, want)
			}
			for _, g := range topo.Groups[p] {
				owned := topo.Mine.Has(g.Slot) || topo.Replica && topo.OfP.Has(g.Slot)
				if p := Place(p); (p == PlaceOwned || p == placeMigrating) && !owned || p == placeUncovered && (owned ||
					topo.OfP.Has(g.Slot) || topo.OfQ.Has(g.Slot)) {
					t.Errorf("seed %d: slot %d is not in place %d", seed, g.Slot, p)
				}
				for f := range g.Keys {
					for _, k := range g.Keys[f] {
						if slot.Of(k) != g.Slot {
							t.Errorf("seed %d: key %q is not of slot %d", seed, k, g.Slot)
						}
					}
				}
			}
		}
	}
}

// Some option keywords have a NUL inside or after them.
func TestOptionWordsWithNUL(t *testing.T) {
	f := &filler{r: rand.New(rand.NewPCG(1, 2)), vals: &values{useWord: Texts("abc", "")}}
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
		g, w, argv := NewGenerator(1, testTopology(1), testNodes, nil, 256), &Window{}, bytes.Fields([]byte(text))
		if g.Put(w, g.cat.Lookup(argv), argv); w.Len() != want {
			t.Errorf("%s: %d commands are sent, want %d", text, w.Len(), want)
		}
	}
}

// A call names what its command runs: a script, a digest or a function.
func TestScriptCalls(t *testing.T) {
	g, w := NewGenerator(1, testTopology(1), testNodes, nil, 256), &Window{}
	for range 200 {
		g.script(w)
	}
	pools := map[string]use{
		"EVAL_RO": useScript, "EVALSHA": useDigest, "EVALSHA_RO": useDigest, "FCALL": useFunction, "FCALL_RO": useFunction,
	}
	missing := maps.Clone(pools)
	for _, o := range w.Ops() {
		delete(missing, string(o.Argv[0]))
		u, ok := pools[string(o.Argv[0])]
		if ok && !slices.ContainsFunc(g.vals[u], func(v []byte) bool { return bytes.Equal(v, o.Argv[1]) }) {
			t.Fatalf("a stream has %q", o.Argv)
		}
	}
	if len(missing) > 0 {
		t.Errorf("never generated: %v", slices.Sorted(maps.Keys(missing)))
	}
}

// equalScores reports whether the command before i, or before the ASKING before it, makes all scores of a key equal.
func equalScores(w *Window, i int, key []byte) bool {
	for i--; i >= 0; i-- {
		if argv := w.Argv(i); !bytes.EqualFold(argv[0], []byte("ASKING")) {
			return slices.EqualFunc(argv, [][]byte{[]byte("ZUNIONSTORE"), key, []byte("1"), key, []byte("WEIGHTS"), []byte("0")}, bytes.Equal)
		}
	}
	return false
}

// A call that blocks is held back for a bug of the reference like any other. A malformed XREAD is the one that gets drawn.
func TestBlockingCallsAvoidTheBugsOfTheReference(t *testing.T) {
	g := NewGenerator(1, testTopology(1), testNodes, nil, 256)
	for range 100_000 {
		w := &Window{}
		g.blocking(w)
		g.pending = nil
		if w.Mode != ModeSend {
			continue
		}
		if bug := g.target.Reference.Command(w.Argv(0)); bug != "" {
			t.Fatalf("%q is sent, and meets %s", w.Argv(0), bug)
		}
	}
	if g.Held["consumer-named-streams"] == 0 {
		t.Errorf("no malformed XREAD was counted as held back: %v", g.Held)
	}
}
