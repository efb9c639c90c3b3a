package contracttest

import (
	"github.com/slotdiff/slotdiff/app/lever/inprocess"
	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// blocking are commands that wait for a key.
var blocking = []struct {
	words  func(key string) []string
	writes bool
}{
	{func(k string) []string { return []string{"BLPOP", k, "0"} }, true},
	{func(k string) []string { return []string{"BZPOPMIN", k, "0"} }, true},
	{func(k string) []string { return []string{"BLMOVE", k, k, "LEFT", "RIGHT", "0"} }, true},
	{func(k string) []string { return []string{"XREAD", "BLOCK", "0", "STREAMS", k, "$"} }, false},
}

type waiter struct {
	c        *command.Client
	key      string
	readOnly bool
	writes   bool
}

// redirect returns the error that the contract requires for a blocked client, or "" if it stays blocked.
func (wt *waiter) redirect(v *cluster.View, p *inprocess.Plan) string {
	if v.State != bus.StateOK {
		return "CLUSTERDOWN The cluster is down"
	}
	s := slotOf(wt.key)
	for _, o := range v.Open {
		if o.Slot == s && o.Importing {
			return ""
		}
	}
	// A blocked client is routed as if its key existed.
	q := question{Keys: []string{wt.key}, Writes: wt.writes, ReadOnly: wt.readOnly}
	return answer(v, p, &q, func(string) bool { return true })
}

// U005: while slots change owners, no client stays blocked on a slot that is not served here, and no other client is redirected.
func nobodyWaitsForALostSlot(x *trial) {
	var p inprocess.Plan
	w := x.open(&p)
	var waiting []*waiter
	for range 12 {
		b := blocking[x.IntN(len(blocking))]
		wt := &waiter{c: w.Connect(), key: x.key(x.IntN(inprocess.Groups)), readOnly: x.IntN(2) == 0, writes: b.writes}
		if wt.readOnly {
			w.do(wt.c, "READONLY")
		}
		w.do(wt.c, b.words(wt.key)...)
		if wt.c.Blocked() {
			waiting = append(waiting, wt)
		}
	}
	for range 6 {
		for range x.IntN(4) {
			w.moveSomething()
		}
		w.Now += 100
		w.Engine.SetNow(w.Now * 1000)
		w.Step(cluster.Tick{})
		v := w.Core.View()
		w.Engine.Tick()
		var still []*waiter
		for _, wt := range waiting {
			want := wt.redirect(&v, &p)
			x.got("%s: %q %v", wt.key, wt.c.Out, wt.c.Blocked())
			x.must(wt.c.Blocked() == (want == ""), "a client that waits for %s, slot %d: waits on: %v, want %q", wt.key, slotOf(wt.key), wt.c.Blocked(), want)
			if want == "" {
				still = append(still, wt)
			} else {
				checkReply(x, string(wt.c.Out), want)
			}
		}
		waiting = still
		w.Settle()
	}
}

// moveSomething changes the owner of a slot that has keys, if the node allows it.
func (w *world) moveSomething() {
	s := int(inprocess.Palette()[w.x.IntN(inprocess.Groups)].Slot)
	node := inprocess.NodeID(w.x.IntN(1 + inprocess.Others))
	r := []cluster.Request{
		cluster.SetSlot{Slot: s, Action: cluster.SetSlotNode, Node: node},
		cluster.SetSlot{Slot: s, Action: cluster.SetSlotImporting, Node: node},
		cluster.SetSlot{Slot: s, Action: cluster.SetSlotStable},
		cluster.DelSlots{Slots: []int{s}},
		cluster.AddSlots{Slots: []int{s}},
	}[w.x.IntN(5)]
	w.request(r)
}

// U006: after startup a master owns every unassigned slot that has keys, has no keys in others' slots, and has lost nothing else. A second
// check finds nothing to do.
func dataAndTableAgreeAfterAStart(x *trial) {
	var p inprocess.Plan
	w := x.open(&p)
	v := w.Core.View()
	importing := map[uint16]bool{}
	for _, o := range v.Open {
		importing[o.Slot] = o.Importing
	}
	before := *p.SlotOwners()
	loaded := map[string]bool{}
	for range x.IntN(20) {
		k := x.key(x.IntN(inprocess.Groups))
		x.given("key %s", k)
		x.no(w.Engine.Replay([][]byte{[]byte("SET"), []byte(k), []byte("v")}))
		loaded[k] = true
	}
	w.Engine.Reconcile()
	w.Settle()
	want := before
	kept := 0
	for k := range loaded {
		s := slotOf(k)
		stays := p.Replica || importing[s] || before[s] < 1
		if !p.Replica && !importing[s] && before[s] == inprocess.Nobody {
			want[s] = 0
		}
		if stays {
			kept++
		}
		x.must(w.Has(k) == stays, "%s, of slot %d, is there: %v, want %v", k, s, w.Has(k), stays)
	}
	x.got("%d of %d keys stay", kept, len(loaded))
	v = w.Core.View()
	for s := range want {
		has := inprocess.Nobody
		for i := range v.Nodes {
			if v.Nodes[i].Slots.Has(uint16(s)) {
				has = int(v.Nodes[i].ID[0]-'0') % ('a' - '0') // "a", "1", "2", "3"
			}
		}
		x.must(has == want[s], "slot %d is of %d, want %d", s, has, want[s])
	}
	conf := string(w.Core.AppendConfig(nil))
	w.Engine.Reconcile()
	w.Settle()
	x.must(conf == string(w.Core.AppendConfig(nil)), "a second look changes nodes.conf")
}
