package live

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/harness/sim"
	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/history"
	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/plan"
	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/record"
	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/workload"
	"github.com/slotdiff/slotdiff/internal/fuzz/writeledger"
	"github.com/slotdiff/slotdiff/internal/target/feature"
	"github.com/slotdiff/slotdiff/slot"
)

// ErrSetup says that a node could not be started, for a reason that may be the machine's.
var ErrSetup = errors.New("cannot start a node")

// RestartStep is the text of the last event of a run.
const RestartStep = "restart all nodes"

// Options say what a run leaves out.
type Options struct {
	// Without are features whose commands the clients do not send, although this side has them.
	Without feature.Set
	// NoRestart skips the last check, which restarts all nodes.
	NoRestart bool
	// Load is shared by the runs on one machine. It may be nil.
	Load *Load
}

// Run runs a schedule that [plan.Validate] accepts.
// The error is ctx's or the harness's own; what the servers do wrong is in the record, which is never nil.
func Run(ctx context.Context, s *sim.Schedule, side Side, opts Options) (*record.Run, error) {
	began := time.Now()
	run, err := runOnce(ctx, s, side, opts)
	// On a busy machine, a start or a handshake can time out.
	if errors.Is(err, ErrSetup) || run.Fails(record.Forms) && err == nil && (side.Reference || opts.Load.busySince(began)) {
		run, err = runOnce(ctx, s, side, opts)
	}
	return run, err
}

func runOnce(outer context.Context, s *sim.Schedule, side Side, opts Options) (*record.Run, error) {
	ctx, abort := context.WithCancel(outer)
	defer abort()
	c := &cluster{
		Side: side, setup: s.Setup, began: time.Now(), votes: newElections(), abort: abort, sleep: workload.Sleep, machine: opts.Load,
		everMasters: map[*member]bool{}, tokens: map[string]bool{},
		exposure: exposure{shards: make([]shardExposure, s.Masters), migrated: map[uint16]bool{}},
	}
	if c.run.Server = side.New.Driver.Identity().Short(); side.Old != side.New {
		c.run.Server = side.Old.Driver.Identity().Short() + " to " + c.run.Server
	}
	err := c.open()
	if err == nil {
		c.masters = slices.Clone(c.members[:s.Masters])
		for _, m := range c.masters {
			c.everMasters[m] = true
		}
		err = c.step("form the cluster", func() ([]*member, error) { return nil, c.form(ctx) })
	}
	if err == nil {
		err = c.exercise(ctx, s.Events, opts)
	}
	c.fail(ctx, err)
	c.run.Took = c.now()
	c.heal()
	err = c.close()
	c.run.Packets, c.run.Tokens = c.votes.inspected(), slices.Sorted(maps.Keys(c.tokens))
	return &c.run, errors.Join(outer.Err(), c.err, err)
}

// exercise runs the events under the workload, then the final checks.
func (c *cluster) exercise(ctx context.Context, events []sim.Event, opts Options) error {
	for _, m := range c.members {
		c.background.Go(func() { c.monitor(ctx, m) })
	}
	if err := c.converge(ctx, defaultPatience); err != nil {
		return err
	}
	load := c.newWorkload(opts.Without)
	c.load = load
	static, expiring := load.Preload(ctx)
	keys := load.Keys()
	maps.Copy(keys, static)
	loaded, err := c.readData(ctx, keys) // so that the replicas have the static keys
	c.locked(func() {
		if c.disturbed { // a busy machine has caused a failover, which may have lost some
			maps.DeleteFunc(static, func(key string, e writeledger.Entry) bool {
				return !loaded[key].equal(content{e.Values, expiring[key]})
			})
		}
	})
	if err == nil {
		load.Start(ctx)
		err = c.runEvents(ctx, events, load)
	}
	var data dataset
	if err == nil {
		data, err = c.readData(ctx, keys)
	}
	c.fail(ctx, err) // which also ends the operations in flight
	h := c.history(load.Close(), load.Keys(), data)
	if ctx.Err() != nil {
		return nil //nolint:nilerr // c.fail has recorded why the run ended
	}
	result := h.Check()
	c.locked(func() {
		c.run.Complete, c.run.Lost = true, result.Lost
		for _, v := range append(result.Violations, c.checkStatic(static, expiring, data), c.votes.checkGrounds()) {
			c.violate(v)
		}
		if result.Linearized > 0 {
			c.tokens["promise:linearizable"] = true
		}
	})
	if ctx.Err() != nil || opts.NoRestart {
		return nil //nolint:nilerr // a violation has ended the run, and is recorded
	}
	return c.step(RestartStep, func() ([]*member, error) { return nil, c.restartAll(ctx, keys, data) })
}

