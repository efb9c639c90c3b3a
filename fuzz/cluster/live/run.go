package live

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/check"
	"github.com/slotdiff/slotdiff/fuzz/cluster/history"
	"github.com/slotdiff/slotdiff/fuzz/cluster/plan"
	"github.com/slotdiff/slotdiff/fuzz/cluster/workload"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/sim"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/internal/clock"
)

// RestartStep is the text of the last event of a run.
const RestartStep = "restart all nodes"

// Options say what a run leaves out.
type Options struct {
	// Without are features whose commands the clients do not send, although this side has them.
	Without feature.Set
	// NoRestart skips the last check, which restarts all nodes.
	NoRestart bool
	// GoesOn lets a run go on after a broken rule of the protocol, unless that is the Sought failure.
	GoesOn bool
	Sought failure.Signature
	// Waivers are shared by the runs of a campaign. They may be nil.
	Waivers *Waivers
}

// Run runs a schedule that [plan.Validate] accepts, once. If it is for virtual time, the side's servers must have had [Server.TakeTurns].
// The error is ctx's or the harness's own; what the servers do wrong is in the record, which is never nil.
func Run(ctx context.Context, s *sim.Schedule, side Side, opts Options) (*record.Run, error) {
	if s.Engine == plan.Virtual {
		return runVirtual(ctx, s, side, opts)
	}
	return runOnce(ctx, s, side, opts, nil)
}

// runOnce runs in real time if w is nil. Otherwise the context must be that of w.
func runOnce(outer context.Context, s *sim.Schedule, side Side, opts Options, w *virtualWorld) (*record.Run, error) {
	ctx, abort := context.WithCancel(outer)
	defer abort()
	o := newOperator(&cluster{
		Side: side, setup: s.Setup, clock: clock.Of(ctx), began: clock.Now(ctx), bus: check.NewBus(clock.Of(ctx)), abort: abort, sleep: clock.Sleep,
		waivers: opts.Waivers, everMasters: map[*member]bool{}, contested: map[int]time.Time{}, tokens: map[string]bool{},
		exposure: newExposure(s.Masters), options: opts,
	})
	if w == nil {
		o.machine = new(holdUps)
		o.net = newNetwork(newRealWorld(o.cluster), o.clock, s.Nodes)
	} else {
		o.net, o.virtual, w.cluster = newNetwork(w, o.clock, s.Nodes), w, o.cluster
		w.reached = func(m *member, point sim.CrashPoint) { o.spring(ctx, m, point) }
	}
	if o.run.Server = side.New.Driver.Identity().Short(); side.Old != side.New {
		o.run.Server = side.Old.Driver.Identity().Short() + " to " + o.run.Server
	}
	err := o.open()
	if err == nil && w == nil {
		o.background.Go(ctx, func() { o.watchMachine(ctx) })
	}
	if err == nil {
		o.masters = slices.Clone(o.members[:s.Masters])
		for _, m := range o.masters {
			o.everMasters[m] = true
		}
		err = o.step("form the cluster", func() ([]*member, error) { return nil, o.form(ctx) })
	}
	if err == nil {
		err = o.exercise(ctx, s.Events, opts)
	}
	o.fail(ctx, err)
	o.run.Took = o.now()
	o.heal()
	err = o.close(ctx)
	o.machine.discount(&o.run, o.timeout)
	o.run.Packets, o.run.Tokens = o.bus.Inspected(), slices.Sorted(maps.Keys(o.tokens))
	return &o.run, errors.Join(outer.Err(), o.err, err)
}

// exercise runs the events under the workload, then the final checks.
func (o *operator) exercise(ctx context.Context, events []sim.Event, opts Options) error {
	for _, m := range o.members {
		o.background.Go(ctx, func() { o.observer.monitor(ctx, m) })
	}
	o.load = o.newWorkload(opts.Without)
	if err := o.converge(ctx, defaultPatience); err != nil {
		return err
	}
	if err := o.observer.preload(ctx); err != nil {
		return err
	}
	o.fail(ctx, o.runEvents(ctx, events)) // which also ends the operations in flight
	o.load.Close()
	o.recordOps()
	if ctx.Err() == nil {
		o.locked(func() { o.violate(o.bus.Grounds()) })
	}
	if ctx.Err() != nil || opts.NoRestart {
		return nil //nolint:nilerr // a violation has ended the run, and is recorded
	}
	return o.step(RestartStep, func() ([]*member, error) { return nil, o.restartAll(ctx) })
}

func (o *operator) newWorkload(without feature.Set) *workload.Workload {
	cfg := workload.Config{Seed: o.setup.Seed, Slots: plan.HotSlots(&o.setup), Lacks: without | o.Lacks(), Now: o.now, TLS: o.New.tls}
	if !cfg.Lacks.Has(feature.Replication) {
		cfg.Replicas = plan.Replicas(&o.setup)
	}
	if plan.Light(&o.setup) {
		cfg.Pause = 120 * time.Millisecond
	}
	for _, m := range o.members {
		cfg.Nodes = append(cfg.Nodes, m.endpoint())
	}
	return workload.New(cfg)
}

// runEvents applies the events, and ends the last round.
func (o *operator) runEvents(ctx context.Context, events []sim.Event) error {
	o.observer.beginRound(ctx)
	for _, ev := range events {
		if !o.sleep(ctx, time.Duration(ev.After)*time.Millisecond) {
			return ctx.Err()
		}
		if err := o.apply(ctx, ev.Op); err != nil {
			return err
		}
	}
	return o.step("heal and check", func() ([]*member, error) { return nil, o.endRound(ctx, defaultPatience, true) })
}

// recordOps puts the clients' operations on the record.
func (o *operator) recordOps() {
	h := history.History{Ops: o.load.Ops()}
	o.mu.Lock()
	defer o.mu.Unlock()
	for i := range h.Ops {
		op := &h.Ops[i]
		if op.Outcome != history.OK {
			o.run.Errors = append(o.run.Errors, op.Return)
			continue
		}
		o.run.Operations++
		o.tokens["client:"+string(op.Kind)] = true
		if op.Confirmed {
			o.tokens["client:wait"] = true
		}
	}
	o.run.History = h.Text()
}
