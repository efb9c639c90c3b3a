// Package live runs a fault schedule on a cluster of real servers under a workload, and checks the cluster while and after it runs.
//
// The files fault_*.go change the cluster, and the files verify_*.go observe it and apply the rules of packages check and history. They
// meet in the cluster's exposure, which says what is promised after the faults so far.
//
// No check may fail because the machine is busy. Time limits therefore stretch while the reference is slow too, and what is promised to
// clients follows from the failovers that were observed. Comparing two products is left to package clusterfuzz.
package live

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/harness/relay"
	"github.com/slotdiff/slotdiff/harness/sim"
	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/check"
	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/history"
	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/plan"
	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/record"
	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/workload"
	"github.com/slotdiff/slotdiff/internal/fuzz/writeledger"
	"github.com/slotdiff/slotdiff/internal/harness/feature"
	"github.com/slotdiff/slotdiff/internal/harness/topology"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// Side is the servers of one cluster.
type Side struct {
	// New is the server under test. Old is the one that an upgrade starts from; it is New if there is none.
	Old, New *Server
	// Reference is set for the oracle's side, whose delays show the load of the machine.
	Reference bool
}

// Lacks returns the features that either version lacks.
func (s Side) Lacks() feature.Set { return s.Old.Lacks | s.New.Lacks }

type cluster struct {
	Side
	setup   sim.Setup
	began   time.Time
	members []*member
	net     *network
	bus     *check.Bus
	builder topology.Builder
	load    *workload.Workload // nil until the cluster is formed
	// timeout is the servers' node timeout, and durable says whether they have an append-only file.
	timeout time.Duration
	durable bool
	// settings are the schedule's directives that both versions accept.
	settings map[string]string

	machine *Load
	waivers *Waivers
	// keys are all that clients have written, and kept their contents at the end of the last round. waiters were parked then.
	keys    writeledger.Ledger
	kept    check.Dataset
	waiters []*waiter
	// sleep is workload.Sleep, except in tests.
	sleep func(context.Context, time.Duration) bool
	// abort ends the run. background waits for monitors and timers, and migration for the migration in progress.
	abort                 context.CancelFunc
	background, migration sync.WaitGroup

	mu  sync.Mutex
	run record.Run
	// err is a failure of the harness or the machine.
	err      error
	exposure exposure
	// round is the one in progress. It began at roundBegan, with the current epoch at epoch.
	round      record.Round
	roundBegan time.Time
	epoch      uint64
	// steps counts the events of the schedule that have begun.
	steps int
	// masters has the last node that was seen to become the master of each shard, and everMasters all of them.
	masters     []*member
	everMasters map[*member]bool
	// faults counts kills, pauses and cuts since the cluster last converged, and beheaded is the shard's master if killing it was the first.
	faults   int
	beheaded *member
	// fairSince is when that master was killed, if no earlier election of its shard can still affect the next one.
	fairSince time.Time
	// contested has the last time at which each shard had a failed node or a manual failover.
	contested map[int]time.Time
	// slowed is set if links were delayed since then, changed if the operator has changed the topology, and stopped if a node was ended.
	slowed, changed, stopped bool
	// ending is set once the schedule has ended, and all nodes are to run.
	ending bool
	// disturbed is set by the first fault of the run.
	disturbed bool
	// forced is set once a failover has been asked for that skips the checks of a replica's data.
	forced bool
	// unelected is set once a node may have become a master without votes.
	unelected bool
	retired   []string // ids that all nodes are to forget
	// isolations and lags are those of [history.History].
	isolations, lags []history.Isolation
	tokens           map[string]bool
}

func (c *cluster) now() time.Duration { return time.Since(c.began) }

// locked runs f with c.mu held.
func (c *cluster) locked(f func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	f()
}

// violate records a violation, if v is one, and ends the run. A policy that the reference breaks is waived instead. c.mu is held.
func (c *cluster) violate(v *record.Violation) {
	if v != nil && v.Policy && c.Reference {
		c.waivers.add(v)
	} else if v != nil && !c.waivers.Has(v) && c.run.Find(v.Key()) == nil {
		v.At, v.Steps = cmp.Or(v.At, c.now()), c.steps
		c.run.Violations = append(c.run.Violations, v)
		c.abort()
	}
}

// fail ends the run because of a violation or of another error.
func (c *cluster) fail(ctx context.Context, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch v, ok := errors.AsType[*record.Violation](err); {
	case err == nil || ctx.Err() != nil:
	case ok:
		c.violate(v)
	default:
		c.err = err
		c.abort()
	}
}

// open reserves the ports and starts the relays.
func (c *cluster) open() (err error) {
	var names []string
	for i := range c.setup.Nodes {
		names = append(names, "n"+strconv.Itoa(i))
	}
	c.net = newNetwork(names)
	if c.Old.busRelay && c.New.busRelay {
		cfg := relay.Config{Stream: c.Lacks().Has(feature.Bus), DropUnopened: true, TLS: c.New.tls}
		if !cfg.Stream {
			cfg.Trace = func(ev relay.TraceEvent) {
				if v := c.bus.Observe(ev, c.net.punctual(ev.From, ev.To) && !c.machine.busySince(ev.At)); v != nil {
					c.locked(func() { c.violate(v) })
				}
			}
		}
		c.net.bus = relay.New(cfg)
	}
	if c.Old.dataRelay && c.New.dataRelay {
		c.net.data = relay.New(relay.Config{Stream: true, DropUnopened: true, TLS: c.New.tls})
	}
	for i, name := range names {
		m := &member{index: i, name: name, server: c.Old, shard: i % c.setup.Masters, down: true, lane: record.Lane{Name: name}}
		m.idle = make(chan connection, 3)
		c.members = append(c.members, m)
		if m.port, err = oracle.AcquirePort(); err != nil {
			return err
		}
		if m.front, err = oracle.AcquirePort(); err != nil {
			return err
		}
		m.addr = loopback(m.port.Client())
		if m.announced, err = listen(c.net.data, m, m.front.Client(), m.addr); err != nil {
			return err
		}
		if m.bus, err = listen(c.net.bus, m, m.front.Bus(), loopback(m.port.Bus())); err != nil {
			return err
		}
	}
	return nil
}

