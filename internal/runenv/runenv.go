// Package runenv has what is fixed for a run, as one struct. The struct travels in a context, because every connection and every start of a server
// reads it. An option that can be an argument does not belong here.
//
// The package only holds the values. The comment of each field names, in parentheses, the function that sets the field. That function's package gives
// the value its effect.
package runenv

import (
	"context"
	"net"
	"net/netip"
)

// Env is the environment in which a run starts servers and talks to them. The zero value stands for real time, plain TCP on loopback and the usual
// time limits.
//
// A part of a run may work in a changed copy. For example, one episode has a virtual Clock.
type Env struct {
	// Clock is the servers' virtual time, or nil for real time (clock.With).
	Clock Clock
	// Scheduler runs the server that starts next in virtual time. It is nil in real time (clock.WithScheduler).
	Scheduler Scheduler
	// Simulated is set if slotdiff's own time is not the machine's, as in testing/synctest. The machine's load is then ignored (resources.Simulated).
	Simulated bool

	// Slowdown is the factor by which time limits are stretched. Zero means that nobody has chosen one (slowdown.With).
	Slowdown int
	// Waits lists what slotdiff is waiting for, so that a progress line can show it. It may be nil (slowdown.WithWaits).
	Waits WaitList

	// Dialer connects to servers without sockets. If it is nil, connections use TCP (transport.WithDialer).
	Dialer func(netip.AddrPort) (net.Conn, error)
	// TLS is how servers are started and connections are wrapped. If it is nil, they use plain text (transport.With).
	TLS *TLS
	// AllowedNets are the networks besides loopback whose addresses servers may be given (loopback.Allow).
	AllowedNets []netip.Prefix
	// Isolated is set in a network namespace that has only loopback, where servers may be given any address (loopback.Isolated).
	Isolated bool
	// Confinement says whether and how the kernel confines the servers.
	Confinement Confinement

	// BreakpointTable is the file in which the servers of one episode mark their hits. If it is empty, they use the common table (breakpoints.Set.Watch).
	BreakpointTable string

	// TargetFirst lets the target start its servers, and begin each step, before the reference. It is set for every other rerun of two builds,
	// and runner.Run reads it (judge.Try).
	TargetFirst bool
}

type key struct{}

// Of returns a copy of the environment of ctx, or the zero value if ctx has none.
func Of(ctx context.Context) Env {
	if env, ok := ctx.Value(key{}).(*Env); ok {
		return *env
	}
	return Env{}
}

// With returns a context whose environment is a copy that change has edited. The environment of ctx stays as it is.
func With(ctx context.Context, change func(*Env)) context.Context {
	env := Of(ctx)
	change(&env)
	return context.WithValue(ctx, key{}, &env)
}
