package bus

import (
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/bus/busgen"
	"github.com/slotdiff/slotdiff/internal/clock"
)

// An interrupted campaign does not wait for a silent node.
func TestAwaitEndsWithTheCampaign(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		nc, silent := net.Pipe()
		defer silent.Close()
		quit := make(chan struct{})
		close(quit)
		for untilClosed, want := range map[bool]string{false: "0 answers", true: "stays open"} {
			if err := (&conn{nc: nc}).await(1, untilClosed, clock.In(time.Hour), quit); err == nil || err.Error() != want {
				t.Errorf("gone %v: %v, want %q", untilClosed, err, want)
			}
		}
		s := &side{newLink: make(chan struct{}), quit: quit}
		if err := s.awaitDial(busgen.ActorP, 1, dialTime); err != errNoDial {
			t.Errorf("a dial: %v", err)
		}
	})
}
