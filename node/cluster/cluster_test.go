package cluster

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/node/nodesconf"
	"github.com/slotdiff/slotdiff/wire/bus"
)

func TestWritableDelay(t *testing.T) {
	net := newNet(t, 1)
	a := net.hosts[0]
	net.run(500)
	a.do(AddSlotsRange{Ranges: []Range{{0, 16383}}})
	begun := net.now - 500
	net.until(10_000, "up", func() bool { return a.n.State() == bus.StateOK })
	// Counting starts with the first tick. While a master waits nobody is counted, so no
	// minority is noted, and the rejoin delay does not come on top.
	if took := net.now - begun; took < 2000 || took > 2200 {
		t.Errorf("up after %d ms, want 2000 to 2200", took)
	}
}

func TestRejoinDelay(t *testing.T) {
	net := newNet(t, 1, func(s *Settings) { s.NodeTimeout = 3000 })
	a := net.hosts[0]
	net.run(5000) // without slots it is a minority, noted with every tick
	a.do(AddSlotsRange{Ranges: []Range{{0, 16383}}})
	begun := net.now
	net.until(10_000, "up", func() bool { return a.n.State() == bus.StateOK })
	if took := net.now - begun; took < 2800 || took > 3200 {
		t.Errorf("up after %d ms, want about the node timeout of 3000", took)
	}
}

func TestForgottenNodeStaysAwayForAMinute(t *testing.T) {
	net := newNet(t, 3)
	a, b, c := net.hosts[0], net.hosts[1], net.hosts[2]
	net.meet()
	net.run(2000)
	c.down = true // or it would announce itself to the others again
	a.do(Forget{Node: c.id()})
	net.run(5000)
	if a.n.lookup(c.n.ID()) != nil || b.n.lookup(c.n.ID()) != nil {
		t.Fatal("c is still known")
	}
	if got := a.try(Forget{Node: strings.ToUpper(c.id())}); got.Err() {
		t.Errorf("forgetting it again: %s", got.Text)
	}
	net.run(62_000)
	if a.n.blacklisted(c.n.ID()) {
		t.Error("c is blacklisted for more than 60 seconds")
	}
}

// A node starts from what redis-server 8.6.3 saved, and saves the same.
func TestStartsFromRealFile(t *testing.T) {
	text := setuptest.Read(t, "../nodesconf/testdata/redis-8.6.3.conf")
	f, err := nodesconf.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	net := newNet(t, 0)
	a := net.addHost(f, func(s *Settings) {
		s.Port, s.AnnounceHostname, s.AnnounceNodename = 17421, "a.example", "node-a"
	})
	fold := func(text []byte) string {
		return strings.ReplaceAll(foldTimes(string(text)), " connected", " disconnected")
	}
	if diff := cmp.Diff(fold(text), fold(a.n.AppendConfig(nil))); diff != "" {
		t.Errorf("nodes.conf (-redis +core):\n%s", diff)
	}
	v := a.n.View()
	if len(v.Shards) != 2 || len(v.Open) != 2 || len(v.Ranges) != 4 {
		t.Errorf("%d shards, %d open slots, %d ranges; want 2, 2, 4", len(v.Shards), len(v.Open), len(v.Ranges))
	}
	for _, sh := range v.Shards {
		if m := v.Nodes[sh.Master]; m.Replica() || m.Slots != sh.Slots {
			t.Errorf("shard %s has the master %s", sh.ID, m.ID)
		}
	}
}
