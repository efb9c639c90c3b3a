//go:build linux && slow

package virtual

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

// pair is two nodes of Redis that have met, with what their links have carried.
type pair struct {
	*World
	a, b *Node
	// sent and delivered have the packets from a to b.
	sent, delivered []*byte
	fromB           int
	saves           func(n *Node, done bool)
}

func newPair(t *testing.T, seed uint64) *pair {
	t.Helper()
	p, config := &pair{saves: func(*Node, bool) {}}, configOf(t, seed)
	config.Network = &Network{
		Sent: func(packet Packet) {
			if packet.From == p.a {
				p.sent = append(p.sent, &packet.Bytes[0])
			}
		},
		Delivered: func(packet Packet) {
			if packet.From == p.a {
				p.delivered = append(p.delivered, &packet.Bytes[0])
			} else {
				p.fromB++
			}
		},
		Saves: func(n *Node, done bool) { p.saves(n, done) },
	}
	d := oracletest.Redis(t)
	p.World = must(New(t.Context(), config))
	t.Cleanup(p.Close)
	spec := oracle.NodeSpec{Name: "n", Directives: [][2]string{{AllocatorThread, "no"}, {"cluster-node-timeout", "20000"}, {"cluster-ping-interval", "100"}}}
	p.a, p.b = must(p.Start(d, spec)), must(p.Start(d, spec))
	p.ask(p.a, fmt.Sprint("CLUSTER MEET 127.0.0.1 ", p.b.port.Client()))
	p.Sleep(time.Second)
	return p
}

func (p *pair) ask(n *Node, command string) string {
	reply := send(n, command+"\r\n")
	p.Sleep(0)
	return *reply
}

// linksOf returns how many links of the bus a node has open.
func (p *pair) linksOf(n *Node) int { return strings.Count(p.ask(n, "CLUSTER LINKS"), "direction") }

func TestCutHoldsOneDirection(t *testing.T) {
	t.Parallel()
	overtaken := false
	for seed := uint64(1); seed <= 8 && !overtaken; seed++ {
		p := newPair(t, seed)
		p.SetPath(p.a, p.b, Path{CutBus: true})
		delivered, fromB := len(p.delivered), p.fromB
		p.Sleep(time.Second)
		if len(p.delivered) != delivered || len(p.sent) < delivered+2 || p.fromB == fromB {
			t.Fatalf("during the cut, %d of %d packets arrive, and %d the other way", len(p.delivered)-delivered, len(p.sent)-delivered, p.fromB-fromB)
		}
		held := slices.Clone(p.sent)
		p.SetPath(p.a, p.b, Path{})
		p.Sleep(retransmission + time.Millisecond)
		if slices.ContainsFunc(held, func(packet *byte) bool { return !slices.Contains(p.delivered, packet) }) {
			t.Fatal("the cut has lost a packet")
		}
		overtaken = !slices.Equal(p.delivered[:len(held)], held)
	}
	if !overtaken {
		t.Error("no packet overtakes that of another link")
	}
}

func TestPowerFailureIsSilent(t *testing.T) {
	t.Parallel()
	for stop, want := range map[string]int{"kill": 0, "power": 2} {
		p := newPair(t, 1)
		if err := map[string]func() error{"kill": p.a.Kill, "power": p.a.PowerOff}[stop](); err != nil {
			t.Fatal(err)
		}
		p.Sleep(time.Second)
		if got := p.linksOf(p.b); got != want {
			t.Errorf("after a %s, the peer has %d links, want %d", stop, got, want)
		}
		if err := p.a.Restart(p.Context()); err != nil {
			t.Fatal(err)
		}
		delivered := len(p.delivered)
		if p.Sleep(keepAlive); p.linksOf(p.b) != 2 || len(p.delivered) == delivered {
			t.Errorf("after a %s and a restart, the peer has %d links", stop, p.linksOf(p.b))
		}
	}
}

func TestKillAtASave(t *testing.T) {
	t.Parallel()
	for _, after := range []bool{false, true} {
		p := newPair(t, 1)
		p.saves = func(n *Node, done bool) {
			if n == p.a && done == after {
				must(0, n.Pause())
			}
		}
		p.ask(p.a, "CLUSTER ADDSLOTS 12345")
		must(0, p.a.PowerOff())
		conf := must(os.ReadFile(filepath.Join(p.a.Started.(oracle.Housed).Dir(), "nodes.conf")))
		if strings.Contains(string(conf), " 12345\n") != after {
			t.Errorf("killed after the save: %t; the file has:\n%s", after, conf)
		}
	}
}

func TestSkewMovesOneWallClock(t *testing.T) {
	t.Parallel()
	p := newPair(t, 1)
	p.a.Skew = time.Hour
	for range 2 {
		for n, want := range map[*Node]time.Time{p.a: p.Now().Add(time.Hour), p.b: p.Now()} {
			if got := p.ask(n, "TIME"); !strings.Contains(got, fmt.Sprint(want.Unix())) {
				t.Errorf("got %q, want %d", got, want.Unix())
			}
		}
		must(0, p.a.Restart(p.Context()))
	}
}
