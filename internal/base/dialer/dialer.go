// Package dialer opens connections to servers, over TCP unless the context has another way. A simulation uses that to do without sockets,
// which cost system calls and hold up the clock of testing/synctest.
//
// It leaves TLS to package transport, and the check of the address to its caller.
package dialer

import (
	"context"
	"net"
	"net/netip"
	"time"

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

// Dial opens a connection.
func Dial(ctx context.Context, addr netip.AddrPort, timeout time.Duration) (net.Conn, error) {
	if f := In(ctx); f != nil {
		return f(addr)
	}
	// On loopback a peer cannot vanish silently, and a keep-alive costs four system calls.
	d := net.Dialer{Timeout: timeout, KeepAlive: -1}
	return resources.Noted(d.DialContext(ctx, "tcp", addr.String()))
}
