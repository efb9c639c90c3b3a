package live

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/cluster/internal/plan"
	"github.com/slotdiff/slotdiff/internal/harness/workload"
)

// This file gives a node another address at each restart, as Kubernetes does.

// relocate moves a node that is down, if the schedule says so. It reports whether it has.
func (o *operator) relocate(m *member) (moved bool, err error) {
	how := plan.Addresses(&o.setup)
	if how == "" {
		return false, nil
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	left := m.at()
	var next *place
	if how == plan.ReusedAddresses && len(o.vacated) > 0 {
		next, o.vacated = o.vacated[0], o.vacated[1:]
	} else if next, err = o.net.world.place(); err != nil {
		return false, err
	}
	m.place.Store(next)
	o.vacated = append(o.vacated, left)
	o.moves++
	o.tokens["event:new-address"] = true
	o.net.world.occupy(m.index, next)
	o.net.world.identify(m.index, m.id)
	o.net.reapply(m.index)
	o.load.Move(m.index, workload.Node{Addr: next.addr, Announced: next.announced})
	if how == plan.ReusedAddresses {
		o.bus.Displaced(m.id)
	}
	return true, nil
}

// reintroduce does what Kubernetes operators do after several nodes have moved, which may then have no way to find each other: the first node meets
// those whose address it lacks. After a single move, the cluster gets no help.
func (o *operator) reintroduce(ctx context.Context, all views) {
	var moves int
	if o.locked(func() { moves = o.moves }); moves < 2 {
		return
	}
	first := all[0]
	for _, other := range all[1:] {
		if line := first.Line(other.Self.ID); line != nil && !slices.Contains(other.ports(), portOf(line.Address)) {
			first.meet(ctx, other.member)
		}
	}
}

// meet sends CLUSTER MEET. The views later say whether it has helped.
func (m *member) meet(ctx context.Context, other *member) {
	at := other.at()
	_, _ = m.do(ctx, "CLUSTER", "MEET", "127.0.0.1", strconv.Itoa(int(at.announced.Port())), strconv.Itoa(int(at.bus.Port())))
}

// portOf returns the client port in an address of CLUSTER NODES, or zero.
func portOf(address string) uint16 {
	client, _, _ := strings.Cut(address, "@")
	port, _ := strconv.ParseUint(client[strings.LastIndexByte(client, ':')+1:], 10, 16)
	return uint16(port)
}
