package sim

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/nodesconf"
)

// Op is one event of a schedule: a fault of the network, a machine or a clock, an operator's command, or a check. Ops are pointers to the
// types in [Ops].
type Op interface{ apply(s *Sim) }

// Millis is a duration of virtual time in milliseconds.
type Millis int64

// Permille is a share in thousandths.
type Permille int

// Flag is a boolean field of an op.
type Flag bool

// Hosts is a set of hosts.
type Hosts []Host

// CrashPoint is the point in applying a Ready at which the power fails.
type CrashPoint uint8

// These are the crash points.
const (
	Now           CrashPoint = iota // at once, between two Readys
	BeforePersist                   // when the core next wants to sync, before the file is written
	AfterPersist                    // after that, before anything is sent
	AfterSends                      // after some of the frames that follow
)

// These are the network faults. Each affects one direction, unless it says otherwise.
type (
	// Cut holds back all traffic from one host to another. It arrives after a [Heal] or [Mend].
	Cut struct{ From, To Host }
	// Split partitions some hosts from the rest.
	Split struct{ Side Hosts }
	// Delay adds latency. Jitter reorders traffic between connections, but never within one.
	Delay struct {
		From, To      Host
		Ms, MaxJitter Millis
	}
	// Drop loses single frames. A connection that has lost one is reset when the path is mended.
	Drop struct {
		From, To Host
		Share    Permille
	}
	// Duplicate delivers single frames twice. It spares votes, because Redis counts a vote each time it arrives.
	Duplicate struct {
		From, To Host
		Share    Permille
	}
	// Reorder swaps single frames with the next one on their connection.
	Reorder struct {
		From, To Host
		Share    Permille
	}
	// Mend removes all faults between two hosts, except a split.
	Mend struct{ From, To Host }
	// Heal removes all network faults.
	Heal struct{}
	// Sever resets all connections between two hosts, in both directions.
	Sever struct{ From, To Host }
	// HalfOpen makes one host lose its connections to and from another. The other is not notified, and keeps the old ones as well as the
	// new.
	HalfOpen struct{ From, To Host }
)

// These are the faults of machines and clocks.
type (
	// Kill ends the process of a node. Its connections are closed, and its writes survive.
	Kill struct{ Host Host }
	// Crash cuts a machine's power at a point in a Ready that syncs. Unsynced writes may be lost.
	Crash struct {
		Host  Host
		Point CrashPoint
		Sends int // for AfterSends, the number of frames that are sent
	}
	// Behead cuts the power of the owner of a slot.
	Behead struct{ Slot int }
	// Blackout cuts the power of machines, with all nodes on them.
	Blackout struct{ From, Count int }
	// Tear truncates the file of a stopped node in the middle of a line. The node must refuse it and report the location, unless what is
	// left of the line is valid, so that Redis loads it too. The file is then restored.
	Tear struct {
		Host  Host
		Share Permille
	}
	// Start starts a node that is not running.
	Start struct{ Host Host }
	// StartAll starts every node that is not running, and ends all pauses.
	StartAll struct{}
	// Pause freezes a process for a time.
	Pause struct {
		Host Host
		Ms   Millis
	}
	// Skew makes a clock jump ahead and run at Rate thousandths of the right speed.
	Skew struct {
		Host Host
		Jump Millis
		Rate Permille
	}
	// Lag stops a replica from reading its master's stream for a time.
	Lag struct {
		Host Host
		Ms   Millis
	}
)

