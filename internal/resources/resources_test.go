package resources_test

import (
	"errors"
	"fmt"
	"net"
	"os"
	"syscall"
	"testing"

	"github.com/slotdiff/slotdiff/internal/resources"
)

func TestOnlyAShortageEndsTheContext(t *testing.T) {
	socket := func(op, ip string, port int, errno syscall.Errno) error {
		return &net.OpError{Op: op, Addr: &net.TCPAddr{IP: net.ParseIP(ip), Port: port}, Err: os.NewSyscallError(op, errno)}
	}
	for _, tc := range []struct {
		err  error
		want string
	}{
		{nil, ""},
		{fmt.Errorf("node a: %w", socket("dial", "127.0.0.1", 7000, syscall.EMFILE)), "open files"},
		{&os.PathError{Op: "open", Err: syscall.ENFILE}, "open files"},
		{&os.PathError{Op: "fork/exec", Err: syscall.ENOMEM}, "memory"},
		{&os.PathError{Op: "fork/exec", Err: syscall.EAGAIN}, "processes"},
		{&os.PathError{Op: "read", Err: syscall.EAGAIN}, ""},
		{socket("dial", "127.0.0.1", 7000, syscall.EADDRNOTAVAIL), "local ports"},
		{socket("dial", "::1", 7000, syscall.EADDRNOTAVAIL), ""},
		{socket("dial", "127.0.0.1", 7000, syscall.ECONNREFUSED), ""},
		{socket("listen", "127.0.0.1", 0, syscall.EADDRINUSE), "local ports"},
		{socket("listen", "127.0.0.1", 7000, syscall.EADDRINUSE), ""},
		{socket("listen", "127.0.0.2", 0, syscall.EADDRNOTAVAIL), ""},
		{errors.New("the server logs: too many open files"), ""},
		{&resources.Shortage{Of: "ports"}, "ports"},
		{&os.PathError{Op: "write", Path: "nodes.conf", Err: syscall.ENOSPC}, "disk space"},
		{&os.PathError{Op: "mkdir", Path: "a", Err: syscall.EDQUOT}, "disk space"},
		{&os.PathError{Op: "write", Path: "nodes.conf", Err: syscall.EFBIG}, ""},
		{&os.PathError{Op: "write", Path: os.Stdout.Name(), Err: syscall.ENOSPC}, ""},
		{&os.PathError{Op: "fork/exec", Err: syscall.ENOSPC}, ""},
		{errors.New("the server logs: no space left on device"), ""},
	} {
		ctx, stop := resources.Watch(t.Context())
		if err := resources.Note(tc.err); !errors.Is(err, tc.err) {
			t.Errorf("%v has become %v", tc.err, err)
		}
		got := ""
		if short := resources.Short(ctx); short != nil {
			got = short.Of
		}
		if got != tc.want || (ctx.Err() == nil) != (got == "") {
			t.Errorf("%v: a shortage of %q, and the context has %v; want %q", tc.err, got, ctx.Err(), tc.want)
		}
		stop()
	}
}

func TestStopEndsOnlyItsOwnRun(t *testing.T) {
	own, stop := resources.Watch(t.Context())
	defer stop()
	other, stopOther := resources.Watch(t.Context())
	defer stopOther()
	short := resources.ShortageIn(syscall.EMFILE)
	resources.Stop(t.Context(), short) // nothing watches this context
	resources.Stop(own, short)
	if resources.Short(own) != short || other.Err() != nil {
		t.Errorf("its own run ends with %v, and the other with %v", resources.Short(own), other.Err())
	}
}
