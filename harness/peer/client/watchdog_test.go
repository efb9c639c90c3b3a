package client

import (
	"errors"
	"net"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slotdiff/slotdiff/internal/transport"
)

// Each server answers PING again when the limit is over, so Health alone finds nothing.
func TestWatchdogSeesOnlyAFreezeOfTheWholeLimit(t *testing.T) {
	const limit = 10 * time.Second
	for freeze, want := range map[time.Duration]error{0: nil, limit / 2: nil, limit: ErrHangs} {
		synctest.Test(t, func(t *testing.T) {
			recovers := time.Now().Add(freeze)
			ctx := transport.WithDialer(t.Context(), func(netip.AddrPort) (net.Conn, error) {
				ours, theirs := net.Pipe()
				go func() {
					_, _ = theirs.Read(make([]byte, 64))
					<-time.After(time.Until(recovers))
					_, _ = theirs.Write([]byte("+PONG\r\n")) // the watchdog may have given up
				}()
				return ours, nil
			})
			s := &server{addr: netip.MustParseAddrPort("127.0.0.1:1")}
			w := Watch(ctx, s, limit)
			defer w.Stop()
			<-time.After(limit)
			if err := w.Health(ctx, s); !errors.Is(err, want) {
				t.Errorf("after a freeze of %v: %v, want %v", freeze, err, want)
			}
		})
	}
}
