package drive

import (
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/harness/observe/state"
	"github.com/slotdiff/slotdiff/harness/peer/client"
)

// layout is a topology on which all nodes agree.
type layout struct {
	// owner serves the hot slot, home the first slot, and away the last. They are one node in a cluster of one shard.
	owner, home, away *node
	// shards are the set-up's shards, and tops has the master that now serves each.
	shards []trace.Shard
	tops   []*node
	// masters has the master of each replica.
	masters map[*node]*node
}

// top returns the master of a node's shard.
func (l *layout) top(n *node) *node {
	for range len(l.masters) {
		if m := l.masters[n]; m != nil {
			n = m
		}
	}
	return n
}

// ownerOf returns the master of a slot. Only the hot slot ever moves.
func (l *layout) ownerOf(s uint16) *node {
	if s == trace.HotSlot {
		return l.owner
	}
	return l.tops[slices.IndexFunc(l.shards, func(shard trace.Shard) bool { return s <= shard.Last })]
}

// peer returns the master that does not serve the hot slot.
func (l *layout) peer() *node {
	if l.owner == l.home {
		return l.away
	}
	return l.home
}

// syncWithin is how long a step waits for the replicas.
const syncWithin = 2 * time.Second

// startDelay is how long a master refuses keys after it has started.
const startDelay = 2 * time.Second

// settle waits until the nodes agree, the hot slot is served, and the replicas have caught up.
func (c *cluster) settle() (*layout, error) {
	l, pending, err := c.converge(c.patience + startDelay)
	if err == nil && pending != nil {
		return nil, pending.AsTimeout()
	}
	return l, err
}

// converge is settle with a given timeout. pending is the condition that was still unmet when it expired.
func (c *cluster) converge(within time.Duration) (l *layout, pending *record.Violation, err error) {
	if err := c.each((*node).wake); err != nil {
		return nil, nil, err
	}
	_, err = c.poll(within, func() (_ bool, err error) {
		if pending, err = c.manage(); pending != nil || err != nil {
			return false, err
		}
		if l, pending, err = c.agreement(); pending == nil && err == nil {
			pending, err = c.lag(l)
		}
		return pending == nil, err
	})
	return l, pending, err
}

// agreement returns the layout, or else what the nodes disagree on.
func (c *cluster) agreement() (l *layout, pending *record.Violation, err error) {
	first := c.nodes[0]
	l = &layout{owner: first, home: first, away: first, shards: c.setup.Shards(), tops: []*node{first}, masters: map[*node]*node{}}
	for _, n := range c.nodes {
		queries := [][]string{{"GET", trace.Counter}, {"CLUSTER", "NODES"}}
		replies, err := n.ask(queries[:min(2, len(c.nodes))]...)
		if err != nil {
			return nil, nil, err
		}
		if len(c.nodes) > 1 {
			view := c.viewOf(n, client.Listing(replies[1]), l)
			if slices.Contains(view, nil) || n != first && !slices.Equal(view, append([]*node{l.owner}, l.tops...)) {
				return nil, record.Violated(record.Converges, "the nodes disagree on who serves a slot", "%s says\n%s", n.role, replies[1].Str), nil
			}
			l.owner, l.tops = view[0], view[1:]
			l.home, l.away = l.tops[0], l.tops[len(l.tops)-1]
		}
		if got := replies[0]; got.IsError() && !isRedirect(got) {
			return nil, record.Violated(record.Converges, "a node does not serve keys", "%s answers %s", n.role, got.Str), nil
		}
	}
	return l, nil, nil
}

// viewOf returns the owners of the hot slot and of each shard by a node's CLUSTER NODES, and adds its master to a layout.
func (c *cluster) viewOf(n *node, text string, l *layout) []*node {
	slots := []uint16{trace.HotSlot}
	for _, shard := range l.shards {
		slots = append(slots, shard.Last)
	}
	owners := make([]*node, len(slots))
	for _, line := range client.NodeLines(text) {
		for _, m := range c.nodes {
			if line.ID == n.id && line.Master == m.id {
				l.masters[n] = m
			}
			for i, s := range slots {
				if line.ID == m.id && line.Slots.Has(s) {
					owners[i] = m
				}
			}
		}
	}
	return owners
}

// lag returns a violation for the first replica that has not caught up with its master. A server that reports neither link nor offset never lags.
func (c *cluster) lag(l *layout) (pending *record.Violation, err error) {
	for _, n := range c.nodes {
		if l.masters[n] == nil {
			continue
		}
		var ahead, own state.Info
		if ahead, err = l.masters[n].info("replication"); err == nil {
			own, err = n.info("replication")
		}
		const offset = "master_repl_offset"
		switch {
		case err != nil:
			return nil, err
		case own["master_link_status"] == "down":
			return record.Violated(record.Converges, "a replica does not synchronize", "the link of %s stays down", n.role), nil
		case own[offset] != ahead[offset]:
			return record.Violated(record.Converges, "a replica is not at its master's offset", "%s is at %s, and %s at %s",
				n.role, own[offset], l.masters[n].role, ahead[offset]), nil
		}
	}
	return nil, nil
}
