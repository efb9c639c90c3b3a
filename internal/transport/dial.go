package transport

import (
	"context"
	"io"
	"net"
	"net/netip"
	"os"
	"time"

	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/internal/resources"
	"github.com/slotdiff/slotdiff/internal/runenv"
	"github.com/slotdiff/slotdiff/internal/slowdown"
)

// Dialer connects to a server without waiting. The nil value stands for TCP. A simulation uses a Dialer to do without sockets,
// which cost system calls and hold up the clock of testing/synctest.
type Dialer func(netip.AddrPort) (net.Conn, error)

// WithDialer returns a context in which [Dial] uses f.
func WithDialer(ctx context.Context, f Dialer) context.Context {
	return runenv.With(ctx, func(env *runenv.Env) { env.Dialer = f })
}

// DialerIn returns what [WithDialer] has set, or nil.
func DialerIn(ctx context.Context) Dialer { return runenv.Of(ctx).Dialer }

// Simulated is a connection without a socket, in a simulation. It cannot keep deadlines in real time, and no other goroutine may close
// it.
type Simulated interface {
	// Bind makes the connection's reads end when ctx ends. A read that has any deadline ends after timeout instead of at that deadline.
	Bind(ctx context.Context, timeout time.Duration)
}

// CloseWith ends the reads of a connection when ctx ends. c must have been dialed with ctx. Calling stop leaves c open.
func CloseWith(ctx context.Context, c io.Closer) (stop func() bool) {
	if clock.Of(ctx).IsVirtual() {
		return func() bool { return ctx.Err() == nil }
	}
	return context.AfterFunc(ctx, func() { c.Close() })
}

// Dial opens a connection within timeout, which --slowdown multiplies. If the connection is [Simulated], timeout also limits each read.
func Dial(ctx context.Context, addr netip.AddrPort, timeout time.Duration) (net.Conn, error) {
	if f := DialerIn(ctx); f != nil {
		c, err := f(addr)
		if s, ok := c.(Simulated); ok {
			s.Bind(ctx, slowdown.Limit(ctx, timeout))
		}
		return c, err
	}
	return DialTCP(ctx, addr, timeout)
}

// DialTCP is [Dial] without a [Dialer]. The timeout and the connection's deadlines count the server's own time.
func DialTCP(ctx context.Context, addr netip.AddrPort, timeout time.Duration) (net.Conn, error) {
	// TCP keep-alives are off: on loopback a peer cannot vanish silently, and enabling them costs four system calls.
	d := net.Dialer{Timeout: slowdown.Limit(ctx, timeout), KeepAlive: -1}
	for end := clock.Limit(ctx, timeout, addr); ; {
		c, err := resources.Noted(d.DialContext(ctx, "tcp", addr.String()))
		if err == nil {
			return clock.Conn(c), nil
		}
		d.Timeout = end.Left()
		if !os.IsTimeout(err) || d.Timeout <= 0 || ctx.Err() != nil {
			return nil, err
		}
	}
}
