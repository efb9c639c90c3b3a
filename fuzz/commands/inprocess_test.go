package commands

import (
	"bytes"
	"encoding/binary"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/app/lever/inprocess"
	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	node "github.com/slotdiff/slotdiff/node/command"
	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// inProcess is the bundled node without sockets, in a topology of a stream.
type inProcess struct {
	*inprocess.Node
	t       testing.TB
	clients [cmdgen.Conns]*node.Client
}

func newInProcess(t testing.TB, topo *cmdgen.Topology) *inProcess {
	t.Helper()
	var conf string
	if topo.Replica {
		conf = nodeID(cmdgen.NodeName) + " 127.0.0.1:7000@17000 myself,slave " + nodeID("p") + " 0 0 0 connected\n"
	} else {
		conf = nodeID(cmdgen.NodeName) + " 127.0.0.1:7000@17000 myself,master - 0 0 3 connected " + topo.Mine.String() +
			openSlots(topo, nodeID("p")) + "\n"
	}
	conf += nodeID("p") + " 127.0.0.1:7001@17001 master - 0 0 1 connected " + spaced(topo.OfP) + "\n" +
		nodeID("q") + " 127.0.0.1:7002@17002 master - 0 0 2 connected " + topo.OfQ.String() + "\n" +
		"vars currentEpoch 3 lastVoteEpoch 0\n"
	directives := "cluster-node-timeout 60000\n"
	for _, d := range topo.Directives() {
		if d[0] != "cluster-node-timeout" {
			directives += d[0] + " " + d[1] + "\n"
		}
	}
	n, err := inprocess.New(inprocess.Options{Conf: conf, Directives: directives, Rand: rand.NewPCG(1, 2)})
	if err != nil {
		t.Fatalf("%v in\n%s", err, conf)
	}
	return &inProcess{Node: n, t: t}
}

func spaced(s slot.Set) string { return string(s.AppendRanges(nil, ' ')) }

// do runs one command and returns what its client got.
func (n *inProcess) do(conn int, argv [][]byte) []byte {
	c := n.clients[conn]
	if c == nil || c.Closing() {
		c = n.Connect()
		n.clients[conn] = c
	}
	for c.Blocked() {
		n.Advance(1000)
	}
	c.Out = nil
	n.Engine.SetNow(n.Now * 1000)
	n.Engine.Execute(c, argv)
	n.Settle()
	return c.Out
}

// FuzzStream runs the streams of the live fuzzer against the node in this process. It checks rules that recordings of Redis show: the
// output consists of complete replies, GET is redirected exactly when another node owns the slot, and the slot index matches the keyspace.
func FuzzStream(f *testing.F) {
	for seed := range uint64(12) {
		f.Add(binary.BigEndian.AppendUint64(nil, seed), uint8(4))
	}
	f.Add([]byte("short"), uint8(1))
	f.Fuzz(func(t *testing.T, recipe []byte, windows uint8) {
		var b [8]byte
		copy(b[:], recipe)
		seed := binary.BigEndian.Uint64(b[:])
		topo := topologyOf(seed)
		g := cmdgen.NewGenerator(seed, topo, nodeIDs(), nil, 48)
		n := newInProcess(t, topo)
		w := &cmdgen.Window{}
		for range 1 + windows%8 {
			g.Next(w)
			for i := range w.Len() {
				argv := w.Argv(i)
				n.check(topo, argv, n.do(w.Conn, argv))
			}
			n.checkIndex()
		}
	})
}

// check verifies the output of one command.
func (n *inProcess) check(topo *cmdgen.Topology, argv [][]byte, out []byte) {
	n.t.Helper()
	for rest := out; len(rest) > 0; {
		_, size, err := resp.Parse(rest)
		if err != nil {
			n.t.Fatalf("%q: %v in %q", argv, err, out)
		}
		rest = rest[size:]
	}
	if len(argv) != 2 || string(argv[0]) != "GET" {
		return
	}
	s := slot.Of(argv[1])
	moved := "-MOVED " + itoa16(s) + " "
	switch {
	case hasGroup(topo, cmdgen.PlaceForeign, s) && topo.OfQ.Has(s) && topo.State() == "ok":
		const subscribed = "-ERR Can't execute"
		if text := string(out); text != "+QUEUED\r\n" && !strings.HasPrefix(text, moved) && !strings.HasPrefix(text, subscribed) {
			n.t.Fatalf("%q of another node: %q, want %q", argv, out, moved)
		}
	case hasGroup(topo, cmdgen.PlaceOwned, s) && !topo.Replica && topo.State() == "ok" && bytes.HasPrefix(out, []byte("-MOVED")):
		n.t.Fatalf("%q of this node: %q", argv, out)
	}
}

func hasGroup(t *cmdgen.Topology, p cmdgen.Place, s uint16) bool {
	return slices.ContainsFunc(t.Groups[p], func(g cmdgen.Group) bool { return g.Slot == s })
}

// checkIndex compares the key list of each slot with the keyspace.
func (n *inProcess) checkIndex() {
	n.t.Helper()
	c := n.Engine.Connect("127.0.0.1:5001", "127.0.0.1:7000")
	defer n.Engine.Disconnect(c)
	ask := func(words ...string) resp.Value {
		c.Out = nil
		n.Engine.Execute(c, cmdgen.Texts(words...))
		v, _, err := resp.Parse(c.Out)
		if err != nil {
			n.t.Fatalf("%q: %v in %q", words, err, c.Out)
		}
		return v
	}
	bySlot := map[uint16]int64{}
	for _, k := range ask("KEYS", "*").Elems {
		bySlot[slot.Of(k.Str)]++
	}
	sum := int64(0)
	for s, want := range bySlot {
		if got := ask("CLUSTER", "COUNTKEYSINSLOT", itoa16(s)); got.Int > want {
			n.t.Fatalf("slot %d counts %d keys, KEYS lists %d", s, got.Int, want)
		}
		for _, k := range ask("CLUSTER", "GETKEYSINSLOT", itoa16(s), "100000").Elems {
			if slot.Of(k.Str) != s {
				n.t.Fatalf("slot %d lists %q", s, k.Str)
			}
		}
		sum += want
	}
	if size := ask("DBSIZE"); size.Int < sum {
		n.t.Fatalf("DBSIZE is %d, KEYS lists %d", size.Int, sum)
	}
}

func topologyOf(seed uint64) *cmdgen.Topology {
	return cmdgen.NewTopology(rand.New(rand.NewPCG(seed, 1)), cmdgen.LayoutPuppets)
}