// These are operators' commands. It is not an error if the node is down or refuses.
type (
	// Failover is CLUSTER FAILOVER.
	Failover struct{ Host Host }
	// ForceFailover is CLUSTER FAILOVER FORCE.
	ForceFailover struct{ Host Host }
	// Takeover is CLUSTER FAILOVER TAKEOVER.
	Takeover struct{ Host Host }
	// Bump is CLUSTER BUMPEPOCH.
	Bump struct{ Host Host }
	// Move moves slots to a master as redis-cli does.
	Move struct {
		Lo, Hi int
		To     Host
	}
	// Import is CLUSTER MIGRATION IMPORT of those slots in the range that have the same owner as the first. Clients write to the first from
	// then on.
	Import struct {
		Lo, Hi int
		To     Host
	}
	// Replicate is CLUSTER REPLICATE.
	Replicate struct{ Host, Of Host }
	// Forget is CLUSTER FORGET of a node that owns no slots.
	Forget struct{ Host, Of Host }
	// Reset is CLUSTER RESET of a node that owns no slots.
	Reset struct {
		Host Host
		Hard Flag
	}
	// Join sends CLUSTER MEET from every node that does not know the first one, or that the first one does not know.
	Join struct{}
	// Wait only lets time pass.
	Wait struct{}
)

// These are the checks.
type (
	// Converge checks that all views agree within a time. It ignores hosts that are not running, and pairs of hosts that cannot
	// communicate.
	Converge struct{ Within Millis }
	// Switch sends CLUSTER FAILOVER to the first up-to-date replica of a slot's owner, and checks that it becomes the master. It does
	// nothing if there is no such replica.
	Switch struct{ Slot int }
)

func (o *Cut) apply(s *Sim)   { s.paths.at(int(o.From), int(o.To)).cut = true }
func (o *Split) apply(s *Sim) { s.paths.split(o.Side) }
func (o *Delay) apply(s *Sim) {
	p := s.paths.at(int(o.From), int(o.To))
	p.delay, p.jitter = int64(o.Ms), int64(o.MaxJitter)
}
func (o *Drop) apply(s *Sim)      { s.paths.at(int(o.From), int(o.To)).drop = int(o.Share) }
func (o *Duplicate) apply(s *Sim) { s.paths.at(int(o.From), int(o.To)).duplicate = int(o.Share) }
func (o *Reorder) apply(s *Sim)   { s.paths.at(int(o.From), int(o.To)).late = int(o.Share) }
func (o *Mend) apply(s *Sim) {
	*s.paths.at(int(o.From), int(o.To)) = path{}
	*s.paths.at(int(o.To), int(o.From)) = path{}
	s.retry()
	s.resetLeaky(s.hosts[o.From], s.hosts[o.To])
	s.resetLeaky(s.hosts[o.To], s.hosts[o.From])
}

func (o *Heal) apply(s *Sim) {
	s.paths.heal()
	s.retry()
	for _, from := range s.hosts {
		if !slices.ContainsFunc(from.ends, (*end).impaired) {
			continue
		}
		for _, to := range s.hosts {
			s.resetLeaky(from, to)
		}
	}
}

func (o *Sever) apply(s *Sim) {
	for _, e := range between(s.hosts[o.From], s.hosts[o.To]) {
		if e.other != nil && e.other.open {
			s.lose(e.other)
		}
		s.lose(e)
	}
}

func (o *HalfOpen) apply(s *Sim) {
	for _, e := range between(s.hosts[o.From], s.hosts[o.To]) {
		s.lose(e)
	}
}

// between returns a's ends of the connections to and from b.
func between(a, b *host) (ends []*end) {
	for _, e := range a.ends {
		if e.peer == b && e.up {
			ends = append(ends, e)
		}
	}
	return ends
}

// lose removes an end from its host.
func (s *Sim) lose(e *end) {
	h := e.host
	e.vanish()
	if h.core != nil {
		h.step(cluster.LinkDown{Link: e.link, Reason: "connection reset by peer"})
		s.turn(h)
	}
}

func (o *Kill) apply(s *Sim) {
	if h := s.hosts[o.Host]; h.core != nil {
		h.kill()
	}
}

func (o *Crash) apply(s *Sim) {
	h := s.hosts[o.Host]
	switch {
	case h.core == nil:
	case o.Point == Now:
		h.losePower()
	default:
		h.armed = o
	}
}

