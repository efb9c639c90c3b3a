package execute

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/internal/slowdown"
)

// This file has the rule for how long a step waits; docs/reference/runs.md states it for users.

// minWait is the time that a server gets for something that Redis does at once. It exceeds the two seconds for which a new Redis master reports the
// cluster as down.
const minWait = 3 * time.Second

// peerWait is added to the time limit in a case with peers. A node pings one randomly chosen peer each second, so the runs from which Redis's times
// were recorded may have been lucky.
const peerWait = 5 * time.Second

// followEvery is how often a target that is past its own limit looks whether the reference is still waiting.
const followEvery = 50 * time.Millisecond

// limit is how long a side waits in the current step. With the zero value, the side waits as long as the step says.
type limit struct {
	// slack is the time that the side gets for something that takes Redis no time. It is zero if the side gets the step's whole limit.
	slack time.Duration
	// usual is the time that Redis needs.
	usual time.Duration
	// follows is set while the time that a live reference needs may still take the place of usual.
	follows bool
	// provesNothing is set if two builds get less than the step's whole limit. A timeout then does not prove that they would never get what the step
	// waits for.
	provesNothing bool

	// whole is when the step's own limit ends.
	whole clock.Deadline
}

// atMost returns how long the side waits for something that is due within d.
func (l *limit) atMost(d time.Duration) time.Duration {
	if l.slack == 0 {
		return d
	}
	return min(d, l.slack+l.usual*3/2)
}

// ration sets how long each side waits in a step, and reports whether that may be less than the step says. refused is set if the step
// waits for the effect of a refused command, which no timer will bring about.
func (l *Lockstep) ration(st *verb.Reading, refused bool) (shortened bool) {
	redis, known := l.redisTimes[st.Step.Line]
	short := limit{slack: minWait, usual: redis}
	if l.hasPeers {
		short.slack += peerWait
	}
	leader := l.leader()
	isVain := known && leader != nil && leader.waits.alwaysMisses(l.placeOf(st))
	for _, s := range l.sides {
		s.limit = limit{}
		switch {
		case refused && s.underTest():
			s.limit.slack = minWait
		case known && (s != leader || isVain):
			s.limit = short
			s.limit.follows = leader != nil && s != leader
		}
		s.limit.provesNothing = s.referenceKind == refkind.OtherBuild && (refused || isVain || l.isAdrift())
	}
	return known || refused
}

// leader returns the side that may wait for as long as a step says, while the other side's wait may be shortened, or nil. The leader is the live
// reference, or one of two builds when that build runs alone.
func (l *Lockstep) leader() *side {
	if first := l.sides[0]; first.role == verdict.Oracle || first.referenceKind == refkind.OtherBuild {
		return first
	}
	return nil
}

// placeOf returns the key of a step in a [WaitRecord]. The key includes the steps that are left out, because the outcome of a wait may depend on
// them.
func (l *Lockstep) placeOf(st *verb.Reading) string {
	return fmt.Sprint(l.name, ":", st.Step.Line, l.cfg.LeftOut)
}

// noteArrival records whether the side that waits for a step's whole limit (see [Lockstep.leader]) has got what the step waits for.
func (l *Lockstep) noteArrival(st *verb.Reading, step *verdict.Step) {
	_, known := l.redisTimes[st.Step.Line]
	if leader, a := l.leader(), cmp.Or(step.Oracle, step.Target); known && leader != nil && a.Fault == nil {
		if arrived := hasArrived(a, conditionOf(st)); arrived || !leader.limit.provesNothing {
			leader.waits.noteArrival(l.placeOf(st), arrived)
		}
	}
}

// begin starts the wait for something that is due within d, and returns the wait's first deadline, which overtime may extend. after turns a duration
// into a deadline.
func (l *limit) begin(d time.Duration, after func(time.Duration) clock.Deadline) clock.Deadline {
	l.whole = after(d)
	return after(l.atMost(d))
}

// overtime returns how much longer the target may wait after its time is up. It gets more time if the live reference is still waiting too, or has
// needed longer than Redis did in the recording.
func (s *side) overtime(ctx context.Context) time.Duration {
	l := &s.limit
	if !l.follows {
		return 0
	}
	more := followEvery
	if waiting, took := s.waiter.other(); !waiting {
		l.follows = false
		more = slowdown.Limit(ctx, l.slack) + took*3/2 - l.whole.Stopwatch().Elapsed()
	}
	return max(0, min(more, l.whole.Left()))
}

// deadline returns the end of a wait of d for the side's nodes.
func (s *side) deadline(ctx context.Context, d time.Duration) clock.Deadline {
	return clock.ClusterLimit(ctx, d, s.addrs()...)
}

// addrs returns the addresses at which the side's nodes were started.
func (s *side) addrs() (addrs []netip.AddrPort) {
	for _, n := range s.nodes {
		addrs = append(addrs, n.live.Addr())
	}
	return addrs
}

// addrs returns the addresses of the nodes of all sides.
func (l *Lockstep) addrs() (addrs []netip.AddrPort) {
	for _, s := range l.sides {
		addrs = append(addrs, s.addrs()...)
	}
	return addrs
}

// Stopwatch starts to measure the own time of the nodes of all sides.
func (l *Lockstep) Stopwatch(ctx context.Context) clock.Stopwatch {
	return clock.StartOnCluster(ctx, l.addrs()...)
}

// allow returns until when to wait for something due within d, and accelerates the nodes' clock until restore is called. If the step
// expects nothing, d on the nodes' clock is enough, however busy the machine is.
func (c *call) allow(ctx context.Context, d time.Duration) (end clock.Deadline, restore func()) {
	s := c.side
	forbidden := !s.adrift || slices.Contains(c.Step.Original(), verb.Nothing) // otherwise only a recording expects the silence
	if forbidden && slices.Contains(c.Step.Expect, verb.Nothing) {
		restore = s.clock.accelerate(0)
		onNodesClock := func(d time.Duration) clock.Deadline { return clock.In(s.clock.real(d)) }
		return s.limit.begin(d, onNodesClock), restore
	}
	if s.adrift { // if the other side succeeds, this side gets more time anyway
		d = min(d, minWait)
	}
	return s.await(ctx, d), s.clock.accelerate(waitThreshold)
}

// await starts the wait for something that is due within d, and returns the wait's first deadline, which overtime may extend.
func (s *side) await(ctx context.Context, d time.Duration) clock.Deadline {
	return s.limit.begin(d, func(d time.Duration) clock.Deadline { return s.deadline(ctx, d) })
}
