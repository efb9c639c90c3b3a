package live

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/harness/sim"
	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/check"
	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/history"
	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/plan"
	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/record"
	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/workload"
	"github.com/slotdiff/slotdiff/internal/harness/feature"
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
	// Load and Waivers are shared by the runs of a campaign. They may be nil.
	Load    *Load
	Waivers *Waivers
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
		Side: side, setup: s.Setup, began: time.Now(), bus: check.NewBus(), abort: abort, sleep: workload.Sleep, machine: opts.Load,
		waivers: opts.Waivers, everMasters: map[*member]bool{}, contested: map[int]time.Time{}, tokens: map[string]bool{},
		exposure: newExposure(s.Masters),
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
	c.run.Packets, c.run.Tokens = c.bus.Inspected(), slices.Sorted(maps.Keys(c.tokens))
	return &c.run, errors.Join(outer.Err(), c.err, err)
}

// exercise runs the events under the workload, then the final checks.
func (c *cluster) exercise(ctx context.Context, events []sim.Event, opts Options) error {
	for _, m := range c.members {
		c.background.Go(func() { c.monitor(ctx, m) })
	}
	c.load = c.newWorkload(opts.Without)
	if err := c.converge(ctx, defaultPatience); err != nil {
		return err
	}
	if err := c.preload(ctx); err != nil {
		return err
	}
	c.fail(ctx, c.runEvents(ctx, events)) // which also ends the operations in flight
	c.load.Close()
	c.recordOps()
	if ctx.Err() == nil {
		c.locked(func() { c.violate(c.bus.Grounds()) })
	}
	if ctx.Err() != nil || opts.NoRestart {
		return nil //nolint:nilerr // a violation has ended the run, and is recorded
	}
	return c.step(RestartStep, func() ([]*member, error) { return nil, c.restartAll(ctx) })
}

func (c *cluster) newWorkload(without feature.Set) *workload.Workload {
	cfg := workload.Config{Seed: c.setup.Seed, Slots: plan.HotSlots(&c.setup), Lacks: without | c.Lacks(), Now: c.now, TLS: c.New.tls}
	if !cfg.Lacks.Has(feature.Replication) {
		cfg.Replicas = plan.Replicas(&c.setup)
	}
	for _, m := range c.members {
		cfg.Nodes = append(cfg.Nodes, workload.Node{Addr: m.addr, Announced: m.announced})
	}
	return workload.New(cfg)
}

// runEvents applies the events, and ends the last round.
func (c *cluster) runEvents(ctx context.Context, events []sim.Event) error {
	c.beginRound(ctx)
	for _, ev := range events {
		if !c.sleep(ctx, time.Duration(ev.After)*time.Millisecond) {
			return ctx.Err()
		}
		if err := c.apply(ctx, ev.Op); err != nil {
			return err
		}
	}
	return c.step("heal and check", func() ([]*member, error) { return nil, c.endRound(ctx, defaultPatience, true) })
}

// recordOps puts the clients' operations on the record.
func (c *cluster) recordOps() {
	h := history.History{Ops: c.load.Ops()}
	c.mu.Lock()
	defer c.mu.Unlock()
	for i := range h.Ops {
		op := &h.Ops[i]
		if op.Outcome != history.OK {
			c.run.Errors = append(c.run.Errors, op.Return)
			continue
		}
		c.run.Operations++
		c.tokens["client:"+string(op.Kind)] = true
		if op.Confirmed {
			c.tokens["client:wait"] = true
		}
	}
	c.run.History = h.Text()
}
