// Package live runs a fault schedule on a cluster of real servers under a workload, and checks the cluster while and after it runs.
//
// The operator, in the files fault_*.go, changes the cluster. The observer, in verify_*.go, watches it and applies the rules of packages check and
// history; it cannot call the operator. They share the cluster's exposure, which says what is promised after the faults so far.
//
// The same code runs in real and in virtual time. It waits only through package clock, and the rest is behind the interface world.
//
// Invariant: no check may fail because the machine is busy. Limits therefore count the nodes' own time, a run in which a node was held up for
// too long proves nothing (holdups.go), and what is promised to clients follows from the failovers that were observed.
//
// Comparing two products is left to package cluster.
package live

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/check"
	"github.com/slotdiff/slotdiff/fuzz/cluster/history"
	"github.com/slotdiff/slotdiff/fuzz/cluster/plan"
	"github.com/slotdiff/slotdiff/fuzz/cluster/workload"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/sim"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/observe/topology"
	"github.com/slotdiff/slotdiff/harness/peer/relay"
	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/oracle"
)

// Side is the servers of one cluster.
type Side struct {
	// New is the server under test. Old is the one that an upgrade starts from; it is New if there is none.
	Old, New *Server
	// Reference is set for the oracle's side.
	Reference bool
	// Virtual is set if both versions can run in virtual time.
	Virtual bool
}

// Lacks returns the features that either version lacks.
func (s Side) Lacks() feature.Set { return s.Old.Lacks | s.New.Lacks }

// cluster is what the [operator] and the [observer] share: the nodes, the record, and what has happened to them so far.
type cluster struct {
	Side
	setup   sim.Setup
	clock   clock.Time
	began   time.Time
	members []*member
	net     *network
	bus     *check.Bus
	load    *workload.Workload // nil until the cluster is formed
	// timeout is the servers' node timeout, and durable says whether they have an append-only file.
	timeout time.Duration
	durable bool
	// settings are the schedule's directives that both versions accept.
	settings map[string]string

	machine *holdUps
	waivers *Waivers
	options Options
	// sleep is clock.Sleep, except in tests.
	sleep func(context.Context, time.Duration) bool
	// abort ends the run. background waits for monitors and timers.
	abort      context.CancelFunc
	background clock.Group

	mu  sync.Mutex
	run record.Run
	// err is a failure of the harness or the machine.
	err      error
	exposure exposure
	// round is the one in progress.
	round record.Round
	// steps counts the events of the schedule that have begun.
	steps int
	// masters has the last node that was seen to become the master of each shard, and everMasters all of them.
	masters     []*member
	everMasters map[*member]bool
	// faults counts kills, pauses and cuts since the cluster last converged, and beheaded is the killed master if that kill was the first fault.
	faults   int
	beheaded *member
	// fairSince is when that master was killed, if no earlier election of its shard can still affect the next one.
	fairSince time.Time
	// contested has the last time at which each shard had a failed node or a manual failover.
	contested map[int]time.Time
	// slowed is set if links were delayed since the cluster last converged, changed if the operator has changed the topology, and stopped if a node
	// was stopped.
	slowed, changed, stopped bool
	// disturbed is set by the first fault of the run.
	disturbed bool
	// forced is set once a failover has been asked for that skips the checks of a replica's data.
	forced bool
	// unelected is set once a node may have become a master without votes.
	unelected bool
	// isolations and lags are those of [history.History].
	isolations, lags []history.Isolation
	tokens           map[string]bool
}

// observer polls the nodes and applies the checks. It starts and stops the clients, but never changes a node's role or network.
type observer struct {
	*cluster
	// keys are the keys that clients have written, and kept their contents at the end of the last round. waiters are the blocked and subscribed
	// clients of the current round.
	keys    workload.Ledger
	kept    check.Dataset
	waiters []*waiter
	// The round in progress began at roundBegan, with the current epoch at epoch. cluster.mu guards both.
	roundBegan time.Time
	epoch      uint64
}

