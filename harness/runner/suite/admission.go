package suite

import (
	"context"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/resources"
)

// Admission decides when a case may begin: when the machine is not too busy, and there are open files and nodes to spare. It is
// safe for concurrent use.
type Admission struct {
	pressure pressure
	room     capacities
}

// NewAdmission returns an Admission for the cases that run on these drivers.
func NewAdmission(d Drivers) *Admission {
	lazyTimers()
	return &Admission{pressure: pressure{turn: make(Gate, 1), starts: newGate()}, room: newCapacities(d)}
}

// Watch measures the load of the machine until ctx ends. It must be running while cases enter.
func (a *Admission) Watch(ctx context.Context) {
	if !resources.IsSimulated(ctx) {
		a.pressure.watch(ctx)
	}
}

// Starts is the gate through which the servers of admitted cases start.
func (a *Admission) Starts() Gate { return a.pressure.starts }

// Enter waits until a case may begin, or for the end of ctx. The caller calls leave in either case. A case that cannot fit into the limit
// on open files stops the run that ctx belongs to.
func (a *Admission) Enter(ctx context.Context, c *scenario.Case) (leave func()) {
	a.pressure.begin(ctx)
	return a.takeRoom(ctx, c)
}

// takeRoom is the rest of [Admission.Enter], for a case that the pressure has let begin.
func (a *Admission) takeRoom(ctx context.Context, c *scenario.Case) (leave func()) {
	if short := fileShortage(c); short != nil {
		resources.Stop(ctx, short)
	}
	give := a.room.take(ctx, c)
	return func() {
		give()
		a.pressure.end()
	}
}
