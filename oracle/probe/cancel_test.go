//go:build slow

package probe_test

import (
	"context"
	"errors"
	"io"
	"net"
	"testing"

	"github.com/slotdiff/slotdiff/oracle/probe"
)

func TestAskEndsWithItsContext(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	go func() { // a server that takes the request and never answers
		if c, err := l.Accept(); err == nil {
			defer c.Close()
			c.Read(make([]byte, 1))
			cancel()
			io.Copy(io.Discard, c)
		}
	}()
	if _, err := probe.Ask(ctx, l.Addr().(*net.TCPAddr).AddrPort()); !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
}
