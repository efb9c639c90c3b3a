//go:build slow

package probe_test

import (
	"context"
	"errors"
	"io"
	"net"
	"net/netip"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/faketest"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/oracle/probe"
)

func TestAskServing(t *testing.T) {
	for _, c := range []struct{ ping, want string }{
		{"+PONG\r\n", ""},
		{"-NOAUTH Authentication required.\r\n", ""}, // INFO says whether that matters
		{"-LOADING Redis is loading the dataset in memory\r\n", "LOADING"},
	} {
		d := faketest.New(map[string]string{"PING": c.ping, "INFO SERVER": "$19\r\nredis_version:8.6.3\r\n"})
		n := oracletest.Start(t, d, oracle.NodeSpec{})
		info, err := probe.AskServing(t.Context(), n.Addr())
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("PING %q: %+v, %v; want the error %q", c.ping, info, err, c.want)
		}
	}
}

func TestAskEndsWithItsContext(t *testing.T) {
	type asker func(context.Context, netip.AddrPort) (probe.Info, error)
	for name, ask := range map[string]asker{"Ask": probe.Ask, "AskServing": probe.AskServing} {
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
		if _, err := ask(ctx, l.Addr().(*net.TCPAddr).AddrPort()); !errors.Is(err, context.Canceled) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
