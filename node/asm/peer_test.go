package asm

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// The nodes of the tests, by the letter that their ids repeat.
var (
	here  = bus.IDFrom(strings.Repeat("a", bus.IDLen))
	there = bus.IDFrom(strings.Repeat("b", bus.IDLen))
	third = bus.IDFrom(strings.Repeat("c", bus.IDLen))
	first = strings.Repeat("1", bus.IDLen) // the id of a task
)

// fakeNode is a node whose answers the tests set. It owns slots 0-99, the node "there" 100-199, and "third" 200-299.
type fakeNode struct {
	replica, paused, tracked, resharding bool
	gone                                 bool // the node "there" has been forgotten
	taken, waiting                       int64
	keys                                 int
	set                                  Settings
	claimed, lost                        slot.Set // slots exchanged with "there" so far
}

func (n *fakeNode) ID() bus.ID       { return here }
func (n *fakeNode) Replica() bool    { return n.replica }
func (n *fakeNode) Resharding() bool { return n.resharding }
func (n *fakeNode) Owner(s uint16) bus.ID {
	switch {
	case n.lost.Has(s):
		return there
	case s < 100 || n.claimed.Has(s):
		return here
	case s < 200:
		return there
	case s < 300:
		return third
	}
	return bus.ID{}
}
func (n *fakeNode) Master(id bus.ID) bool                 { return n.Knows(id) }
func (n *fakeNode) Knows(id bus.ID) bool                  { return id == here || id == third || id == there && !n.gone }
func (n *fakeNode) Addr(bus.ID) (string, int)             { return "127.0.0.1", 7001 }
func (n *fakeNode) Keys(*slot.Set) int                    { return n.keys }
func (n *fakeNode) Tracked() bool                         { return n.tracked }
func (n *fakeNode) Paused() bool                          { return n.paused }
func (n *fakeNode) DiskFails() bool                       { return false }
func (n *fakeNode) Written(Client) (taken, waiting int64) { return n.taken, n.waiting }
func (n *fakeNode) Settings() Settings                    { return n.set }

// rig is a manager and what it has done.
type rig struct {
	t    testing.TB
	node *fakeNode
	m    *Manager
	now  int64
	log  []string

	up      [2]bool // connections to the source, as the driver has them
	paused  bool    // writes, for a hand-off
	dropped map[Client]bool
}

func newRig(t testing.TB) *rig {
	r := &rig{t: t, now: 1_000_000, dropped: map[Client]bool{}, node: &fakeNode{set: Settings{
		MaxLag: 100, PauseTimeout: 10_000, DrainTimeout: 60_000, MaxArchived: 2, Timeout: 60_000, BufferLimit: 1 << 20,
	}}}
	r.m = New(r.node, rand.NewPCG(1, 2))
	return r
}

func ranges(lo, hi uint16) (s slot.Set) {
	s.AddRange(lo, hi)
	return s
}

// take simulates the pending effects and returns them as words. It fails the test if a driver could not perform one.
func (r *rig) take() (did []string) {
	r.t.Helper()
	for list := r.m.Effects(); len(list) > 0; list = r.m.Effects() {
		for _, e := range list {
			if text := r.perform(e); text != "" {
				did = append(did, text)
			}
		}
	}
	return did
}

func (r *rig) perform(e Effect) string {
	r.t.Helper()
	name := [...]string{Main: "main", Snapshot: "snapshot"}
	switch e := e.(type) {
	case Log:
		r.log = append(r.log, e.Text)
		return ""
	case PropagateTask:
		return "notify " + strings.Split(e.Task, ":")[4]
	case Trim:
		return "trim " + RangeText(&e.Slots)
	case PropagateTrim:
		return "" // with each trim
	case Dial:
		if r.up[e.Channel] {
			r.t.Errorf("dials %s twice", name[e.Channel])
		}
		r.up[e.Channel] = true
		return "dial " + name[e.Channel]
	case Send:
		if !r.up[e.Channel] {
			r.t.Errorf("sends %q on %s, which is closed", e.Words, name[e.Channel])
		}
		return name[e.Channel] + "> " + strings.Join(e.Words, " ")
	case Hangup:
		if !r.up[e.Channel] {
			r.t.Errorf("hangs %s up, which is closed", name[e.Channel])
		}
		r.up[e.Channel] = false
		return "hangup " + name[e.Channel]
	case Apply:
		if e.Channel == Main {
			r.m.Applied(len(e.Bytes))
		}
		return fmt.Sprintf("apply %s %q", name[e.Channel], e.Bytes)
	case Claim:
		r.node.claimed, r.node.lost = r.node.claimed.Union(&e.Slots), r.node.lost.Minus(&e.Slots)
		r.m.Claimed(r.now)
		return "claim " + RangeText(&e.Slots)
	case Stop:
		return "stop"
	case Write:
		return fmt.Sprintf("write %d %q", e.Client, e.Bytes)
	case EndStream:
		return fmt.Sprintf("end %d", e.Client)
	case Drop:
		r.dropped[e.Client] = true
		return fmt.Sprintf("drop %d", e.Client)
	case SendSlots:
		return fmt.Sprintf("slots %d %s", e.Client, RangeText(&e.Slots))
	case PauseWrites:
		r.paused = true
		return "pause"
	case ResumeWrites:
		r.paused = false
		return "resume"
	}
	r.t.Fatalf("an effect that no driver knows: %T", e)
	return ""
}

// want compares what was done since the last call.
func (r *rig) want(after string, want ...string) {
	r.t.Helper()
	if got := r.take(); strings.Join(got, "\n") != strings.Join(want, "\n") {
		r.t.Fatalf("after %s:\n  %s\nwant\n  %s", after, strings.Join(got, "\n  "), strings.Join(want, "\n  "))
	}
}

// is checks the task's state and its last error.
func (r *rig) is(want State, reason string) {
	r.t.Helper()
	list := r.m.Tasks()
	if len(list) == 0 || list[0].State != want || !strings.HasPrefix(list[0].Error, reason) || reason == "" && list[0].Error != "" {
		r.t.Fatalf("want a task in state %s with error %q, have %s", want, reason, tasksText(list))
	}
}

func tasksText(list []*Task) string {
	var b strings.Builder
	for _, t := range list {
		fmt.Fprintf(&b, "[%s %s %q]", t.Operation(), t.State, t.Error)
	}
	return b.String()
}
