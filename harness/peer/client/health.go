package client

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"time"

	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/internal/slowdown"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// Server is the part of a server that health checks need. Every oracle.Node implements it.
type Server interface {
	Addr() netip.AddrPort
	// Done is closed when the server has exited, and Err says how.
	Done() <-chan struct{}
	Err() error
}

// A healthy server answers PING on a new connection within Pulse, or a multiple of it if it is known to be slow. One that misses three in a row hangs.
const (
	Pulse = time.Second
	tries = 3
)

// LateAnswer is the timeout of one more PING to a server that hangs. If it answers that, it has only been frozen for a while.
const LateAnswer = 10 * time.Second

// crashReportTime is how long a server may live on after it stops answering. Redis uses it to write a crash report.
const crashReportTime = 3 * time.Second

// Health returns these errors.
var (
	ErrEnded = errors.New("the server has ended")
	ErrHangs = errors.New("no answer to PING")
)

// Ended returns how a server exited, or nil while it runs.
func Ended(s Server) error {
	select {
	case <-s.Done():
	default:
		return nil
	}
	if err := s.Err(); err != nil {
		return fmt.Errorf("%w: %w", ErrEnded, err)
	}
	return ErrEnded
}

// Health returns nil if a server gives any answer to PING, and otherwise wraps ErrEnded or ErrHangs. If ctx ends first, it returns ctx's
// error, which says nothing about the server.
func Health(ctx context.Context, s Server) error {
	var last error
	for range tries {
		if last = Ping(ctx, s.Addr(), Pulse); last == nil {
			return nil
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if !IsTimeout(last) {
			break // it closed the connection or no longer listens
		}
	}
	reported, stop := clock.In(crashReportTime).And(ctx, s.Addr()).Timer()
	defer stop()
	select {
	case <-s.Done():
		return Ended(s)
	case <-ctx.Done():
		return ctx.Err()
	case <-reported:
	}
	if !IsTimeout(last) {
		if last = Ping(ctx, s.Addr(), Pulse); last == nil {
			return nil
		}
	}
	return fmt.Errorf("%w within %v, three times: %w", ErrHangs, slowdown.Limit(ctx, Pulse), bare(last))
}

// Ping returns nil if a server answers PING on a fresh connection. --slowdown multiplies within. It times out at once if ctx ends.
func Ping(ctx context.Context, addr netip.AddrPort, within time.Duration) error {
	c, err := Dial(ctx, addr, within)
	if err != nil {
		return err
	}
	defer c.Close()
	if err := c.Write(resp.AppendCommandStrings(nil, "PING")); err != nil {
		return err
	}
	_, err = c.ReadContext(ctx, c.Timeout)
	return err
}

// bare strips the addresses from a net error, because the local port differs in every run.
func bare(err error) error {
	if op, ok := errors.AsType[*net.OpError](err); ok {
		return fmt.Errorf("%s: %w", op.Op, op.Err)
	}
	return err
}
