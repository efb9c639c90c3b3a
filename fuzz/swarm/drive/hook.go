package drive

import (
	"cmp"
	"errors"
	"slices"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/harness/observe/topology"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// This file is the operator of a server that is [Server.Managed]. Whatever changes its topology goes through the user's hook.

// manager is what the hook of a cluster has been asked for.
type manager struct {
	hook topology.Hook
	// wanted is the desired topology, with one member per node in the order of the nodes.
	wanted topology.Topology
	// update is nil while the nodes have that topology, and migration is nil unless one is under way.
	update    *topologyUpdate
	migration *hookMigration
	// moveFailed is why a migration has ended early. Its keys may then be in both shards.
	moveFailed error
}

// topologyUpdate is a change that the hook has yet to apply.
type topologyUpdate struct {
	// failure is the failure of the last attempt, or nil.
	failure *record.Violation
}

// hookMigration is a run of the hook that moves the hot slot.
type hookMigration struct {
	to   *topology.Node
	done chan error
}

func (m *manager) requestUpdate() { m.update = cmp.Or(m.update, new(topologyUpdate)) }

// declinedError says why the hook will not give a cluster its topology. The cluster is of no further use.
type declinedError struct{ error }

func isDeclined(err error) bool {
	failed, ok := errors.AsType[*topology.Error](err)
	return ok && failed.Declined
}

// noteRestart makes the hook run again, because a node may have forgotten its topology, and even its id.
func (n *node) noteRestart() {
	if c := n.cluster; c.server.Managed() && c.wanted != nil {
		c.wanted.Node(string(n.role)).Restarted = true
		c.requestUpdate()
	}
}

// manage waits for a migration, and has the hook apply what has changed. pending is the hook's failure, which may be a temporary effect of the trace.
func (c *cluster) manage() (pending *record.Violation, err error) {
	if c.migration == nil && c.update == nil {
		return nil, nil
	}
	// A failure may take all of the hook's time limit, so only the checks try again.
	if c.stepping && c.update != nil && c.update.failure != nil {
		return c.update.failure, nil
	}
	if err := c.each((*node).wake); err != nil {
		return nil, err
	}
	c.awaitMove()
	for i, n := range c.nodes {
		if c.wanted[i].Restarted {
			if err := n.identify(); err != nil {
				return nil, err
			}
			c.wanted[i].ID = n.id
		}
	}
	if err := c.hook.Build(c.ctx, c.wanted); isDeclined(err) {
		return nil, declinedError{err}
	} else if err != nil {
		c.update = &topologyUpdate{failure: record.Violated(record.Converges, "the topology hook fails", "%v", err)}
		return c.update.failure, c.ctx.Err()
	}
	for i := range c.wanted {
		c.wanted[i].Restarted = false
	}
	c.update = nil
	return nil, nil
}

// promote is the step [trace.Promote]. Like an operator, it first lets the replica catch up.
func (r *run) promote(n *node) error {
	r.elects, r.mayLose = true, true // nothing stops the old master's writes
	l, pending, err := r.converge(syncWithin)
	if err != nil || pending != nil || l.masters[n] == nil {
		r.Facts.Add(outcome.Undecided, 1)
		return err
	}
	if !r.server.Managed() { // a reference of another kind
		_, err = n.do("CLUSTER", "FAILOVER")
		return err
	}
	next, old := r.wanted.Node(string(n.role)), r.wanted.Node(string(l.masters[n].role))
	next.Master, old.Master = "", next.Name
	next.Slots, old.Slots = old.Slots, next.Slots
	r.bumpEpoch(next)
	_, err = r.manage() // the checks try again after a failure
	return err
}

// bumpEpoch gives a member that has gained slots the highest epoch.
func (c *cluster) bumpEpoch(m *topology.Node) {
	for i := range c.wanted {
		m.Epoch = max(m.Epoch, c.wanted[i].Epoch+1)
	}
	c.requestUpdate()
}

// beginMove is the step [trace.Migrate]. The later steps go on while the hook runs.
func (r *run) beginMove() error {
	if !r.server.Managed() {
		return r.migrateByHand(true)
	}
	r.moved, r.mayLose = true, r.mayLose || slices.ContainsFunc(r.Trace.Steps, func(s trace.Step) bool { return s.Verb == trace.Kill })
	l, pending, err := r.converge(syncWithin)
	if err != nil || pending != nil || !r.canMove(l) {
		r.Facts.Add(outcome.Undecided, 1)
		return err
	}
	r.startMove(l.peer())
	return nil
}

func (c *cluster) canMove(l *layout) bool { return l.peer() != l.owner && c.moveFailed == nil }

func (c *cluster) startMove(to *node) {
	done, before := make(chan error, 1), c.wanted.Clone()
	c.migration = &hookMigration{to: c.wanted.Node(string(to.role)), done: done}
	go func() { done <- c.hook.Migrate(c.ctx, before, string(to.role), trace.HotSlot) }()
}

// awaitMove returns once no migration is under way. One that has succeeded changes the wanted topology.
func (c *cluster) awaitMove() {
	m := c.migration
	if m == nil {
		return
	}
	c.moveFailed, c.migration = <-m.done, nil
	if c.moveFailed == nil {
		c.wanted.Owner(trace.HotSlot).Slots.Remove(trace.HotSlot)
		m.to.Slots.Add(trace.HotSlot)
		c.bumpEpoch(m.to)
	}
}

// moveByHook is [run.move] for a managed server. No client is left that could make the migration fail.
func (r *run) moveByHook() (what string, err error) {
	what, r.moved = "the hook's migration", true
	r.startMove(r.layout.peer())
	switch r.awaitMove(); {
	case isDeclined(r.moveFailed):
		return "", declinedError{r.moveFailed}
	case r.moveFailed != nil:
		return "", record.Violated(record.Migrates, what+" fails", "%v", r.moveFailed)
	}
	return what, nil
}
