package live

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"slices"
	"sync/atomic"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/check"
	"github.com/slotdiff/slotdiff/fuzz/cluster/plan"
	"github.com/slotdiff/slotdiff/fuzz/cluster/workload"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/internal/slowdown"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// safeSlots returns the clients' slots, without those that may have stranded keys.
func (ob *observer) safeSlots() []uint16 {
	return slices.DeleteFunc(plan.HotSlots(&ob.setup), ob.unsafe)
}

// checkRoutes checks that every node sends clients to the owner of each slot.
func (ob *observer) checkRoutes(ctx context.Context, all views) *record.Violation {
	for _, v := range all {
		slotMap, _ := v.do(ctx, "CLUSTER", "SLOTS") // a server without it is not checked
		for _, s := range ob.safeSlots() {
			owner, key := all.claimant(s), workload.Tag(s)+"absent"
			if wrong := check.SlotMap(v.name, slotMap, s, owner.endpoint()); wrong != nil {
				return wrong
			}
			if owner.member == v.member || ob.Lacks().Has(feature.Bus) { // a server of another design may forward commands
				continue
			}
			replies, err := v.ask(ctx, []string{"GET", key}, []string{"READONLY"}, []string{"DEL", key}, []string{"READWRITE"})
			if err != nil {
				return record.Violated(record.Converges, record.NoAnswer, "%s: %v", v.name, err)
			}
			if wrong := cmp.Or(
				check.Redirect(v.name, "GET "+key, replies[0], owner.endpoint(), "MOVED"),
				check.Redirect(v.name, "DEL "+key+" after READONLY", replies[2], owner.endpoint(), "MOVED"),
			); wrong != nil {
				return wrong
			}
		}
	}
	return nil
}

// checkOpenSlot checks how the two sides of a migration route commands, before any key has moved. present is a key on the source.
func checkOpenSlot(ctx context.Context, s uint16, present string, from, to *memberView) error {
	absent := workload.Tag(s) + "absent"
	get, both := []string{"GET", absent}, []string{"EXISTS", present, absent}
	source, err := from.ask(ctx, get, both)
	if err != nil {
		return err
	}
	destination, err := to.ask(ctx, []string{"ASKING"}, both, get)
	if err != nil {
		return err
	}
	wrong := cmp.Or(
		check.Redirect(from.name, "GET of a missing key in a migrating slot", source[0], to.endpoint(), "ASK"),
		check.Redirect(from.name, "EXISTS of a present and a missing key", source[1], to.endpoint(), "TRYAGAIN", "ASK"),
		check.Redirect(to.name, "EXISTS of two keys, not both imported", destination[1], from.endpoint(), "TRYAGAIN"),
		check.Redirect(to.name, "GET without its own ASKING", destination[2], from.endpoint(), "MOVED"),
	)
	if wrong == nil {
		return nil // a nil *Violation would be an error
	}
	return wrong
}

// waiter is a client that waits on one node for a whole round: in BLPOP, or for the messages of a shard channel.
type waiter struct {
	node *member
	slot uint16
	// wake is the command that it waits for.
	wake   []string
	socket net.Conn
	// woken is set once it has received anything, or its connection has ended.
	woken atomic.Bool
}

// parkWaiters parks a blocked client on the owner of each slot, and a subscriber on each node of its shard.
func (ob *observer) parkWaiters(ctx context.Context, all views) {
	for _, s := range ob.safeSlots() {
		key := fmt.Sprintf("%swaited%d", workload.Tag(s), ob.steps)
		for _, v := range all {
			master := all.masterOf(v.member)
			if master == nil || !master.Self.Slots.Has(s) {
				continue
			}
			if master.member == v.member {
				ob.park(ctx, &waiter{node: v.member, slot: s, wake: []string{"RPUSH", key, "x"}}, "BLPOP", key, "0")
			}
			if ob.Lacks()&(feature.PubSub|feature.Bus) == 0 {
				ob.park(ctx, &waiter{node: v.member, slot: s, wake: []string{"SPUBLISH", key, "x"}}, "SSUBSCRIBE", key)
			}
		}
	}
}

// park sends a waiter's command. A node that does not take it has no waiter; the monitor reports one that does not answer.
func (ob *observer) park(ctx context.Context, w *waiter, command ...string) {
	var err error
	if w.socket, err = client.Open(ctx, w.node.at().addr, replyTimeout); err != nil {
		return
	}
	conn := client.New(w.socket, slowdown.Limit(ctx, replyTimeout))
	var reply resp.Value
	if command[0] == "SSUBSCRIBE" {
		reply, err = conn.Do(command...)
	} else {
		err = conn.Write(resp.AppendCommandStrings(nil, command...))
	}
	if err != nil || reply.IsError() || w.socket.SetDeadline(time.Time{}) != nil {
		w.socket.Close()
		return
	}
	ob.waiters = append(ob.waiters, w)
	ob.background.Go(ctx, func() {
		_, _ = w.socket.Read(make([]byte, 1)) // whatever ends the wait
		w.woken.Store(true)
	})
}

// checkWaiters sends what the waiters wait for to the present owners. Each must get it, or have been redirected or disconnected.
func (ob *observer) checkWaiters(ctx context.Context, all views) (wrong *record.Violation) {
	for _, w := range ob.waiters {
		if w.woken.Load() || ob.unsafe(w.slot) {
			continue
		}
		owner := all.claimant(w.slot)
		_, _ = owner.do(ctx, w.wake...) // the waiter says whether it has worked
		cause := "a blocked client is neither served nor redirected"
		if w.wake[0] == "SPUBLISH" {
			cause = "a subscriber of a shard channel gets no messages and is not unsubscribed"
		}
		wrong = record.Violated(record.Routes, cause, "it waits on %s, and slot %d is on %s", w.node.name, w.slot, owner.name)
	}
	return wrong
}

func (ob *observer) dismissWaiters() {
	for _, w := range ob.waiters {
		w.socket.Close()
	}
	ob.waiters = nil
}