func (c *cluster) newWorkload(without feature.Set) *workload.Workload {
	cfg := workload.Config{Seed: c.setup.Seed, Slots: plan.HotSlots(&c.setup), Lacks: without | c.Lacks(), Now: c.now}
	if !cfg.Lacks.Has(feature.Replication) {
		cfg.Replicas = plan.Replicas(&c.setup)
	}
	for _, m := range c.members {
		cfg.Nodes = append(cfg.Nodes, workload.Node{Addr: m.addr, Announced: m.announced})
	}
	return workload.New(cfg)
}

// runEvents applies the events, heals the cluster and stops the clients.
func (c *cluster) runEvents(ctx context.Context, events []sim.Event, load *workload.Workload) error {
	for _, ev := range events {
		if !c.sleep(ctx, time.Duration(ev.After)*time.Millisecond) {
			return ctx.Err()
		}
		if err := c.apply(ctx, ev.Op); err != nil {
			return err
		}
	}
	return c.step("heal and check", func() ([]*member, error) {
		c.locked(func() { c.beheaded = nil })
		if err := c.converge(ctx, defaultPatience); err != nil {
			return nil, err
		}
		load.Stop()
		var stalled time.Duration
		var calm bool
		limit := hangLimit // an abandoned handoff pauses writes for ten seconds
		if c.locked(func() { calm = !c.disturbed && c.timeout >= calmTimeout }); calm {
			limit = stallLimit
		}
		return nil, c.await(ctx, defaultPatience, func() *record.Violation {
			if op := load.TryWrites(ctx); op != nil {
				v := record.Violated(record.Serves, "a slot takes no writes after the cluster has converged", "%s", op)
				if stalled += (op.Return - op.Call).Truncate(time.Second); stalled > limit { // only timeouts count
					c.fail(ctx, v)
				}
				return v
			}
			if node := load.TryPublish(ctx); node >= 0 {
				return record.Violated(record.Serves, "published messages do not reach every node", "none arrives at n%d", node)
			}
			return nil
		})
	})
}

// history puts the operations on the record, and returns them with what is promised for each key.
func (c *cluster) history(ops []history.Op, keys writeledger.Ledger, data dataset) *history.History {
	c.mu.Lock()
	defer c.mu.Unlock()
	h := &history.History{Ops: ops, Isolations: c.isolations, NodeTimeout: c.timeout, Suspended: map[int]bool{}}
	for _, m := range c.members {
		h.Suspended[m.index] = slices.ContainsFunc(m.lane.Changes, func(ch record.Change) bool { return ch.State == record.Paused })
	}
	for _, name := range slices.Sorted(maps.Keys(keys)) {
		s := slot.Of([]byte(name))
		k := history.Key{Name: name, Shard: plan.ShardOf(&c.setup, s), Handoffs: c.exposure.handoffs, Final: data[name].values}
		if k.Level = c.exposure.level(s, k.Shard); k.Level != history.Linearizable && data != nil {
			c.tokens["promise:"+k.Level.String()] = true
		}
		h.Keys = append(h.Keys, k)
	}
	for i := range ops {
		if op := &ops[i]; op.Outcome != history.OK {
			c.run.Errors = append(c.run.Errors, op.Return)
		} else {
			c.run.Operations++
			c.tokens["client:"+string(op.Kind)] = true
			if op.Confirmed {
				c.tokens["client:wait"] = true
			}
		}
	}
	c.run.History = h.Text()
	return h
}

// checkStatic checks the keys that all replicas had before the first fault. c.mu is held.
func (c *cluster) checkStatic(static writeledger.Ledger, expiring map[string]bool, data dataset) *record.Violation {
	for _, key := range slices.Sorted(maps.Keys(static)) {
		s, got := slot.Of([]byte(key)), data[key]
		want := content{static[key].Values, got.expires}
		if accepted, tried := expiring[key]; accepted || !tried {
			want.expires = accepted
		}
		if mayVanish := c.exposure.level(s, plan.ShardOf(&c.setup, s)) == history.Intact; !got.equal(want) && (!mayVanish || len(got.values) > 0) {
			return record.Violated(record.Integrity, "a key that no client changed is lost or altered", "%s: %s", key, difference(got, want))
		}
	}
	return nil
}
