package clock

import (
	"context"
	"net/netip"
)

// Scheduler takes over a server that the process driver starts. Such a server runs only when it is given a turn, and has no real port, so the
// driver never connects to it. The driver still owns its process, its files and its log.
type Scheduler interface {
	// Env returns the server's environment, given the one that it would have had.
	Env(usual []string) []string
	// AwaitReady returns once the server is ready, or has ended. ended is closed after that end.
	AwaitReady(ctx context.Context, addr netip.AddrPort, ended <-chan struct{}) error
}

type schedulerKey struct{}

// WithScheduler returns the context for a start or a restart.
func WithScheduler(ctx context.Context, s Scheduler) context.Context {
	return context.WithValue(ctx, schedulerKey{}, s)
}

// SchedulerIn returns what [WithScheduler] has set, or nil.
func SchedulerIn(ctx context.Context) Scheduler {
	s, _ := ctx.Value(schedulerKey{}).(Scheduler)
	return s
}
