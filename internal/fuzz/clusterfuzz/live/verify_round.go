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

	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/check"
	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/history"
	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/plan"
	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/record"
	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/workload"
	"github.com/slotdiff/slotdiff/internal/fuzz/writeledger"
	"github.com/slotdiff/slotdiff/slot"
)

// A round is the part of a schedule up to a converge op. It ends with the clients stopped and everything checked, so that a later fault
// cannot excuse what went wrong before it.

// warmUp is how long the clients run before the first fault of a round.
const warmUp = 100 * time.Millisecond

// preload writes the keys that no client changes, and waits until the replicas have them.
func (c *cluster) preload(ctx context.Context) error {
	var expiring map[string]bool
	c.keys, expiring = c.load.Preload(ctx)
	loaded, err := c.readData(ctx, c.keys)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.kept = check.Dataset{}
	for key, entry := range c.keys {
		want := check.Content{Values: entry.Values}
		if accepted, tried := expiring[key]; accepted {
			want.TTL = workload.TTL
		} else if tried {
			want.TTL = loaded[key].TTL
		}
		if c.disturbed { // a busy machine has caused a failover, which may have lost some
			want = loaded[key]
		}
		c.kept[key] = want
	}
	return err
}

// beginRound starts the clients.
func (c *cluster) beginRound(ctx context.Context) {
	all, _ := c.pollAll(ctx) // the nodes that answer will do
	c.parkWaiters(ctx, all)
	c.locked(func() {
		c.round, c.roundBegan, c.epoch = record.Round{}, time.Now(), all.currentEpoch()
		for _, m := range c.masters {
			c.round.Course += m.name + " "
		}
	})
	c.load.Start(ctx)
	maps.Copy(c.keys, c.load.Keys())
	c.sleep(ctx, warmUp)
}

// endRound waits for the cluster to converge, stops the clients and checks everything. After the last round, all nodes run.
func (c *cluster) endRound(ctx context.Context, patience time.Duration, last bool) error {
	c.locked(func() { c.ending = last })
	if err := c.converge(ctx, patience); err != nil {
		return err
	}
	c.locked(func() {
		c.round.At, c.round.Steps, c.round.Busy = c.now(), c.steps, c.machine.stalledSince(c.roundBegan)
	})
	c.load.Stop()
	if err := c.awaitService(ctx, last); err != nil {
		return err
	}
	var all views
	err := c.await(ctx, defaultPatience+4*c.timeout, func() (v *record.Violation) {
		if all, v = c.checkViews(ctx); v != nil {
			return v
		}
		return cmp.Or(c.checkWaiters(ctx, all), c.checkRoutes(ctx, all), c.checkFiles(all), c.checkReports(ctx, all))
	})
	if err != nil {
		return err
	}
	c.dismissWaiters()
	c.expireKeys(ctx, all)
	var changes int
	c.locked(func() { changes = c.exposure.changes })
	data, err := c.readData(ctx, c.keys)
	if err != nil {
		return err
	}
	result := c.history(data).Check()
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, v := range append(result.Violations, check.Unchanged(c.kept, data, func(key string) bool { return c.mayChange(key, data) })) {
		c.violate(v)
	}
	if result.Linearized > 0 {
		c.tokens["promise:linearizable"] = true
	}
	c.run.Undecided += result.Undecided
	c.round.Lost, c.round.Bounded, c.round.Elections = len(result.Lost), c.lossIsBounded(), all.currentEpoch()-c.epoch
	c.round.Course += fmt.Sprint(c.exposure.shards)
	c.run.Rounds, c.run.Lost, c.run.Complete = append(c.run.Rounds, c.round), append(c.run.Lost, result.Lost...), last
	c.kept = data
	if changes == c.exposure.changes && !last { // otherwise the data was read during a failover
		c.renewPromises(all)
	}
	return ctx.Err()
}

// renewPromises forgets the faults of a round that has been checked. c.mu is held.
func (c *cluster) renewPromises(all views) {
	c.exposure.restore(func(s uint16) int { return all.claimant(s).shard })
	c.forced = false
	for _, m := range c.members {
		if m.down {
			c.exposure.shards[m.shard].switching = true
		}
	}
}