func (o *Behead) apply(s *Sim) {
	for _, h := range s.hosts {
		if h.core != nil && !h.core.Replica() {
			if owned := h.core.Owned(); owned.Has(uint16(o.Slot)) {
				h.losePower()
				return
			}
		}
	}
}

func (o *Blackout) apply(s *Sim) {
	for _, h := range s.hosts {
		if h.on && h.machine >= o.From && h.machine < o.From+o.Count {
			h.losePower()
		}
	}
}

func (o *Tear) apply(s *Sim) {
	h := s.hosts[o.Host]
	cut := len(h.disk.cached) * int(o.Share) / 1000
	if cut > 0 && h.disk.cached[cut-1] == '\n' {
		cut--
	}
	if h.core != nil || cut == 0 {
		return
	}
	_, err := nodesconf.Parse(h.disk.cached[:cut])
	if err == nil && endsWithAValidLine(h.disk.cached[:cut]) {
		return
	}
	if place := new(nodesconf.Error); !errors.As(err, &place) {
		s.violate(Restarts, h, "accepts a file truncated to %d of %d bytes: %v", cut, len(h.disk.cached), err)
	}
}

// endsWithAValidLine reports whether the last line of a file has all fields of a node up to its slots, or only whole pairs of variables. The
// case startup/truncated_file shows that Redis loads such a file.
func endsWithAValidLine(text []byte) bool {
	const fieldsOfNode = 8
	words := strings.Fields(string(text[bytes.LastIndexByte(text, '\n')+1:]))
	return len(words) >= fieldsOfNode || len(words)%2 == 1 && words[0] == "vars"
}

func (o *Start) apply(s *Sim) { s.hosts[o.Host].start() }

func (o *StartAll) apply(s *Sim) {
	for _, h := range s.hosts {
		h.armed = nil
		h.start()
		h.resume()
	}
}

func (o *Pause) apply(s *Sim) {
	if h := s.hosts[o.Host]; h.core != nil {
		h.pause(int64(o.Ms))
	}
}

func (o *Skew) apply(s *Sim) {
	h := s.hosts[o.Host]
	h.catchUp()
	h.clock.skew(s.now, int64(o.Jump), int64(o.Rate))
	if h.core != nil {
		h.expectTick(true)
	}
}

func (o *Lag) apply(s *Sim) { s.hosts[o.Host].data.stalled = s.now + int64(o.Ms) }

func (o *Failover) apply(s *Sim) { s.admin(o.Host, cluster.Failover{}) }
func (o *ForceFailover) apply(s *Sim) {
	s.admin(o.Host, cluster.Failover{Option: cluster.FailoverForce})
}

func (o *Takeover) apply(s *Sim) {
	s.admin(o.Host, cluster.Failover{Option: cluster.FailoverTakeover})
}

func (o *Bump) apply(s *Sim) {
	s.excuse("a node took an epoch without a vote, which may exceed that of an import")
	s.admin(o.Host, cluster.BumpEpoch{})
}

func (o *Replicate) apply(s *Sim) {
	if of := s.hosts[o.Of]; of.core != nil {
		id := of.core.ID()
		s.admin(o.Host, cluster.Replicate{Node: id.String(), Keys: 1})
	}
}
func (o *Wait) apply(*Sim) {}

func (o *Forget) apply(s *Sim) {
	h, of := s.hosts[o.Host], s.hosts[o.Of]
	if h.core == nil || of.core == nil {
		return
	}
	if owned := of.core.Owned(); !owned.Empty() {
		return
	}
	id := of.core.ID()
	if known, ok := h.core.See(id); ok && known.Slots.Empty() {
		s.admin(o.Host, cluster.Forget{Node: id.String()})
	}
}

