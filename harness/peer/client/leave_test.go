//go:build slow

package client_test

import (
	"io"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/internal/setuptest"
)

func TestLeaveWaitsForTheServer(t *testing.T) {
	for closes, limit := range map[bool]time.Duration{true: time.Minute, false: time.Millisecond} {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		nc, err := net.Dial("tcp", setuptest.CloseAtEnd(t, l).Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		server, err := l.Accept()
		if err != nil {
			t.Fatal(err)
		}
		var forgotten atomic.Bool
		go func() {
			_, _ = io.Copy(io.Discard, server)
			if forgotten.Store(closes); closes {
				server.Close()
			}
		}()
		c := client.New(nc, time.Minute)
		if left := c.Leave(limit); left != closes || forgotten.Load() != closes || !c.Closed() {
			t.Errorf("the server closes: %t; left: %t, forgotten: %t", closes, left, forgotten.Load())
		}
		server.Close()
	}
}
