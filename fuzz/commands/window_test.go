package commands

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"github.com/slotdiff/slotdiff/harness/loopback"
)

// No stream has a command for which a server could leave loopback, and none has to be held back for it.
func TestStreamsStayOnLoopback(t *testing.T) {
	dialling := 0
	for seed := range uint64(40) {
		topo := newTopology(rand.New(rand.NewPCG(seed, 1)), layoutPuppets)
		g := newGenerator(seed, topo, texts(nodeID(nodeName)), nil, DefaultWindow)
		for range 20 {
			w := &window{}
			g.next(w)
			for i := range w.len() {
				argv := w.argv(i)
				if !staysLocal(argv) {
					t.Fatalf("seed %d: %q", seed, argv)
				}
				if bytes.EqualFold(argv[0], []byte("migrate")) || bytes.EqualFold(argv[0], []byte("replicaof")) {
					dialling++
				}
			}
		}
		if n := g.held[loopback.Held]; n > 0 {
			t.Errorf("seed %d: %d commands were held back", seed, n)
		}
	}
	if dialling == 0 {
		t.Error("no stream has a command that could dial")
	}
	w := &window{}
	w.add(noCommand, texts("Migrate", "10.0.0.1", "7000", "k", "0", "1")...)
	if w.len() != 0 || w.nonLoopback != 1 {
		t.Errorf("a window takes a command that dials beyond loopback")
	}
}
