//go:build slow

package server

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/wire/bus"
)

// A socket that listens on all interfaces also accepts connections to 127.0.0.2.
func TestListensOnLoopbackUnlessBound(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux has 127.0.0.2 on loopback by default")
	}
	t.Parallel()
	withoutBind := func(ctx context.Context, args []string, stdout, stderr io.Writer) int {
		at := slices.Index(args, "--bind") // the one that every test gets
		return Main(ctx, slices.Delete(args, at, at+2), stdout, stderr)
	}
	for _, c := range []struct {
		args      []string
		bind      string
		elsewhere bool
	}{
		{nil, "127.0.0.1 -::1", false},
		{[]string{"--protected-mode", "no"}, "127.0.0.1 -::1", false},
		{[]string{"--bind", "127.0.0.1", "127.0.0.2"}, "127.0.0.1 127.0.0.2", true},
	} {
		n := startAs(t, withoutBind, t.TempDir(), c.args...)
		n.expect("CONFIG GET bind", c.bind)
		for _, port := range []int{n.port, n.port + bus.PortIncrement} {
			for host, want := range map[string]bool{"127.0.0.1": true, "127.0.0.2": c.elsewhere} {
				conn, err := net.Dial("tcp", net.JoinHostPort(host, itoa(port)))
				if err == nil {
					conn.Close()
				}
				if (err == nil) != want {
					t.Errorf("%q: connecting to %s:%d gives %v", c.args, host, port, err)
				}
			}
		}
	}
}

func TestUnixSocketReplacesOnlyAStaleSocket(t *testing.T) {
	t.Parallel()
	dir, err := os.MkdirTemp("", "unix") //nolint:usetesting // the path of a socket must be short
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	stale, notes := filepath.Join(dir, "stale"), filepath.Join(dir, "notes")
	l, err := net.ListenUnix("unix", &net.UnixAddr{Name: stale})
	if err != nil {
		t.Fatal(err)
	}
	l.SetUnlinkOnClose(false)
	if err := errors.Join(l.Close(), os.WriteFile(notes, []byte("mine"), 0o600)); err != nil {
		t.Fatal(err)
	}
	start(t, t.TempDir(), "--unixsocket", stale).expect("PING", "PONG")
	launch(t, Main, t.TempDir(), "--unixsocket", stale).awaitLog("is in use by another server")
	launch(t, Main, t.TempDir(), "--unixsocket", notes).awaitLog("Failed opening Unix socket")
	if text, err := os.ReadFile(notes); string(text) != "mine" {
		t.Errorf("the file has %q (%v)", text, err)
	}
}
