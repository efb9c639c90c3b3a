package busgen

import (
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// A server under test may read a packet whose signature is wrong. The runner also refuses it, so its finding could not be confirmed.
func TestRejectedFrameNamesNoForeignAddress(t *testing.T) {
	const announcedIP = 2168
	for ip, want := range map[string]bool{"127.0.0.1": false, "name.invalid": true} {
		s, l := newScheduler(nil, new(guard.Progress)), Link{ActorU, Out}
		s.dial(l)
		frame := slices.Clone(Introduction(ActorU).Frame[:bus.HeaderLen])
		frame[0] = 'X'
		copy(frame[announcedIP:], ip+"\x00")
		if eff := s.model.send(l, frame); slices.Contains(eff.unsafe, foreignAddress) != want {
			t.Errorf("%s: unsafe for %q", ip, eff.unsafe)
		}
	}
}
