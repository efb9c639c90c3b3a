// Package dialer opens connections to servers, over TCP unless the context has another way. A simulation uses that to do without sockets,
// which cost system calls and hold up the clock of testing/synctest.
//
// It leaves TLS to package transport, and the check of the address to its caller.
package dialer

import (
	"context"
	"io"
	"net"
	"net/netip"
	"time"

	"github.com/slotdiff/slotdiff/internal/base/clock"
	"github.com/slotdiff/slotdiff/internal/base/resources"
)

// Func connects to a server without waiting. The nil value stands for TCP.
type Func func(netip.AddrPort) (net.Conn, error)

type key struct{}

// With returns a context in which [Dial] uses f.
func With(ctx context.Context, f Func) context.Context { return context.WithValue(ctx, key{}, f) }

// In returns what [With] has set, or nil.
func In(ctx context.Context) Func {
	f, _ := ctx.Value(key{}).(Func)
	return f
}

// Simulated is a connection that cannot keep deadlines in real time, and that no other goroutine may close.
type Simulated interface {
	// Bind makes reads end with ctx, and after the timeout if they have any deadline.
	Bind(ctx context.Context, timeout time.Duration)
}

// CloseWith ends the reads of a connection when ctx ends. It must have been dialed with that context. stop is that of [context.AfterFunc].
func CloseWith(ctx context.Context, c io.Closer) (stop func() bool) {
	if clock.Of(ctx).IsVirtual() {
		return func() bool { return ctx.Err() == nil }
	}
	return context.AfterFunc(ctx, func() { c.Close() })
}

// Dial opens a connection. The timeout is also that of each read, if the connection is [Simulated].
func Dial(ctx context.Context, addr netip.AddrPort, timeout time.Duration) (net.Conn, error) {
	if f := In(ctx); f != nil {
		c, err := f(addr)
		if s, ok := c.(Simulated); ok {
			s.Bind(ctx, timeout)
		}
		return c, err
	}
	// On loopback a peer cannot vanish silently, and a keep-alive costs four system calls.
	d := net.Dialer{Timeout: timeout, KeepAlive: -1}
	return resources.Noted(d.DialContext(ctx, "tcp", addr.String()))
}
