package twin

import (
	"iter"
	"net/netip"

	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// What a node takes as it is told and shows in CLUSTER NODES and nodes.conf, though it cannot be: no fault of anybody, and no use to find.
const (
	PortZero  = "announces-port-zero"
	NoAddress = "announces-no-address"
)

// Judge names the first thing in a case that Redis does not survive, or that any node shows though it cannot be; "": there is none.
func Judge(c *scenario.Case) (name string) {
	for _, patient := range []bool{false, true} {
		steps := runner.Read(c)
		s := newStage(steps, patient)
		s.found = func(what string) {
			if name == "" {
				name, s.over = what, true
			}
		}
		if s.play(steps); name != "" {
			return name
		}
	}
	return ""
}

// Frames are the packets that the nodes of a case take, in order. What a frame refers to is good until the next one.
func Frames(c *scenario.Case) iter.Seq[*Frame] {
	return func(yield func(*Frame) bool) {
		for _, patient := range []bool{false, true} {
			steps, more := runner.Read(c), true
			s := newStage(steps, patient)
			s.found = func(string) {}
			s.see = func(f *Frame) bool {
				more = yield(f)
				return more
			}
			if s.play(steps); !more {
				return
			}
		}
	}
}

// misplaced names an address that a node shows and that cannot be one; "": there is none.
func (n *node) misplaced() string {
	if n.core == nil {
		return ""
	}
	return Misplaced(n.core)
}

// Misplaced returns [PortZero] or [NoAddress] if a core shows such an address, and otherwise "".
func Misplaced(core *cluster.Node) string {
	for p := range core.Places() {
		switch {
		case p.Flags.Any(bus.FlagNoAddr):
		case p == (cluster.Place{Flags: p.Flags}) && !p.Flags.Any(bus.FlagMaster|bus.FlagReplica|bus.FlagHandshake): // one that only a nodes.conf names
		case p.Port == 0 || p.CPort == 0:
			return PortZero
		case p.Myself && p.IP == "": // until somebody meets it
		default:
			if _, err := netip.ParseAddr(p.IP); err != nil {
				return NoAddress
			}
		}
	}
	return ""
}
