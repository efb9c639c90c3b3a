package runenv

import (
	"context"
	"crypto/tls"
	"net/netip"
	"time"
)

// The types of Env's fields are declared here, because the packages that implement them import runenv, and so cannot be imported by it.

// Clock is a virtual clock, which slotdiff advances for the servers and for its own tasks.
type Clock interface {
	Now() time.Time
	// RunUntil lets the servers and the other tasks run until done is true. It returns false if the limit comes first.
	RunUntil(limit time.Duration, done func() bool) bool
	// Go starts a task, which may wait only through RunUntil.
	Go(func())
}

// Scheduler runs a server in virtual time, once the process driver has started it. Such a server runs only when the scheduler lets it, and has no
// real port, so the driver never connects to it. The driver still owns the server's process, files and log.
type Scheduler interface {
	// Env returns the server's environment, given the one that it would have had.
	Env(usual []string) []string
	// AwaitReady returns once the server is ready, or has ended. The driver closes ended when the server's process has ended.
	AwaitReady(ctx context.Context, addr netip.AddrPort, ended <-chan struct{}) error
}

// LoadMeter measures how busy the machine is.
type LoadMeter interface {
	// Lost returns the total time for which a process that was ready to run has had no processor.
	Lost() time.Duration
}

// WaitList lists what slotdiff is currently waiting for, so that a progress line can show it. It is a *slowdown.Waits.
type WaitList interface {
	// Begin lists a wait until end is called. what completes the phrase "waiting for ..." in a progress line.
	Begin(what string) (end func())
}

// TLS is the configuration with which one party takes part in TLS handshakes. Its methods are defined on transport.TLS.
type TLS struct {
	AsClient, AsServer *tls.Config
	// Stalls is set for a peer that begins a handshake and never ends it.
	Stalls bool
}

// Counters collects the code coverage counters of servers. It is what a driver needs of a *counters.Store.
type Counters interface {
	// Env returns the variables that make a process write its counters to the store when it exits.
	Env() []string
	// Save adds the coverage counters of a running process to the store, and reports whether the process has any.
	Save(pid int) bool
	// Ended records that a server has ended, and what became of its coverage counters.
	Ended(CountersFate)
	// Collect adds up the coverage files of the processes that have exited.
	Collect()
}

// CountersFate says what became of a server's coverage counters when the server ended.
type CountersFate int

// The values of [CountersFate].
const (
	CountersKept    CountersFate = iota // they were saved, or the server wrote them
	CountersCrashed                     // the server crashed, and so wrote none
	CountersLost                        // the counters are missing for any other reason
)

// Breakpoints gives servers the breakpoints on their changed lines. It is what a driver needs of a *breakpoints.Set.
type Breakpoints interface {
	// Env returns the environment of a server that starts in ctx, given its usual one.
	Env(ctx context.Context, usual []string) []string
}
