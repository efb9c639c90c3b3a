package execute

import (
	"context"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/harness/runner/internal/verb"
	"github.com/slotdiff/slotdiff/internal/base/slowdown"
)

// This file has the rule for how long a step waits; docs/reference/runs.md states it for users.

// minWait is what a server gets for something that Redis does at once. It exceeds the two seconds for which a new Redis master is down.
const minWait = 3 * time.Second

// peerWait is added in a case with peers. A node pings one of them each second, chosen at random, and the recorded runs may have been lucky.
const peerWait = 5 * time.Second

// allowance returns how long a server under test gets for something that Redis needs so long for.
func allowance(redis time.Duration) time.Duration { return minWait + redis*3/2 }

// ration sets how long each side waits in a step, and reports whether that may be less than the step says. refused is set if the step
// waits for the effect of a refused command, which no timer will bring about.
func (l *Lockstep) ration(st *verb.Reading, refused bool) (shortened bool) {
	redis, known := l.redisTimes[st.Step.Line]
	if refused {
		redis, known = 0, true
	}
	for _, s := range l.sides {
		s.allowed = 0
		if known && s.underTest() {
			s.allowed = allowance(redis)
			if l.hasPeers && !refused {
				s.allowed += peerWait
			}
		}
	}
	return known
}

// atMost returns how long the current step waits on an idle machine for something that is due within d.
func (s *side) atMost(d time.Duration) time.Duration {
	if s.allowed == 0 {
		return d
	}
	return min(d, s.allowed)
}

// deadline returns the end of a wait that lasts d for a server of the usual speed on an idle machine.
func deadline(ctx context.Context, d time.Duration) slowdown.Deadline {
	return slowdown.After(ctx, slowdown.Limit(ctx, d))
}

// allow returns until when to wait for something due within d, and accelerates the nodes' clock until restore is called. If the step
// expects nothing, d on the nodes' clock is enough, however busy the machine is.
func (c *call) allow(ctx context.Context, d time.Duration) (end slowdown.Deadline, restore func()) {
	d = c.side.atMost(d)
	forbidden := !c.side.adrift || slices.Contains(c.Step.Original(), verb.Nothing) // otherwise only a recording has the silence
	if forbidden && slices.Contains(c.Step.Expect, verb.Nothing) {
		restore = c.side.clock.accelerate(0)
		return slowdown.After(slowdown.Unwatched(ctx), c.side.clock.real(d)), restore
	}
	if c.side.adrift { // if the other side gets it, this one has the rendezvous
		d = min(d, minWait)
	}
	return deadline(ctx, d), c.side.clock.accelerate(waitThreshold)
}
