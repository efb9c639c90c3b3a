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

// Confinement says whether and how the kernel confines the servers. The zero value confines none.
type Confinement struct {
	// FromFile is set if the servers get an input from a file, which may be somebody else's (confine.FromFile).
	FromFile bool
	// Off is set if the user wants no server confined (confine.Off).
	Off bool
	// Writable are the further paths in which the user lets the servers write (confine.Allow).
	Writable []string
	// Vacant are the further ports that the servers may dial while no other program listens on them (confine.AllowVacant).
	Vacant []uint16
}