// operator forms the cluster, injects the faults and repairs them. It asks its observer for the nodes' views and for the checks.
type operator struct {
	*cluster
	observer *observer
	builder  topology.Builder
	// virtual is nil in real time.
	virtual *virtualWorld
	// migration waits for the migration in progress.
	migration clock.Group

	// cluster.mu guards the rest. ending is set once the schedule has ended, and all nodes are to run.
	ending  bool
	retired []string // ids that all nodes are to forget
	// vacated has the addresses that nodes have left, oldest first. moves counts such changes since the cluster last converged.
	vacated []*place
	moves   int
}

func newOperator(c *cluster) *operator {
	return &operator{cluster: c, observer: &observer{cluster: c}}
}

func (c *cluster) now() time.Duration { return c.clock.Since(c.began) }

// locked runs f with c.mu held.
func (c *cluster) locked(f func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	f()
}

// violate records a violation, unless v is nil, and mostly ends the run. A policy that the reference breaks is waived instead. c.mu is held.
func (c *cluster) violate(v *record.Violation) {
	if v != nil && v.Policy && c.Reference {
		c.waivers.Add(v)
	} else if v != nil && !c.waivers.Has(v) && c.run.Find(v.Signature()) == nil {
		v.At, v.Step = cmp.Or(v.At, c.now()), c.steps
		c.run.Violations = append(c.run.Violations, v)
		if !c.outlasts(v) {
			c.abort()
		}
	}
}

// outlasts reports whether the run goes on after a violation. It may after a broken rule of the protocol, which the cluster mostly
// survives, so that a frequent bug hides no other.
func (c *cluster) outlasts(v *record.Violation) bool {
	return c.options.GoesOn && v.Check.IsRule() && v.Signature() != c.options.Sought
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

// open gives the nodes their first addresses.
func (c *cluster) open() error {
	for i := range c.setup.Nodes {
		m := &member{index: i, name: nameOf(i), server: c.Old, shard: i % c.setup.Masters, down: true, lane: record.Lane{Name: nameOf(i)}}
		m.idle = make(chan connection, 3)
		c.members = append(c.members, m)
		at, err := c.net.world.place()
		if err != nil {
			return err
		}
		m.place.Store(at)
		c.net.world.occupy(i, at)
	}
	return nil
}

func nameOf(node int) string { return sim.Host(node).String() }

// inspect checks a packet of the bus that is being delivered.
func (c *cluster) inspect(ev relay.TraceEvent) {
	if v := c.bus.Observe(ev, c.net.punctual(ev.From, ev.To) && !c.machine.busySince(ev.At)); v != nil {
		c.locked(func() { c.violate(v) })
	}
}

// spec returns how a server is started as a member.
func (c *cluster) spec(m *member, s *Server) oracle.NodeSpec {
	settings, err := plan.Directives(&c.setup)
	must(err) // the schedule was validated
	all := slices.Concat(tuning, c.net.world.directives(m.index, s, m.at()), timingDirectives(c.setup.Timeout, c.setup.Validity, c.setup.Barrier), settings)
	return oracle.NodeSpec{Name: m.name, Port: m.at().port, Directives: s.accepted(all)}
}

// identify records the id of a node. c.mu is held.
func (c *cluster) identify(m *member, id string) {
	m.id, m.seen = id, nil
	c.net.world.identify(m.index, id)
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

// fault records a kill, a pause or a cut. c.mu is held.
func (c *cluster) fault() {
	c.faults++
	c.disturbed = true
	c.exposure.fault()
}

// show adds a change to a node's lane, unless it repeats the previous entry. c.mu is held.
func (c *cluster) show(m *member, change record.Change) {
	if n := len(m.lane.Changes); n > 0 {
		if change.At = m.lane.Changes[n-1].At; change == m.lane.Changes[n-1] {
			return
		}
	}
	change.At, m.changed = c.now(), c.clock.Now()
	m.lane.Changes = append(m.lane.Changes, change)
}

// movesReplicas reports whether the rules of replica migration apply, and every shard still has its own nodes. c.mu is held.
func (c *cluster) movesReplicas() bool {
	return !c.exposure.reshuffled && !c.Lacks().Has(feature.Bus) && !c.Old.refused[migrationBarrier] && !c.New.refused[migrationBarrier]
}
