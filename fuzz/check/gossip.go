package check

import (
	"cmp"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/harness/peer/relay"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// noteReports records the failure reports in a master's gossip. Withdrawals are ignored, which can only excuse the receiver.
func (n *busNode) noteReports(ev relay.TraceEvent) {
	packet := bus.View(ev.Bytes)
	if !packet.Flags().Any(bus.FlagMaster) {
		return
	}
	for i := range packet.Entries() {
		if entry := packet.Entry(i); entry.Flags().Any(bus.FlagPFail | bus.FlagFail) {
			if n.reports[entry.ID()] == nil {
				n.reports[entry.ID()] = map[string]time.Time{}
			}
			n.reports[entry.ID()][ev.From] = ev.At
		}
	}
}

// ReportLife returns how long a failure report may count: two node timeouts, a second to which Valkey rounds them up, and a margin.
func ReportLife(timeout time.Duration) time.Duration { return 2*timeout + 2*time.Second }

// checkQuorum checks that the sender of a FAIL had a majority for it (cluster_legacy.c:markNodeAsFailingIfNeeded). b.mu is held.
func (b *Bus) checkQuorum(ev relay.TraceEvent, suspect bus.ID, punctual bool) *record.Violation {
	if b.displaced[suspect.String()] || b.node(ev.From).wasReset { // Valkey fails an id at once if another answers at its address
		return nil
	}
	ever, fresh := 0, 0
	if bus.View(ev.Bytes).Flags().Any(bus.FlagMaster) {
		ever, fresh = 1, 1
	}
	for _, at := range b.node(ev.From).reports[suspect] {
		ever++
		if !punctual || ev.At.Sub(at) <= ReportLife(b.timeout) {
			fresh++
		}
	}
	if fresh >= b.quorum {
		return nil
	}
	v := record.Violated(record.Detects, "a node is declared failed without a majority of current reports",
		"%s sends FAIL about %.8s with %d of %d reports; %d more have expired", ev.From, suspect.String(), fresh, b.quorum, ever-fresh).AsPolicy()
	if ev.At.Sub(b.node(ev.From).started) < writableDelay {
		return v.Like(bugs.FailsANodeAlone)
	}
	return v
}

// writableDelay is how long a master waits after its start before it counts the others, and a period of its timer.
const writableDelay = 2100 * time.Millisecond

// series counts the packets since a point in time.
type series struct {
	since   time.Time
	packets int
}

// A master must give up its slots within maxOutdatedPackets packets or maxOutdatedTime, whichever is later. The first packet is answered by an
// UPDATE.
const (
	maxOutdatedPackets = 8
	maxOutdatedTime    = 1500 * time.Millisecond
)

// checkClaim checks that a master learns from any peer that it has been replaced. b.mu is held.
func (b *Bus) checkClaim(ev relay.TraceEvent, punctual bool) *record.Violation {
	packet, from := bus.View(ev.Bytes), b.node(ev.From)
	if !punctual || !packet.Flags().Any(bus.FlagMaster) || !b.node(ev.To).view.knowsSuccessor(packet) {
		delete(from.outdated, ev.To)
		return nil
	}
	s := from.outdated[ev.To]
	s = series{cmp.Or(s.since, ev.At), s.packets + 1}
	from.outdated[ev.To] = s
	if lasted := ev.At.Sub(s.since); s.packets > maxOutdatedPackets && lasted > maxOutdatedTime {
		return record.Violated(record.Converges, "a replaced master keeps its slots although a peer knows their new owner",
			"%s has sent %s %d packets with config epoch %d in %.1f s", ev.From, ev.To, s.packets, packet.ConfigEpoch(), lasted.Seconds()).AsPolicy()
	}
	return nil
}

// knowsSuccessor reports whether the view has a newer owner of all slots that a master's packet claims. v may be nil.
func (v *View) knowsSuccessor(packet bus.View) bool {
	if v == nil {
		return false
	}
	sender := packet.Sender()
	if line := v.Line(sender.String()); line == nil || !line.Slots.Empty() { // the usual case, which needs no parsing
		return false
	}
	p, err := guard.Parse(bus.Redis, packet)
	return err == nil && v.knowsNewerOwner(&p.Header)
}
