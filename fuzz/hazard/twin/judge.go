package twin

import (
	"cmp"
	"iter"
	"net/netip"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// These name invalid addresses that a node accepts and shows in CLUSTER NODES and nodes.conf. Every server does so, so they are not
// findings.
const (
	PortZero  = "announces-port-zero"
	NoAddress = "announces-no-address"
)

// failedBefore names a case on which the core panics or loops. Package guard has that finding, and what Redis would do is unknown.
const failedBefore = "failed-before"

// Judge names the first input of a case that Redis does not survive or that makes a node show an invalid address. If there is none, it names
// a bug of Redis that the bundled node avoids in the case, or else returns "".
func Judge(c *scenario.Case) (name string) {
	departure := ""
	for _, fullWaits := range []bool{false, true} {
		steps := verb.Read(c)
		s := newSimulation(c, steps, fullWaits)
		s.onUnsafe = func(what string) { name, s.done = cmp.Or(name, what), true }
		s.run(steps)
		if s.explainFault() {
			return cmp.Or(name, failedBefore)
		}
		if name != "" {
			return name
		}
		departure = cmp.Or(departure, s.departure)
	}
	return departure
}

// Frames yields the packets that the nodes of a case receive, in order. A frame is valid until the next one.
func Frames(c *scenario.Case) iter.Seq[*Frame] {
	return func(yield func(*Frame) bool) {
		for _, fullWaits := range []bool{false, true} {
			steps, more := verb.Read(c), true
			s := newSimulation(c, steps, fullWaits)
			s.onUnsafe = func(string) {}
			s.onFrame = func(f *Frame) bool {
				more = yield(f)
				return more
			}
			s.run(steps)
			if s.explainFault() || !more {
				return
			}
		}
	}
}

// explainFault gives a fault of the core the case that leads to it, and reports whether there was one.
func (s *simulation) explainFault() bool {
	if s.fault != nil {
		s.fault.AttachCase(func() []byte { return scenario.Format(s.source) })
	}
	return s.fault != nil
}

// InvalidAddress returns [PortZero] or [NoAddress] if a core shows such an address, and otherwise "".
func InvalidAddress(core *cluster.Node) string {
	for p := range core.Places() {
		switch {
		case p.Flags.Any(bus.FlagNoAddr):
		// Known only from nodes.conf.
		case p == (cluster.Place{Flags: p.Flags}) && !p.Flags.Any(bus.FlagMaster|bus.FlagReplica|bus.FlagHandshake):
		case p.Port == 0 || p.CPort == 0:
			return PortZero
		case p.Myself && p.IP == "": // empty until another node meets it
		default:
			if _, err := netip.ParseAddr(p.IP); err != nil {
				return NoAddress
			}
		}
	}
	return ""
}