func loopback(port uint16) netip.AddrPort {
	return netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 0, 0, 1}), port)
}

// listen returns the address by which peers reach a port of a node: its relay's, if there is one.
func listen(net *relay.Net, m *member, port uint16, target netip.AddrPort) (netip.AddrPort, error) {
	if net == nil {
		return target, nil
	}
	front, err := net.Listen(m.name, port)
	if err != nil {
		return front, err
	}
	net.KnowSource(m.name, sourceOf(m.index))
	return front, net.Serve(m.name, target)
}

// spec returns how a server is started as a member.
func (c *cluster) spec(m *member, s *Server) oracle.NodeSpec {
	settings, err := plan.Directives(&c.setup)
	must(err) // the schedule was validated
	relays := slices.DeleteFunc(s.relayDirectives(m.index, m.front), func(d [2]string) bool {
		return c.net.bus == nil || d[0] == s.announcePort() && c.net.data == nil
	})
	all := slices.Concat(tuning, relays, timingDirectives(c.setup.Timeout, c.setup.Validity, c.setup.Barrier), settings)
	return oracle.NodeSpec{Name: m.name, Port: m.port, Directives: s.accepted(all)}
}

// form starts the nodes and makes a cluster of them.
func (c *cluster) form(ctx context.Context) error {
	if err := each(c.members, func(m *member) error { return c.launch(ctx, m, c.Old, "") }); err != nil {
		return err
	}
	c.timeout = 15 * time.Second // Redis's default, for a server that does not say
	if !c.Old.refused["cluster-node-timeout"] && !c.New.refused["cluster-node-timeout"] {
		c.timeout = time.Duration(c.setup.Timeout) * time.Millisecond
	}
	if reply, err := c.members[0].do(ctx, "CONFIG", "GET", "cluster-node-timeout"); err == nil && len(reply.Elems) == 2 {
		if ms, err := strconv.Atoi(string(reply.Elems[1].Str)); err == nil {
			c.timeout = time.Duration(ms) * time.Millisecond
		}
	}
	c.bus.Configure(c.timeout, c.setup.Masters)
	settings, err := plan.Directives(&c.setup)
	must(err) // the schedule was validated
	c.settings = map[string]string{}
	for _, d := range c.Old.accepted(c.New.accepted(settings)) {
		c.settings[d[0]] = d[1]
	}
	reply, _ := c.members[0].do(ctx, "INFO", "persistence") // a server without it is not taken to be durable
	c.durable = check.Field(string(reply.Str), "aof_enabled") == "1" && !c.New.refused["appendonly"]
	c.builder = topology.Commands{}
	if c.Old.Hook != "" {
		c.builder = &topology.Hook{Command: c.Old.Hook}
	}
	return c.build(ctx)
}

// build gives the nodes the topology that the schedule starts with.
func (c *cluster) build(ctx context.Context) error {
	var t topology.Topology
	c.mu.Lock()
	for i, m := range c.members {
		n := topology.Node{Name: m.name, ID: m.id, Addr: m.announced, Bus: m.bus}
		if i < c.setup.Masters {
			n.Slots.AddRange(plan.Share(&c.setup, i))
			if c.setup.Seed%4 != 0 { // otherwise all start at zero, and must resolve the collisions
				n.Epoch = uint64(i + 1)
			}
		} else {
			n.Master = c.members[i%c.setup.Masters].name
		}
		t = append(t, n)
	}
	c.mu.Unlock()
	err := c.builder.Build(ctx, t)
	if failed, ok := errors.AsType[*topology.Error](err); ok {
		return record.Violated(record.Forms, failed.Cause, "%s", failed.Detail)
	} else if err != nil {
		return record.Violated(record.Forms, "a node stops answering while the cluster is formed", "%v", err)
	}
	return nil
}

// identify records the id of a node. c.mu is held.
func (c *cluster) identify(m *member, id string) {
	m.id, m.seen = id, nil
	if c.net.bus != nil && len(id) == len(bus.ID{}) {
		c.net.bus.Know(m.name, bus.IDFrom(id))
	}
}

// byID returns the member that has an id now, or nil. c.mu is held.
func (c *cluster) byID(id string) *member {
	if i := slices.IndexFunc(c.members, func(m *member) bool { return m.id == id }); i >= 0 {
		return c.members[i]
	}
	return nil
}

// running returns the members that are neither down nor paused.
func (c *cluster) running() (list []*member) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, m := range c.members {
		if !m.down && !m.paused {
			list = append(list, m)
		}
	}
	return list
}

// close ends all that the run has started, and completes the lanes with the nodes' logs.
func (c *cluster) close() error {
	c.abort()
	c.migration.Wait()
	c.dismissWaiters()
	c.background.Wait()
	err := each(c.members, func(m *member) error {
		if m.hangUp(); m.node == nil {
			return nil
		}
		c.checkLog(m, m.node)
		m.lane.Log += m.node.Log()
		return m.node.Stop()
	})
	c.net.close()
	for _, m := range c.members {
		for _, p := range []*oracle.Port{m.port, m.front} {
			if p != nil {
				p.Release()
			}
		}
		c.run.Lanes = append(c.run.Lanes, m.lane)
	}
	if err != nil {
		return fmt.Errorf("stop the nodes: %w", err)
	}
	return nil
}