// awaitService waits until every slot takes writes. With all nodes running, published messages must reach them too.
func (c *cluster) awaitService(ctx context.Context, allRun bool) error {
	var stalled time.Duration
	var calm bool
	limit := hangLimit // an abandoned handoff pauses writes for ten seconds
	if c.locked(func() { calm = !c.disturbed && c.timeout >= calmTimeout }); calm {
		limit = stallLimit
	}
	return c.await(ctx, defaultPatience, func() *record.Violation {
		if op := c.load.TryWrites(ctx); op != nil {
			v := record.Violated(record.Serves, "a slot takes no writes after the cluster has converged", "%s", op)
			if stalled += (op.Return - op.Call).Truncate(time.Second); stalled > limit { // only timeouts count
				c.fail(ctx, v)
			}
			return v
		}
		if !allRun {
			return nil
		}
		if node := c.load.TryPublish(ctx); node >= 0 {
			return record.Violated(record.Serves, "published messages do not reach every node", "none arrives at n%d", node)
		}
		return nil
	})
}

// checkFiles checks that each node could restart with what it knows now.
func (c *cluster) checkFiles(all views) *record.Violation {
	for _, v := range all {
		var dir string
		c.locked(func() { dir = v.dir })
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
func (c *cluster) checkReports(ctx context.Context, all views) *record.Violation {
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
func (c *cluster) expireKeys(ctx context.Context, all views) {
	const life = 10 * time.Millisecond
	slots := c.safeSlots()
	for _, s := range slots { // here and below, a server that refuses has nothing to delete
		_, _ = all.claimant(s).do(ctx, "SET", writeledger.Tag(s)+"brief", "x", "PX", strconv.FormatInt(life.Milliseconds(), 10))
	}
	c.sleep(ctx, 2*life)
	for _, s := range slots {
		_, _ = all.claimant(s).do(ctx, "GET", writeledger.Tag(s)+"brief")
	}
}

// promise returns the shard that a key was in when the round began, and what is promised for it. c.mu is held.
func (c *cluster) promise(key string) (shard int, level history.Level) {
	s := slot.Of([]byte(key))
	first := plan.ShardOf(&c.setup, s)
	return c.exposure.home(s, first), c.exposure.level(s, first)
}

// history returns the operations so far, with what is promised for each key of this round.
func (c *cluster) history(data check.Dataset) *history.History {
	h := &history.History{Ops: c.load.Ops(), NodeTimeout: c.timeout, Suspended: map[int]bool{}}
	c.mu.Lock()
	defer c.mu.Unlock()
	h.Isolations = slices.Clone(c.isolations)
	if !c.exposure.reshuffled {
		h.Lags = slices.Clone(c.lags)
	}
	for _, m := range c.members {
		h.Suspended[m.index] = slices.ContainsFunc(m.lane.Changes, func(ch record.Change) bool { return ch.State == record.Paused })
	}
	for _, name := range slices.Sorted(maps.Keys(c.load.Keys())) {
		k := history.Key{Name: name, Handoffs: slices.Clone(c.exposure.handoffs), Final: data[name].Values}
		if k.Shard, k.Level = c.promise(name); k.Level != history.Linearizable {
			c.tokens["promise:"+k.Level.String()] = true
		}
		h.Keys = append(h.Keys, k)
	}
	return h
}

// mayChange reports whether a key of an earlier round may differ in data. Without a promise, a node may have restored any earlier
// content, which for a preloaded key is the same or none. c.mu is held.
func (c *cluster) mayChange(key string, data check.Dataset) bool {
	_, level := c.promise(key)
	preloaded := len(c.keys[key].Values) > 0
	return level == history.Intact && (!preloaded || len(data[key].Values) == 0 || len(c.kept[key].Values) == 0)
}

// lossIsBounded reports whether the round can only have lost writes that were in flight. c.mu is held.
func (c *cluster) lossIsBounded() bool {
	return !slices.ContainsFunc(plan.HotSlots(&c.setup), func(s uint16) bool {
		return c.exposure.level(s, plan.ShardOf(&c.setup, s)) == history.Intact
	})
}
