//go:build slow

package launch

import (
	"bufio"
	"net"
	"net/netip"
	"sync/atomic"
	"testing"
)

func TestServerThatListensBeforeItHasCommands(t *testing.T) {
	for refusals, want := range map[int32]int32{3: 4, 1000: maxRefusals} {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { l.Close() })
		var pings atomic.Int32
		go func() {
			for c, err := l.Accept(); err == nil; c, err = l.Accept() {
				_, _ = bufio.NewReader(c).ReadString('G') // a failure shows in the count
				reply := "+PONG\r\n"
				if pings.Add(1) <= refusals {
					reply = "-ERR unknown command `PING`\r\n"
				}
				_, _ = c.Write([]byte(reply))
				c.Close()
			}
		}()
		err = Wait{Addr: netip.MustParseAddrPort(l.Addr().String())}.Await(t.Context())
		if err != nil || pings.Load() != want {
			t.Errorf("with %d refusals: %v after %d pings, want %d", refusals, err, pings.Load(), want)
		}
	}
}
