package launch

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"sync/atomic"
	"time"

	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/internal/slowdown"
	"github.com/slotdiff/slotdiff/oracle"
)

// ErrEnded is returned by Await if the server ended before it was ready.
var ErrEnded = errors.New("the server ended")

// patience is how long Await waits before it diagnoses the delay.
const patience = 1500 * time.Millisecond

// maxRefusals is how often a server must call PING unknown before that is its answer. It may listen before it has registered its commands.
const maxRefusals = 30

// maxMisses is how many PINGs in a row a server that listens must miss before it hangs. That takes ten seconds, half of the limit for a start.
const maxMisses = 5

// Wait describes the wait for one server.
type Wait struct {
	Addr        netip.AddrPort
	HasPassword bool
	// Ended is closed when the server has ended.
	Ended <-chan struct{}
	// Likely is closed when a PING is likely to succeed. It may be nil.
	Likely <-chan struct{}
	// Listeners returns the addresses that the server listens on, and whether it seems to have finished starting.
	// It may be nil.
	Listeners func() (addrs []netip.AddrPort, settled bool)
	// Progress is called once with the reason for a long wait. It may be nil.
	Progress func(string)
}

// Await returns when the server answers PING, or when it is clear that it will not.
func (w Wait) Await(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer slowdown.BeginWait(ctx, "a new node to answer PING")()
	var reason atomic.Pointer[error]
	reason.Store(&ErrNotListening)
	result := make(chan error, 1)
	go func() { result <- w.poll(ctx, &reason) }()
	look := time.NewTimer(patience)
	defer look.Stop()
	for reported := false; ; reported = true {
		select {
		case err := <-result:
			return err
		case <-w.Ended:
			return ErrEnded
		case <-look.C:
		}
		why := *reason.Load()
		if errors.Is(why, ErrNotListening) {
			if err := w.misplaced(ctx); err != nil {
				return err
			}
		}
		if w.Progress != nil && !reported {
			w.Progress("still waiting for the server: " + why.Error())
		}
		look.Reset(patience / 3)
	}
}

// poll pings the server until the outcome is final, and keeps the reason why it is not ready in reason.
func (w Wait) poll(ctx context.Context, reason *atomic.Pointer[error]) error {
	likely, refusals, misses := w.Likely, 0, 0
	for pause := 4 * time.Millisecond; ; pause = min(pause*5/4, 50*time.Millisecond) {
		select {
		case <-likely:
			likely = nil
		case <-time.After(pause):
		case <-ctx.Done():
			return fmt.Errorf("%w: %w", *reason.Load(), endOf(ctx))
		}
		before := reason.Swap(new(silence(misses))) // for as long as the PING takes
		err := ping(ctx, w.Addr, w.HasPassword)
		if errors.Is(err, errUnknown) {
			refusals++
		}
		switch {
		case refusals == maxRefusals:
			return nil
		case err == nil || errors.Is(err, ErrUnusable):
			return err
		case errors.Is(err, errNoConnection) || ctx.Err() != nil && !errors.Is(err, errNoAnswer): // it was interrupted, which proves nothing
			reason.Store(before)
		case errors.Is(err, errNoAnswer):
			misses++
		default:
			misses = 0
			reason.Store(&err)
		}
	}
}

// silence is the reason why a server is not ready while a PING is under way, after it has missed so many others in a row.
func silence(misses int) error {
	if misses < maxMisses {
		return errNoAnswer
	}
	return oracle.ErrSilent
}

// endOf is the error of a context that has ended, also if a timeout of package clock has ended its parent.
func endOf(ctx context.Context) error {
	if errors.Is(context.Cause(ctx), context.DeadlineExceeded) {
		return context.DeadlineExceeded
	}
	return ctx.Err()
}

// misplaced returns an error if the server has finished starting and serves somewhere other than on w.Addr.
func (w Wait) misplaced(ctx context.Context) error {
	if w.Listeners == nil {
		return nil
	}
	addrs, settled := w.Listeners()
	if !settled {
		return nil
	}
	for _, a := range addrs {
		if a.Port() == w.Addr.Port() {
			if !Refuses(w.Addr) {
				return nil // it has just come up
			}
			return fmt.Errorf("it listens on %s, which is not reachable as 127.0.0.1: bind that address, and run a container with --network host",
				a.Addr())
		}
	}
	ctx, cancel := clock.WithTimeout(ctx, patience/5)
	defer cancel()
	for _, a := range addrs {
		if a.Addr().IsUnspecified() {
			a = netip.AddrPortFrom(w.Addr.Addr(), a.Port())
		}
		// A port that does not speak RESP may be for metrics, and open long before the server's own.
		if !a.Addr().IsLoopback() {
			continue
		}
		if _, err := Ask(ctx, a, "PING"); err == nil {
			return fmt.Errorf("it listens on another port than the one it was given: pass {port} to its own option, as in --port {port}\n"+
				"it answers PING on port %d", a.Port())
		}
	}
	return nil
}
