package launch

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"strings"
	"syscall"
	"time"

	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/internal/resources"
	"github.com/slotdiff/slotdiff/internal/transport"
	"github.com/slotdiff/slotdiff/oracle/probe"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// answerTime bounds one request. A proxy may accept a connection before it can serve it.
const answerTime = 2 * time.Second

// Ask sends one command on a new connection, without the HELLO that client libraries send first.
func Ask(ctx context.Context, addr netip.AddrPort, args ...string) (resp.Value, error) {
	ctx, cancel := clock.Limit(ctx, answerTime, addr).Context(ctx)
	defer cancel()
	c, err := resources.Noted((&net.Dialer{KeepAlive: -1}).DialContext(ctx, "tcp", addr.String()))
	if err != nil {
		return resp.Value{}, err
	}
	c = transport.In(ctx).Client(c)
	defer c.Close()
	defer context.AfterFunc(ctx, func() { _ = c.SetDeadline(time.Now()) })() // it fails only on a closed connection
	if _, err := c.Write(resp.AppendCommandStrings(nil, args...)); err != nil {
		return resp.Value{}, err
	}
	return resp.NewReader(c, resp.Limits{MaxBulk: 1 << 20, MaxElems: 1 << 12, MaxDepth: 2}).Read()
}

// Refuses reports whether nothing listens on addr.
func Refuses(addr netip.AddrPort) bool {
	c, err := resources.Noted(net.DialTimeout("tcp", addr.String(), answerTime))
	if err == nil {
		c.Close()
	}
	return errors.Is(err, syscall.ECONNREFUSED)
}

// Occupied reports whether something listens on one of a node's ports.
func Occupied(addr, bus netip.AddrPort) bool { return !Refuses(addr) || !Refuses(bus) }

// AddressInUse reports whether a server's output says that it could not bind a port.
func AddressInUse(output string) bool {
	output = strings.ToLower(output)
	return strings.Contains(output, "address already in use") || strings.Contains(output, "failed listening on port")
}

// Reasons why a server is not ready yet.
var (
	ErrNotListening = errors.New("nothing listens on 127.0.0.1:{port}")
	errNoConnection = errors.New("no connection was made in time")
	errNoAnswer     = errors.New("it accepts connections but does not answer PING")
	errCloses       = errors.New("it closes the connection instead of answering PING")
	errLoading      = errors.New("it answers PING with LOADING")
	errUnknown      = errors.New("it does not know PING")
)

// ErrUnusable marks an answer to PING that waiting will not change.
var ErrUnusable = errors.New("it answers PING")

// Ping returns nil if the server is ready, and otherwise the reason, without addresses. Any reply but LOADING counts, unless
// it demands a password and the node was not given one.
func Ping(ctx context.Context, addr netip.AddrPort, hasPassword bool) error {
	if err := ping(ctx, addr, hasPassword); !errors.Is(err, errUnknown) {
		return err
	}
	return nil
}

// ping is [Ping], and also says if the server does not know the command.
func ping(ctx context.Context, addr netip.AddrPort, hasPassword bool) error {
	v, err := Ask(ctx, addr, "PING")
	if bad, ok := errors.AsType[*resp.FormatError](err); ok {
		return fmt.Errorf("%w with something other than RESP: %s", ErrUnusable, bad.Reason)
	}
	op, failed := errors.AsType[*net.OpError](err)
	switch {
	case errors.Is(err, transport.ErrHandshake):
		return fmt.Errorf("%w with an error: %w", ErrUnusable, err)
	case errors.Is(err, syscall.ECONNREFUSED):
		return ErrNotListening
	case failed && op.Op == "dial" && op.Timeout():
		return errNoConnection
	case errors.Is(err, os.ErrDeadlineExceeded), errors.Is(err, context.DeadlineExceeded):
		return errNoAnswer
	case err != nil:
		return errCloses
	case !v.IsError():
		return nil
	}
	switch code, _, _ := strings.Cut(string(v.Str), " "); {
	case code == "LOADING":
		return errLoading
	case strings.Contains(string(v.Str), "unknown command"):
		return errUnknown
	case code == "NOAUTH" && !hasPassword:
		return fmt.Errorf("%w with %.100q: it wants AUTH; start it without a password", ErrUnusable, v.Str)
	case code == "DENIED":
		return fmt.Errorf("%w with %.100q: turn its protected mode off", ErrUnusable, v.Str)
	}
	return nil
}

// Locked reports whether err is the refusal that a server with these directives may give to a client that has not authenticated.
func Locked(err error, directives [][2]string) bool {
	return err != nil && HasPassword(directives) && (strings.Contains(err.Error(), "NOAUTH ") || strings.Contains(err.Error(), "NOPERM "))
}

// HasPassword reports whether directives may make a server demand AUTH.
func HasPassword(directives [][2]string) bool {
	for _, d := range directives {
		switch strings.ToLower(d[0]) {
		case "requirepass", "user", "aclfile":
			return true
		}
	}
	return false
}

// Describe returns what the server reports in INFO server. Missing fields are zero, except that the product defaults to name.
func Describe(ctx context.Context, addr netip.AddrPort, name string) probe.Info {
	v, err := Ask(ctx, addr, "INFO", "server")
	if err == nil && v.IsError() {
		v, err = Ask(ctx, addr, "INFO")
	}
	if err != nil || v.IsError() {
		return probe.Info{Product: name}
	}
	return probe.ReadInfo(string(v.Str), name)
}
