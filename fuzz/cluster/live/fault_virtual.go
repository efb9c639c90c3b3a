package live

import (
	"context"

	"github.com/slotdiff/slotdiff/fuzz/sim"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// This file has the injected faults that need virtual time, such as a power failure or a clock that jumps. Only a schedule that runs in virtual
// time has them.

// arm sets a trap that makes a node's power fail when the node next reaches a crash point. A trap that has not sprung is removed at the end of the
// round.
func (o *operator) arm(ctx context.Context, m *member, point sim.CrashPoint) error {
	var down bool
	o.locked(func() {
		if down = m.down; !down {
			m.trap = &point
			o.fault()
		}
	})
	if down {
		return skip("it is down")
	}
	if point == sim.Now {
		o.spring(ctx, m, point)
	}
	return nil
}

// spring cuts a node's power if the node has reached the point of its trap. In virtual time nodes run in turns, and spring is called between two
// turns. So it only pauses the node, and a task at the same virtual instant does the rest.
func (o *operator) spring(ctx context.Context, m *member, point sim.CrashPoint) {
	var trapped bool
	o.locked(func() {
		if trapped = m.trap != nil && *m.trap == point; trapped {
			m.trap = nil
			o.tokens["event:crash-"+point.String()] = true
		}
	})
	if !trapped {
		return
	}
	control := o.virtual.nodes[m.index]
	_ = control.Pause() // it fails only if the node has ended, which is reported
	o.background.Go(ctx, func() {
		if o.markDown(m) != nil {
			o.fail(ctx, o.killUnsaved(m, control.PowerOff))
		}
	})
}

// isOfElection reports whether a packet is a vote or a request for a vote. A node must remember such a packet across a crash.
func isOfElection(packet bus.View) bool {
	return packet.Whole() && (packet.Type() == bus.TypeAuthAck || packet.Type() == bus.TypeAuthRequest)
}

// skew sets a node's wall clock ahead for the rest of the run.
func (o *operator) skew(m *member, jump sim.Millis) {
	o.locked(func() {
		o.fault() // this counts as a fault, because the node's timeouts end early
		m.skew += millis(jump)
	})
	o.bus.Jump(m.name, millis(jump))
	o.virtual.nodes[m.index].Skew += millis(jump)
}

// halfOpen makes one node lose its connections with another node, which does not notice and keeps its ends open.
func (o *operator) halfOpen(from, to *member) {
	o.locked(o.fault) // the other node may wait on a dead link for a node timeout
	o.bus.Skew(from.name)
	o.bus.Skew(to.name)
	o.net.stall(to.index, o.timeout)
	o.virtual.Sever(o.virtual.nodes[from.index], o.virtual.nodes[to.index], true)
}
