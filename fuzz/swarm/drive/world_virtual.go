package drive

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/slotdiff/slotdiff/fuzz/check"
	"github.com/slotdiff/slotdiff/fuzz/input/effort"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/virtual"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/peer/relay"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/internal/resources"
	"github.com/slotdiff/slotdiff/internal/slowdown"
	"github.com/slotdiff/slotdiff/oracle"
)

// virtualWorld runs a cluster in virtual time. A step takes no time there, unless it waits.
type virtualWorld struct{ *virtual.World }

func (w virtualWorld) start(n *node, spec oracle.NodeSpec) error {
	spec.Directives = slices.Concat(spec.Directives, n.server.listed([][2]string{{virtual.AllocatorThread, "no"}}))
	started, err := w.Start(n.server.Driver, spec)
	if err == nil {
		n.Node, n.control = started.Started, started
		n.cluster.bus.Skew(spec.Name) // a trace may pause any node
		if housed, ok := n.Node.(oracle.Housed); ok && !n.server.Lacks.Has(feature.NodesConf) {
			n.cluster.bus.Restarted(spec.Name, housed.Dir())
		}
	}
	return err
}

func (w virtualWorld) open(c *conn) (socket, error) { return w.Dial(c.node.Addr(), c.receive) }

func (w virtualWorld) await(c *conn, limit time.Duration) bool { return w.RunUntil(limit, c.isIdle) }

func (w virtualWorld) deliver(_ *run, c *conn, s *trace.Step, _ bool) {
	n := c.node.control.(*virtual.Node)
	if s.Verb == trace.Eval && s.N > 0 {
		n.LetClockRun()
	}
	w.RunUntil(deliveryWait, func() bool { return !n.Busy() })
}

// A run in virtual time never waits, so more concurrent runs than processors would only slow down the runs in real time. A reduction is a long chain
// of short reruns, which must not wait for episodes.
var (
	rerunSlots   = semaphore.NewWeighted(int64(resources.CPUs()))
	episodeSlots = semaphore.NewWeighted(int64(resources.CPUs()))
)

func (s *Server) virtualConfig(ctx context.Context, seed uint64, patience time.Duration) virtual.Config {
	limit := slowdown.Limit(slowdown.With(ctx, s.Slowdown), patience)
	return virtual.Config{Library: s.library, Seed: seed, TurnLimit: limit, ReadTimeout: Patience}
}

// halted returns the violation of a server that has stopped in virtual time. err is the cause with which the world has ended, or a timeout in it.
func (c *cluster) halted(err error, o Options) *record.Violation {
	var sought failure.Signature
	if o.Patience == 0 { // a reduction must not slip from one to the other
		sought = (&record.Violation{Check: o.Only}).Signature()
	}
	v := virtual.Halted(err, sought)
	if stall, ok := errors.AsType[*virtual.StallError](err); ok && v.Check == record.Hang {
		v.OfReference = slices.ContainsFunc(c.nodes, func(n *node) bool { return n.control == stall.Node && n.server != c.server })
	}
	return v
}

// checksBus reports whether the votes and epochs of a trace are checked. An operator who reshapes the cluster may reset them.
func (s *Server) checksBus(t *trace.Trace) bool {
	return !s.Lacks.Has(feature.Bus) && !promisesOf(t, s.Catalog).reshaped
}

// checkPacket returns the rule of votes or epochs that a packet breaks, or nil.
func (c *cluster) checkPacket(p virtual.Packet) *record.Violation {
	from := slices.IndexFunc(c.nodes, func(n *node) bool { return n.control == p.From })
	to := slices.IndexFunc(c.nodes, func(n *node) bool { return n.control == p.To })
	if from < 0 || to < 0 { // it is still starting
		return nil
	}
	sender := c.nodes[from]
	ev := relay.TraceEvent{At: c.now(), From: string(sender.role), To: string(c.nodes[to].role), Bytes: p.Bytes}
	v := c.bus.Tapped(ev, len(c.setup.Shards())/2+1)
	if v == nil || !c.server.Can(ToCheck(v.Check)) {
		return nil
	}
	if v.Resembles != "" { // Redis breaks that rule itself, for example during a busy script
		return nil
	}
	v.OfReference = sender.server != c.server
	return v
}

func runInWorld(ctx context.Context, s, reference *Server, t *trace.Trace, o Options) (_ *Result, failed error) {
	res := &Result{Trace: t.With(nil), Spent: true}
	slots := rerunSlots
	if o.Queued {
		slots = episodeSlots
	}
	if err := slots.Acquire(ctx, 1); err != nil {
		return res, err
	}
	defer slots.Release(1)
	_, end := effort.Begin(ctx)
	defer end()
	c := &cluster{setup: t.Setup, server: s, patience: Patience, spent: true}
	config := s.virtualConfig(ctx, t.Seed, cmp.Or(o.Patience, Patience))
	config.ShortIO = t.ShortIO
	if s.checksBus(t) {
		config.Tap = func(p virtual.Packet) { res.add(c.checkPacket(p)) }
	}
	w, err := virtual.New(ctx, config)
	if err != nil {
		return res, err
	}
	defer w.Close()
	c.world, c.bus = virtualWorld{w}, check.NewBus(clock.Of(w.Context()))
	c.ctx, c.cancel = context.WithCancel(w.Context())
	if err = c.form(reference); err == nil {
		began := c.now()
		err = c.serve(ctx, t, o, res)
		res.Took = c.now().Sub(began)
	}
	if cause := context.Cause(w.Context()); cause != nil {
		err, res.Stepped, res.Complete = cause, false, false
	}
	for i, v := range res.Violations {
		if v.Check == record.Hang {
			res.Violations[i] = c.halted(v, o)
		}
	}
	if v, ok := errors.AsType[*record.Violation](err); ok && v.Check == record.Hang || errors.Is(err, virtual.ErrStalled) {
		err = c.halted(err, o)
	}
	err = c.conclude(res, err)
	return res, errors.Join(err, c.stop())
}
