package drive

import (
	"errors"
	"slices"

	"github.com/slotdiff/slotdiff/fuzz/internal/trace"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
	"github.com/slotdiff/slotdiff/internal/harness/topology"
)

// This file is the operator of a server that is [Server.Managed]. Whatever changes its topology goes through the user's hook.

// manager is what the hook of a cluster has been asked for.
type manager struct {
	hook topology.Hook
	// wanted has a member for each node, in their order. stale is set until the hook has applied it.
	wanted topology.Topology
	stale  bool
	// failed is why it could not. While stepping is set it is not asked again, because each failure may take all of its time limit.
	failed   *Violation
	stepping bool
	// moving receives the end of the migration that is under way, to the member movingTo. It is nil without one.
	moving   chan error
	movingTo *topology.Node
	// moveFailed is why a migration has ended early. Its keys may then be in both shards.
	moveFailed error
}

// declinedError says why the hook will not give a cluster its topology. The cluster is of no further use.
type declinedError struct{ error }

func isDeclined(err error) bool {
	failed, ok := errors.AsType[*topology.Error](err)
	return ok && failed.Declined
}

// noteRestart makes the hook run again, because a node may have forgotten its topology, and even its id.
func (n *node) noteRestart() {
	if c := n.cluster; c.server.Managed() && c.wanted != nil {
		c.wanted.Node(string(n.role)).Restarted, c.stale = true, true
	}
}

// manage waits for a migration, and has the hook apply what has changed. pending is its failure, which the trace may have caused for a while.
func (c *cluster) manage() (pending *Violation, err error) {
	if c.moving == nil && !c.stale {
		return nil, nil
	} else if c.failed != nil && c.stepping {
		return c.failed, nil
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
		c.failed = violated(Converges, "the topology hook fails", "%v", err)
		return c.failed, c.ctx.Err()
	}
	for i := range c.wanted {
		c.wanted[i].Restarted = false
	}
	c.stale, c.failed = false, nil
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
	r.outbid(next)
	_, err = r.manage() // the checks try again after a failure
	return err
}

// outbid gives a member that has gained slots the highest epoch.
func (c *cluster) outbid(m *topology.Node) {
	for i := range c.wanted {
		m.Epoch = max(m.Epoch, c.wanted[i].Epoch+1)
	}
	c.stale = true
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
	c.moving, c.movingTo = done, c.wanted.Node(string(to.role))
	go func() { done <- c.hook.Migrate(c.ctx, before, string(to.role), trace.HotSlot) }()
}

// awaitMove returns once no migration is under way. One that has succeeded changes the wanted topology.
func (c *cluster) awaitMove() {
	if c.moving == nil {
		return
	}
	c.moveFailed, c.moving = <-c.moving, nil
	if c.moveFailed == nil {
		c.wanted.Owner(trace.HotSlot).Slots.Remove(trace.HotSlot)
		c.movingTo.Slots.Add(trace.HotSlot)
		c.outbid(c.movingTo)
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
		return "", violated(Migrates, what+" fails", "%v", r.moveFailed)
	}
	return what, nil
}
