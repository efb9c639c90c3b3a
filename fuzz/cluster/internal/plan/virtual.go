package plan

import "github.com/slotdiff/slotdiff/harness/sim"

// This file moves a schedule between the two clocks.

// Virtual is the engine of a schedule for servers in virtual time, where it repeats exactly. Any other runs in real time.
const Virtual sim.Engine = "virtual"

// normalRate is that of a clock which is neither fast nor slow.
const normalRate = 1000

// InVirtualTime returns a schedule for virtual time. Its seed is the nth after the schedule's own that forms the cluster in the same way.
func InVirtualTime(s *sim.Schedule, nth int) *sim.Schedule {
	out := *s
	out.Engine, out.Seed = Virtual, s.Seed+collisionPeriod*uint64(nth)
	return &out
}

// collisionPeriod says how often the masters start without config epochs.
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

// closestInRealTime returns op itself, unless it needs virtual time.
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
