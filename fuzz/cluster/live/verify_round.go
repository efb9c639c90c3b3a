package live

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/check"
	"github.com/slotdiff/slotdiff/fuzz/cluster/history"
	"github.com/slotdiff/slotdiff/fuzz/cluster/plan"
	"github.com/slotdiff/slotdiff/fuzz/cluster/workload"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/internal/slowdown"
	"github.com/slotdiff/slotdiff/slot"
)

// A round is the part of a schedule up to a converge op. It ends with the clients stopped and everything checked, so that a later fault
// cannot excuse what went wrong before it.

// warmUp is how long the clients run before the first fault of a round.
const warmUp = 100 * time.Millisecond

// preload writes the keys that no client changes, and waits until the replicas have them.
func (ob *observer) preload(ctx context.Context) error {
	var expiring map[string]bool
	ob.keys, expiring = ob.load.Preload(ctx)
	loaded, err := ob.readData(ctx, ob.keys)
	ob.mu.Lock()
	defer ob.mu.Unlock()
	ob.kept = check.Dataset{}
	for key, entry := range ob.keys {
		want := check.Content{Values: entry.Values}
		if accepted, tried := expiring[key]; accepted {
			want.TTL = workload.TTL
		} else if tried {
			want.TTL = loaded[key].TTL
		}
		if ob.disturbed { // a busy machine has caused a failover, which may have lost some
			want = loaded[key]
		}
		ob.kept[key] = want
	}
	return err
}

// beginRound starts the clients.
func (ob *observer) beginRound(ctx context.Context) {
	all, _ := ob.pollAll(ctx) // the nodes that answer will do
	ob.parkWaiters(ctx, all)
	ob.locked(func() {
		ob.round, ob.roundBegan, ob.epoch = record.Round{}, ob.clock.Now(), all.currentEpoch()
		for _, m := range ob.masters {
			ob.round.Course += m.name + " "
		}
	})
	ob.load.Start(ctx)
	maps.Copy(ob.keys, ob.load.Keys())
	ob.sleep(ctx, warmUp)
}

// checkRound stops the clients of a cluster that has converged, and checks everything.
func (ob *observer) checkRound(ctx context.Context, last bool) error {
	ob.locked(func() {
		ob.round.At, ob.round.Steps, ob.round.Busy = ob.now(), ob.steps, ob.machine.stalledSince(ob.roundBegan)
	})
	ob.load.Stop()
	if err := ob.awaitService(ctx, last); err != nil {
		return err
	}
	var all views
	err := ob.await(ctx, defaultPatience+4*ob.timeout, func() (v *record.Violation) {
		if all, v = ob.checkViews(ctx); v != nil {
			return v
		}
		return cmp.Or(ob.checkWaiters(ctx, all), ob.checkRoutes(ctx, all), ob.checkFiles(all), ob.checkReports(ctx, all))
	})
	if err != nil {
		return err
	}
	ob.dismissWaiters()
	ob.expireKeys(ctx, all)
	var changes int
	ob.locked(func() { changes = ob.exposure.changes })
	data, err := ob.readData(ctx, ob.keys)
	if err != nil {
		return err
	}
	result := ob.history(data).Check()
	ob.mu.Lock()
	defer ob.mu.Unlock()
	for _, v := range append(result.Violations, check.Unchanged(ob.kept, data, func(key string) bool { return ob.mayChange(key, data) })) {
		ob.violate(v)
	}
	if result.Linearized > 0 {
		ob.tokens["promise:linearizable"] = true
	}
	ob.run.Undecided += result.Undecided
	ob.round.Lost, ob.round.Bounded, ob.round.Elections = len(result.Lost), ob.lossIsBounded(), all.currentEpoch()-ob.epoch
	ob.round.Course += fmt.Sprint(ob.exposure.shards)
	ob.run.Rounds, ob.run.Lost, ob.run.Complete = append(ob.run.Rounds, ob.round), append(ob.run.Lost, result.Lost...), last
	ob.kept = data
	if changes == ob.exposure.changes && !last { // otherwise the data was read during a failover
		ob.renewPromises(all)
	}
	return ctx.Err()
}

// renewPromises forgets the faults of a round that has been checked. ob.mu is held.
func (ob *observer) renewPromises(all views) {
	ob.exposure.restore(func(s uint16) int { return all.claimant(s).shard })
	ob.forced = false
	for _, m := range ob.members {
		if m.down {
			ob.exposure.shards[m.shard].switching = true
		}
	}
}

