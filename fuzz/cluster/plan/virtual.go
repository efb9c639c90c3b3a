package plan

import "github.com/slotdiff/slotdiff/fuzz/sim"

// This file converts a schedule between real and virtual time.

// Virtual is the value of a schedule's Engine field for servers in virtual time, where the schedule repeats exactly. A schedule with any other
// value runs in real time.
const Virtual sim.Engine = "virtual"

// normalRate is the rate of a clock that is neither fast nor slow.
const normalRate = 1000

// InVirtualTime returns a copy of s for virtual time. If nth is not zero, the copy gets another seed: the nth seed after the seed of s under which
// the cluster forms in the same way (see [StartsWithEpochs]).
func InVirtualTime(s *sim.Schedule, nth int) *sim.Schedule {
	out := *s
	out.Engine, out.Seed = Virtual, s.Seed+collisionPeriod*uint64(nth)
	return &out
}

// collisionPeriod makes the masters start without config epochs under one seed in four.
const collisionPeriod = 4

// StartsWithEpochs reports whether the masters are given config epochs. Otherwise all start at zero, and must resolve the collisions.
func StartsWithEpochs(s *sim.Setup) bool { return s.Seed%collisionPeriod != 0 }

// InRealTime returns the schedule that comes closest to s in real time.
func InRealTime(s *sim.Schedule) *sim.Schedule {
	if s.Engine != Virtual {
		return s
	}
	out := &sim.Schedule{Setup: s.Setup}
	out.Engine = sim.Servers
	for _, ev := range s.Events {
		out.Events = append(out.Events, sim.Event{After: ev.After, Op: closestInRealTime(ev.Op)})
	}
	return out
}

// closestInRealTime returns op itself, or a substitute that works in real time if op needs virtual time.
func closestInRealTime(op sim.Op) sim.Op {
	switch o := op.(type) {
	case *sim.Crash:
		return &sim.Kill{Host: o.Host}
	case *sim.HalfOpen:
		return &sim.Sever{From: o.From, To: o.To}
	case *sim.Skew:
		return &sim.Wait{}
	}
	return op
}
