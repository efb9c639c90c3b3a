package live

import (
	"context"
	"slices"
	"strconv"

	"github.com/slotdiff/slotdiff/fuzz/cluster/plan"
)

// This file gives a node another address at each restart, as Kubernetes does.

// relocate gives another address to a node that is about to start, if the schedule says so. It reports whether the node is at another address
// than when it last ran.
func (o *operator) relocate(m *member) (moved bool, err error) {
	if plan.Addresses(&o.setup) == "" {
		return false, nil
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if m.moved { // another node has already swapped addresses with m, so m needs no further move
		return true, nil
	}
	left := m.at()
	if other := o.swapsWith(m); other != nil {
		o.move(m, other.at())
		o.move(other, left)
		o.tokens["event:swapped-addresses"] = true
		return true, nil
	}
	var next *place
	if plan.ReusesAddresses(&o.setup) && len(o.vacated) > 0 {
		next, o.vacated = o.vacated[0], o.vacated[1:]
	} else if next, err = o.net.world.place(); err != nil {
		return false, err
	}
	o.move(m, next)
	o.vacated = append(o.vacated, left)
	return true, nil
}

// swapsWith returns the node with which m is to swap addresses, or nil. o.mu is held.
func (o *operator) swapsWith(m *member) *member {
	i := slices.IndexFunc(o.members, func(other *member) bool { return other != m && other.down && !other.moved })
	if i < 0 || plan.Addresses(&o.setup) != plan.SwappedIPs {
		return nil
	}
	return o.members[i]
}

// move gives an address to a node that is down. o.mu is held.
func (o *operator) move(m *member, to *place) {
	m.place.Store(to)
	m.moved = true
	o.moves++
	o.tokens["event:new-address"] = true
	o.net.world.occupy(m.index, to)
	o.net.world.identify(m.index, m.id)
	o.net.reapply(m.index)
	o.load.Move(m.index, m.endpoint())
	if plan.ReusesAddresses(&o.setup) {
		o.bus.Displaced(m.id)
	}
}

// reintroduce does what Kubernetes operators do after several nodes have changed their addresses, because those nodes may have no way to find
// each other: it sends the first node a CLUSTER MEET for each node whose address it has wrong. After a single change, the cluster gets no help.
func (o *operator) reintroduce(ctx context.Context, all views) {
	var moves int
	if o.locked(func() { moves = o.moves }); moves < 2 {
		return
	}
	first := all[0]
	for _, other := range all[1:] {
		if _, ok := first.wrongAddressOf(other); ok {
			first.meet(ctx, other.member)
		}
	}
}

// meet sends CLUSTER MEET. It ignores the reply, because the nodes' views later show whether the command has helped.
func (m *member) meet(ctx context.Context, other *member) {
	at := other.at()
	_, _ = m.do(ctx, "CLUSTER", "MEET", at.announced.Addr().String(), strconv.Itoa(int(at.announced.Port())), strconv.Itoa(int(at.bus.Port())))
}