func (o *Reset) apply(s *Sim) {
	h := s.hosts[o.Host]
	if h.core == nil {
		return
	}
	keys := 0
	if owned := h.core.Owned(); !owned.Empty() {
		keys = 1 // it is refused
	}
	s.admin(o.Host, cluster.Reset{Hard: bool(o.Hard), Keys: keys})
}

func (o *Join) apply(s *Sim) {
	var first *host
	for _, h := range s.hosts {
		switch {
		case h.core == nil || h.paused:
		case first == nil:
			first = h
		default:
			_, known := first.core.See(h.core.ID())
			_, knows := h.core.See(first.core.ID())
			if !known || !knows {
				h.do(cluster.Meet{IP: first.ip.String(), Port: clientPort, CPort: clientPort + 10000})
				s.turn(h)
			}
		}
	}
}

func (s *Sim) admin(at Host, r cluster.Request) {
	h := s.hosts[at]
	h.do(r)
	s.turn(h)
}

func (o *Move) apply(s *Sim) {
	to := s.hosts[o.To]
	if to.core == nil || to.paused || to.core.Replica() {
		return
	}
	target := to.core.ID()
	for _, from := range s.hosts {
		if from == to || from.core == nil || from.paused || from.core.Replica() {
			continue
		}
		source := from.core.ID()
		owned := from.core.Owned()
		var moved []int
		for n := owned.Next(o.Lo); n >= 0 && n <= o.Hi; n = owned.Next(n + 1) {
			if slices.Contains(s.written, uint16(n)) { // the keys would have to move too
				continue
			}
			if to.do(cluster.SetSlot{Slot: n, Action: cluster.SetSlotImporting, Node: source.String()}) &&
				from.do(cluster.SetSlot{Slot: n, Action: cluster.SetSlotMigrating, Node: target.String()}) &&
				to.do(cluster.SetSlot{Slot: n, Action: cluster.SetSlotNode, Node: target.String()}) {
				moved = append(moved, n)
			}
		}
		if s.turn(to); to.core == nil {
			return
		}
		for _, n := range moved {
			from.do(cluster.SetSlot{Slot: n, Action: cluster.SetSlotNode, Node: target.String()})
		}
		s.turn(from)
	}
}

// check returns an error if an op does not fit the cluster.
func (s *Setup) checkOp(op Op) error {
	for _, h := range opHosts(op) {
		if h < 0 || int(h) >= s.Nodes {
			return fmt.Errorf("there is no host %s; the cluster has n0 to n%d", h, s.Nodes-1)
		}
	}
	switch o := op.(type) {
	case *Move:
		return checkRange(o.Lo, o.Hi)
	case *RetryMove:
		return checkRange(o.Lo, o.Hi)
	case *Seize:
		return checkRange(o.Lo, o.Hi)
	case *Import:
		return checkRange(o.Lo, o.Hi)
	case *Behead:
		return checkSlot(o.Slot)
	case *Switch:
		return checkSlot(o.Slot)
	case *Blackout:
		machines := cmp.Or(s.Machines, s.Nodes)
		if o.From < 0 || o.Count < 1 || o.From+o.Count > machines {
			return fmt.Errorf("from=%d count=%d: a blackout must cover one or more of the machines 0 to %d", o.From, o.Count, machines-1)
		}
	case *Skew:
		if o.Rate < 1 || o.Jump < 0 {
			return fmt.Errorf("jump=%d rate=%d: a clock can neither stop nor go back; want jump >= 0 and rate >= 1", o.Jump, o.Rate)
		}
	}
	return nil
}

func checkRange(lo, hi int) error {
	if lo < 0 || hi < lo || hi > 16383 {
		return fmt.Errorf("invalid slot range %d-%d: want 0 <= lo <= hi <= 16383", lo, hi)
	}
	return nil
}

func checkSlot(s int) error {
	if s < 0 || s > 16383 {
		return fmt.Errorf("invalid slot %d: want 0 to 16383", s)
	}
	return nil
}
