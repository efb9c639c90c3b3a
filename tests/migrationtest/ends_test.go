//go:build slow

package migrationtest

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/check"
	"github.com/slotdiff/slotdiff/fuzz/cluster/history"
	"github.com/slotdiff/slotdiff/fuzz/cluster/workload"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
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
	owner    int             // of slots 0 to 99
	static   workload.Ledger // keys that no client changes
	rand     *rand.Rand
	load     workload.Config
}

func newKillPair(t *testing.T, drivers [2]oracle.Driver, seed uint64) *killPair {
	p := &killPair{t: t, rand: rand.New(rand.NewPCG(1, seed))}
	began := time.Now()
	// The clients are fast, so that a snapshot of a few milliseconds meets writes.
	p.load = workload.Config{Pause: 200 * time.Microsecond, Lacks: feature.PubSub, Now: func() time.Duration { return time.Since(began) }}
	for s := range tags {
		p.load.Slots = append(p.load.Slots, uint16(s))
	}
	for i, d := range drivers {
		name := fmt.Sprint("n", i)
		p.gateways[i] = newGateway(t)
		announced, err := p.gateways[i].Listen(name, 0)
		if err != nil {
			t.Fatal(err)
		}
		p.nodes[i] = start(t, d, name, [2]string{"cluster-announce-port", fmt.Sprint(announced.Port())},
			[2]string{"appendonly", "yes"}, [2]string{"appendfsync", "no"})
		if err := p.gateways[i].Serve(name, p.nodes[i].Addr()); err != nil {
			t.Fatal(err)
		}
		p.load.Nodes = append(p.load.Nodes, check.Endpoint{Addr: p.nodes[i].Addr(), Announced: announced})
	}
	pair(t, p.nodes[0], p.nodes[1])
	p.static, _ = workload.New(p.load).Preload(t.Context())
	if len(p.static) == 0 {
		t.Fatal("no key was preloaded")
	}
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
	p.load.Seed++
	w := workload.New(p.load)
	defer w.Close()
	w.Start(p.t.Context())
	for w.TryWrites(p.t.Context()) != nil { // every slot has an acknowledged write to lose
		if time.Since(began) > waitLimit {
			p.t.Fatalf("%s takes no writes", source.Name())
		}
	}
	migration := history.Span{From: p.load.Now()}
	e.enter(p, from, 1-from)
	if err := victim.Kill(); err != nil {
		p.t.Fatal(err)
	}
	w.Stop()
	migration.To = p.load.Now()
	killed := time.Now()
	p.gateways[from].set()
	if err := victim.Restart(p.t.Context()); err != nil {
		p.t.Fatal(err)
	}
	victim.connect()
	e.leave(p, from, 1-from)
	p.settle()
	p.compare(w, migration)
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

// compare checks the keys of the owner against all that the clients saw, and deletes them for the next run. The other node has none.
func (p *killPair) compare(w *workload.Workload, migration history.Span) {
	p.t.Helper()
	owner := p.nodes[p.owner]
	owner.has(p.static)
	h := history.History{Ops: w.Ops()}
	for key, e := range w.Keys() {
		final := e.Kind.Values(owner.ask(e.Kind.Read(key)...))
		h.Keys = append(h.Keys, history.Key{Name: key, Level: history.Linearizable, Handoffs: []history.Span{migration}, Final: final})
		owner.ask("DEL", key)
	}
	for _, v := range h.Check().Violations {
		p.t.Error(v)
	}
	p.nodes[1-p.owner].until("DBSIZE", ":0")
}
