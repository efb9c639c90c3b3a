package asm

import (
	"math/rand/v2"
	"testing"

	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// sourceReplies holds valid and invalid replies of a source.
var sourceReplies = []string{
	"+OK\r\n", "+RDBCHANNELSYNCSLOTS\r\n", "+SLOTSSNAPSHOT\r\n", "-NOTREADY x\r\n", "-ERR x\r\n", "\r\n", "\n", "+", "OK\r\n", "\x00\xff", "",
	"+OK\r\n+OK\r\n+RDBCHANNELSYNCSLOTS\r\n+SLOTSSNAPSHOT\r\nkeys",
}

var states = []string{"streaming-buffer", "wait-stream-eof", "accumulate-buffer", "none", "?"}

// actions are the things that can happen to a manager: messages from either peer, changes in its node, and the passage of time. x is
// arbitrary.
var actions = []func(r *rig, x int){
	func(r *rig, x int) { s := someSlots(x); r.m.Import(r.now, &s) },
	func(r *rig, x int) { s := someSlots(x); r.m.Sync(r.now, Client(1+x%3), there, first, &s) },
	func(r *rig, x int) { r.m.OpenSnapshot(r.now, Client(1+x%5), first[:bus.IDLen-x%2]) },
	func(r *rig, x int) { r.m.SnapshotSent(r.now, Client(1+x%5), x%7 != 0) },
	func(r *rig, x int) { r.m.Ack(r.now, Client(1+x%3), states[x%len(states)], int64(x%50)) },
	func(r *rig, x int) { r.m.Gone(r.now, Client(x%6)) },
	func(r *rig, x int) { r.m.Feed(x%102-1, []byte("write")) },
	func(r *rig, x int) {
		if ch := Channel(x % 2); r.up[ch] {
			r.m.Connected(r.now, ch, "secret")
		}
	},
	func(r *rig, x int) { r.m.Received(r.now, Channel(x%2), []byte(sourceReplies[x/2%len(sourceReplies)])) },
	func(r *rig, x int) { r.m.Received(r.now, Channel(x%2), []byte(sourceReplies[x/2%3])) },
	func(r *rig, x int) { r.m.Lost(r.now, Channel(x%2), "Connection reset by peer") },
	func(r *rig, _ int) { r.m.SnapshotEnded(r.now) },
	func(r *rig, _ int) { r.m.StreamEnded(r.now) },
	func(r *rig, x int) { r.now += int64(x % 1500); r.m.Tick(r.now) },
	func(r *rig, _ int) { r.m.BeforeSleep(r.now) },
	func(r *rig, _ int) { r.m.BeforeSleep(r.now) },
	func(r *rig, _ int) { r.m.CancelAll(r.now, "user request") },
	func(r *rig, x int) { // another node has won slots of this one
		s := someSlots(x % 100)
		if t := r.m.Find(first); t != nil && x%2 == 0 {
			s = t.Slots
		}
		for n := range s.All() {
			if r.node.Owner(n) != here {
				return
			}
		}
		r.node.lost, r.node.claimed = r.node.lost.Union(&s), r.node.claimed.Minus(&s)
		r.m.SlotsLost(r.now, &s)
	},
	func(r *rig, x int) { r.node.paused, r.node.gone = x%3 == 0, x%11 == 0 },
	func(r *rig, x int) { r.node.keys, r.node.waiting = x%2, int64(x/2%2) },
	func(r *rig, x int) { r.m.HoldStream(x%2 == 0); r.m.Step() },
	func(r *rig, x int) {
		if slots, _ := r.m.TrimNext(); slots != nil {
			r.m.Trimmed(x%10, x%2 == 0)
		}
		r.m.SetTrimMethod([]string{"active", "bg", "default"}[x%3], 0)
	},
}

func someSlots(x int) slot.Set {
	lo := uint16(x % 190)
	return ranges(lo, lo+uint16(x/190%10))
}

// check verifies the invariants that hold after every action.
func (r *rig) check() {
	r.t.Helper()
	r.take()
	list := r.m.Tasks()
	active := r.m.task
	if pausing := active != nil && !active.Import && (active.State == Handoff || active.State == StreamEOF); r.paused != pausing {
		r.t.Fatalf("writes wait: %v, and the tasks are %s", r.paused, tasksText(list))
	}
	if open := active != nil && active.Import && active.importing.up != [2]bool{}; r.up != [2]bool{} != open {
		r.t.Fatalf("connections to the source: %v, and the tasks are %s", r.up, tasksText(list))
	}
	trimming := r.m.TrimSlots()
	for s := range trimming.All() {
		if r.node.Owner(s) == here {
			r.t.Fatalf("the keys of slot %d are about to go, and this node owns it; the tasks are %s", s, tasksText(list))
		}
	}
	for i, t := range list {
		if t.Import && t.State == TakeOver || i > 0 && !t.over() {
			r.t.Fatalf("task %d of %s cannot be in its state", i, tasksText(list))
		}
	}
}

// For any order of events, writes are paused only for a hand-off, no connection leaks, and no key in this node's own slots is deleted.
func TestAnyOrder(t *testing.T) {
	reached := map[State]bool{}
	for seed := range uint64(600) {
		random := rand.New(rand.NewPCG(seed, 1))
		r := newRig(t)
		if n := int(seed) % (len(importStates) + len(migrateStates)); n < len(importStates) {
			r.importUntil(importStates[n])
		} else {
			r.migrateUntil(migrateStates[n-len(importStates)])
		}
		for range 150 {
			actions[random.IntN(len(actions))](r, random.IntN(4000))
			r.check()
			for _, task := range r.m.Tasks() {
				reached[task.State] = true
			}
		}
	}
	for _, s := range []State{Failed, Canceled, Completed} {
		if !reached[s] {
			t.Errorf("state %s is never reached", s)
		}
	}
}

// FuzzOrder does the same with actions that the fuzzer chooses. Three bytes encode an action and its argument.
func FuzzOrder(f *testing.F) {
	f.Add([]byte{0, 0, 100, 14, 0, 0, 7, 0, 0, 9, 0, 0, 9, 0, 0, 9, 0, 2, 7, 0, 1, 9, 0, 1, 9, 0, 5, 11, 0, 0, 14, 0, 0, 14, 0, 0, 12, 0, 0})
	f.Add([]byte{1, 0, 0, 2, 0, 2, 3, 0, 2, 4, 0, 1, 14, 0, 0, 17, 0, 0, 14, 0, 0})
	f.Fuzz(func(t *testing.T, b []byte) {
		r := newRig(t)
		for ; len(b) >= 3; b = b[3:] {
			actions[int(b[0])%len(actions)](r, int(b[1])<<8|int(b[2]))
			r.check()
		}
	})
}

// FuzzMasterTask checks that a master's serialized task is accepted entirely or not at all, and is passed on unchanged.
func FuzzMasterTask(f *testing.F) {
	f.Add(first + ":" + there.String() + ":" + here.String() + ":import:connecting:0-1 5-5")
	f.Fuzz(func(t *testing.T, text string) {
		r := newRig(t)
		r.node.replica = true
		if !r.m.MasterTask(text) || text == "" {
			if len(r.m.Effects()) > 0 || r.m.ActiveTask() != "" {
				t.Fatalf("%q is refused and has an effect", text)
			}
			return
		}
		if active := r.m.ActiveTask(); active != "" && !r.m.MasterTask(active) {
			t.Fatalf("%q is propagated as %q, which a replica rejects", text, active)
		}
		r.node.replica = false
		r.m.Promoted(r.now)
		r.check()
	})
}
