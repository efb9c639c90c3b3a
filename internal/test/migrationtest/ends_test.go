package migrationtest

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

var ends = flag.Int("ends", 1, "at how many points of a migration TestEnds kills a side, for each pair and direction; 0: all, which takes five minutes")

// Either side of a migration may be killed at any time. After its restart the slots have one owner, which has every acknowledged write.
func TestEnds(t *testing.T) {
	t.Parallel()
	ours, redis := oracletest.Bundled(t), oracletest.Redis(t)
	for i, test := range []struct {
		name  string
		nodes [2]oracle.Driver
	}{{"Ours", [2]oracle.Driver{ours, ours}}, {"Both", [2]oracle.Driver{ours, redis}}} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			p := newKillPair(t, test.nodes, uint64(i))
			var left [2][]end // by the node that is the source
			for from := range left {
				for i := range moments {
					left[from] = append(left[from], end{&moments[i], true}, end{&moments[i], false})
				}
				p.rand.Shuffle(len(left[from]), func(i, j int) { left[from][i], left[from][j] = left[from][j], left[from][i] })
				if *ends > 0 {
					left[from] = left[from][:*ends]
				}
			}
			if test.nodes[0] == test.nodes[1] {
				left[1] = nil
			}
			for len(left[0])+len(left[1]) > 0 {
				from := p.owner
				if len(left[from]) == 0 {
					move(t, p.nodes[from], p.nodes[1-from])
					p.owner = 1 - from
					continue
				}
				e := left[from][0]
				left[from] = left[from][1:]
				p.run(e, from)
				if t.Failed() {
					return
				}
			}
		})
	}
}

// end says which side is killed, and at which moment.
type end struct {
	*moment
	source bool // the source is killed, not the destination
}

// killPair is two nodes with append-only files, each behind a gateway.
type killPair struct {
	t        *testing.T
	nodes    [2]*server
	gateways [2]*gateway
	owner    int // of slots 0 to 99
	w        *counter
	rand     *rand.Rand
}

func newKillPair(t *testing.T, drivers [2]oracle.Driver, seed uint64) *killPair {
	p := &killPair{t: t, rand: rand.New(rand.NewPCG(1, seed)), w: &counter{acked: map[string]int{}, sent: map[string]int{}}}
	for i, d := range drivers {
		g := newGateway(t)
		p.gateways[i] = g
		_, port, _ := strings.Cut(g.l.Addr().String(), ":")
		p.nodes[i] = start(t, d, fmt.Sprint("n", i), [2]string{"cluster-announce-port", port}, [2]string{"appendonly", "yes"}, [2]string{"appendfsync", "no"})
		g.mu.Lock()
		g.to = p.nodes[i].Addr().String()
		g.mu.Unlock()
	}
	pair(t, p.nodes[0], p.nodes[1])
	return p
}

// run kills one side and compares every key after its restart.
func (p *killPair) run(e end, from int) {
	p.t.Helper()
	source, dest := p.nodes[from], p.nodes[1-from]
	victim := dest
	if e.source {
		victim = source
	}
	began := time.Now()
	p.w.begin(p.t, source, dest)
	source.until("CLUSTER COUNTKEYSINSLOT 99", ":2")
	e.enter(p, from, 1-from)
	if err := victim.Kill(); err != nil {
		p.t.Fatal(err)
	}
	p.w.end()
	killed := time.Now()
	p.gateways[from].set()
	if err := victim.Restart(p.t.Context()); err != nil {
		p.t.Fatal(err)
	}
	victim.connect()
	e.leave(p, from, 1-from)
	p.settle()
	p.compare()
	p.t.Logf("%s: the end of %s (%s), %v after the beginning; %v later %s has the slots", e.name, victim.Name(), map[bool]string{true: "source", false: "destination"}[e.source],
		killed.Sub(began).Round(time.Millisecond), time.Since(killed).Round(time.Millisecond), p.nodes[p.owner].Name())
	if p.t.Failed() {
		p.t.Logf("%s\n%s", source.Log(), dest.Log())
	}
}

// settle waits until no migration goes on and both nodes name the same owners.
func (p *killPair) settle() {
	p.t.Helper()
	for deadline := time.Now().Add(waitLimit); ; {
		for _, s := range p.nodes {
			s.until("CLUSTER INFO", "cluster_state:ok", "cluster_slot_migration_active_tasks:0", "cluster_slot_migration_active_trim_running:0")
		}
		a, b := p.nodes[0].owners(), p.nodes[1].owners()
		if a == b {
			p.owner = b2i(a[0] == p.nodes[1].id)
			for i := range tags {
				if a[i] != p.nodes[p.owner].id {
					p.t.Errorf("slot %d is owned by %q, slot 0 by %q", i, a[i], a[0])
				}
			}
			return
		}
		if time.Now().After(deadline) {
			p.t.Fatalf("slot 0 is owned by %s and by %s", a[0], b[0])
		}
	}
}

// compare compares the keys of the owner with the acknowledged writes. The other node has none.
func (p *killPair) compare() {
	p.t.Helper()
	for _, key := range tagged {
		got, _ := strconv.Atoi(string(p.nodes[p.owner].ask("GET", key).Str))
		if got < p.w.acked[key] || got > p.w.sent[key] {
			p.t.Errorf("%s is %d, want %d to %d", key, got, p.w.acked[key], p.w.sent[key])
		}
		p.w.acked[key], p.w.sent[key] = got, got
	}
	p.nodes[1-p.owner].until("DBSIZE", ":0")
}