// awaitService waits until every slot takes writes. With all nodes running, published messages must reach them too.
func (ob *observer) awaitService(ctx context.Context, allRun bool) error {
	var stalled time.Duration
	var calm bool
	limit := hangLimit // an abandoned handoff pauses writes for ten seconds
	if ob.locked(func() { calm = !ob.disturbed && ob.timeout >= calmTimeout }); calm {
		limit = stallLimit
	}
	return ob.await(ctx, defaultPatience, func() *record.Violation {
		watch := clock.StartOnCluster(ctx, ob.addrs()...)
		if op := ob.load.TryWrites(ctx); op != nil {
			v := record.Violated(record.Serves, "a slot takes no writes after the cluster has converged", "%s", op)
			stalled += min(op.Return-op.Call, watch.Elapsed()).Truncate(time.Second) // only timeouts count
			if stalled > slowdown.Limit(ctx, limit) {
				ob.fail(ctx, v)
			}
			return v
		}
		if !allRun {
			return nil
		}
		if node := ob.load.TryPublish(ctx); node >= 0 {
			return record.Violated(record.Serves, "published messages do not reach every node", "none arrives at n%d", node)
		}
		return nil
	})
}

// checkFiles checks that each node could restart with what it knows now.
func (ob *observer) checkFiles(all views) *record.Violation {
	for _, v := range all {
		var dir string
		ob.locked(func() { dir = v.dir })
		if dir == "" {
			continue
		}
		conf, _ := os.ReadFile(filepath.Join(dir, "nodes.conf")) // a missing file proves nothing
		if wrong := check.SavedView(v.name, string(conf), v.View); wrong != nil {
			return wrong
		}
	}
	return nil
}

// checkReports checks that the failure reports about running nodes have been withdrawn or have expired.
func (ob *observer) checkReports(ctx context.Context, all views) *record.Violation {
	var commands [][]string
	for _, v := range all {
		commands = append(commands, []string{"CLUSTER", "COUNT-FAILURE-REPORTS", v.Self.ID})
	}
	for _, v := range all {
		replies, _ := v.ask(ctx, commands...) // the next poll reports a node that does not answer, and an error reply counts as zero
		for i, reply := range replies {
			if reply.Int > 0 {
				return record.Violated(record.Detects, "a failure report about a healthy node does not expire",
					"%s has %d about %s", v.name, reply.Int, all[i].name)
			}
		}
	}
	return nil
}

// expireKeys lets a key expire in each slot, which the replicas must then delete too.
func (ob *observer) expireKeys(ctx context.Context, all views) {
	const life = 10 * time.Millisecond
	slots := ob.safeSlots()
	for _, s := range slots { // here and below, a server that refuses has nothing to delete
		_, _ = all.claimant(s).do(ctx, "SET", workload.Tag(s)+"brief", "x", "PX", strconv.FormatInt(life.Milliseconds(), 10))
	}
	ob.sleep(ctx, 2*life)
	for _, s := range slots {
		_, _ = all.claimant(s).do(ctx, "GET", workload.Tag(s)+"brief")
	}
}

// promise returns the shard that a key was in when the round began, and what is promised for it. ob.mu is held.
func (ob *observer) promise(key string) (shard int, level history.Level) {
	s := slot.Of([]byte(key))
	first := plan.ShardOf(&ob.setup, s)
	return ob.exposure.home(s, first), ob.exposure.level(s, first)
}

// history returns the operations so far, with what is promised for each key of this round.
func (ob *observer) history(data check.Dataset) *history.History {
	h := &history.History{Ops: ob.load.Ops(), NodeTimeout: ob.timeout, Suspended: map[int]bool{}}
	ob.mu.Lock()
	defer ob.mu.Unlock()
	h.Isolations = slices.Clone(ob.isolations)
	h.AddressesReused = plan.ReusesAddresses(&ob.setup) && ob.tokens["event:new-address"]
	if !ob.exposure.reshuffled {
		h.Lags = slices.Clone(ob.lags)
	}
	for _, m := range ob.members {
		h.Suspended[m.index] = slices.ContainsFunc(m.lane.Changes, func(ch record.Change) bool { return ch.State == record.Paused })
	}
	for _, name := range slices.Sorted(maps.Keys(ob.load.Keys())) {
		k := history.Key{Name: name, Handoffs: slices.Clone(ob.exposure.handoffs), Final: data[name].Values}
		if k.Shard, k.Level = ob.promise(name); k.Level != history.Linearizable {
			ob.tokens["promise:"+k.Level.String()] = true
		}
		h.Keys = append(h.Keys, k)
	}
	return h
}

// mayChange reports whether a key of an earlier round may differ in data. Without a promise, a node may have restored any earlier
// content, which for a preloaded key is the same or none. ob.mu is held.
func (ob *observer) mayChange(key string, data check.Dataset) bool {
	_, level := ob.promise(key)
	preloaded := len(ob.keys[key].Values) > 0
	return level == history.Intact && (!preloaded || len(data[key].Values) == 0 || len(ob.kept[key].Values) == 0)
}

// lossIsBounded reports whether the round can only have lost writes that were in flight. ob.mu is held.
func (ob *observer) lossIsBounded() bool {
	return !slices.ContainsFunc(plan.HotSlots(&ob.setup), func(s uint16) bool {
		return ob.exposure.level(s, plan.ShardOf(&ob.setup, s)) == history.Intact
	})
}
