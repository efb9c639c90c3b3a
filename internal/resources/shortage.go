package resources

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"sync"
	"syscall"
)

// Shortage is the error of having run out of something.
type Shortage struct {
	// Of names what ran out, such as "open files".
	Of string
	// Remedy says how to get more, and names the limit.
	Remedy string
	// Err is the error that showed it.
	Err error
}

func (s *Shortage) Error() string {
	return fmt.Sprintf("ran out of %s, which is no fault of a server (%v); %s, or lower --parallel", s.Of, s.Err, s.Remedy)
}

// watchers maps each context of [Watch] to the function that ends it. They all share the limits of the process.
var watchers sync.Map

// Watch returns a context that ends with a [Shortage] as its cause when one is noted, until stop is called.
func Watch(parent context.Context) (ctx context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(parent)
	ctx = context.WithValue(ctx, cancelKey{}, cancel)
	watchers.Store(ctx, cancel)
	return ctx, func() {
		watchers.Delete(ctx)
		cancel(nil)
	}
}

// cancelKey is the key under which a context of [Watch] holds the function that ends it.
type cancelKey struct{}

// Stop ends the context of [Watch] that ctx derives from, if any. It is for a shortage that one run foresees, so other runs go on.
func Stop(ctx context.Context, s *Shortage) {
	if cancel, ok := ctx.Value(cancelKey{}).(context.CancelCauseFunc); ok {
		cancel(s)
	}
}

// Short returns the shortage that has ended ctx, or nil.
func Short(ctx context.Context) *Shortage {
	s, _ := errors.AsType[*Shortage](context.Cause(ctx))
	return s
}

// Note returns err, which may be nil. If it shows a shortage, the contexts of [Watch] have ended by then, so that whoever gets the error
// takes it for the effect of an interruption. It is for every call that makes a socket, a pipe or a process, or opens or writes a server's file.
func Note(err error) error {
	if s := ShortageIn(err); s != nil {
		for _, cancel := range watchers.Range {
			cancel.(context.CancelCauseFunc)(s)
		}
	}
	return err
}

// Noted is [Note] for a call with two results.
func Noted[T any](v T, err error) (T, error) { return v, Note(err) }

// ShortageIn returns the shortage that err shows, or nil.
func ShortageIn(err error) *Shortage {
	if s, is := errors.AsType[*Shortage](err); is || err == nil {
		return s
	}
	path, _ := errors.AsType[*os.PathError](err)
	switch {
	case errors.Is(err, syscall.EMFILE):
		return &Shortage{"open files", fmt.Sprintf("raise the limit of %d (ulimit -n)", fileLimit()), err}
	case errors.Is(err, syscall.ENFILE):
		return &Shortage{"open files", "raise the system's limit (fs.file-max)", err}
	case errors.Is(err, syscall.ENOMEM), errors.Is(err, syscall.ENOBUFS):
		return &Shortage{"memory", "raise the limit on memory", err}
	case errors.Is(err, syscall.EAGAIN) && path != nil && path.Op == "fork/exec":
		return &Shortage{"processes", "raise their limit (ulimit -u, or the container's pids.max)", err}
	case noLocalPort(err):
		return &Shortage{"local ports", "widen their range (net.ipv4.ip_local_port_range)", err}
	}
	return diskShortage(err)
}

// noLocalPort reports whether the kernel found no port to assign. With IPv6, a dial fails in the same way on a host that lacks it.
func noLocalPort(err error) bool {
	op, is := errors.AsType[*net.OpError](err)
	if !is {
		return false
	}
	addr, is := op.Addr.(*net.TCPAddr)
	return is && (op.Op == "dial" && addr.IP.To4() != nil && errors.Is(err, syscall.EADDRNOTAVAIL) ||
		op.Op == "listen" && addr.Port == 0 && errors.Is(err, syscall.EADDRINUSE))
}
