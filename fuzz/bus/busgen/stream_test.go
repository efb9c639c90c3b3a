package busgen

import (
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// A repeated partial packet is checked with all its copies, because they combine into new packets.
func TestStream(t *testing.T) {
	l := Link{0, Out}
	c := newScheduler(nil, new(guard.Progress))
	c.perform(&Op{Do: DoDial, Link: l})
	whole := AppendFence(nil, l, nil)
	for _, tc := range []struct {
		frame       []byte
		times, want int
	}{
		{whole, 0, len(whole)},
		{whole, 7, len(whole)},
		{whole[:928], 1, 928},
		{whole[:928], 7, 7 * 928},
	} {
		if got := len(c.stream(&Op{Do: DoSend, Link: l, Frame: tc.frame, Times: tc.times})); got != tc.want {
			t.Errorf("%d bytes, %d times: %d, want %d", len(tc.frame), tc.times, got, tc.want)
		}
	}
	c.perform(&Op{Do: DoSend, Link: l, Frame: whole[:bus.HeaderLen/2]})
	if got := len(c.stream(&Op{Do: DoSend, Link: l, Frame: whole, Times: 3})); got != 3*len(whole) {
		t.Errorf("behind half a packet: %d", got)
	}
}

// The remainder is right wherever the stream is cut.
func TestRemainder(t *testing.T) {
	frame := AppendFence(nil, Link{ActorP, Out}, nil)
	for _, tc := range []struct{ have, want int }{
		{0, 0}, {7, 7}, {8, 8}, {len(frame) - 1, len(frame) - 1}, {len(frame), 0}, {len(frame) + 9, 9},
	} {
		b := slices.Concat(frame, frame)[:tc.have]
		if got := len(Remainder(bus.Redis, b)); got != tc.want {
			t.Errorf("of %d bytes %d are left, want %d", tc.have, got, tc.want)
		}
	}
	// An invalid prefix, such as an HTTP request, closes the link and leaves nothing. Seven bytes may still become a packet.
	for n, want := range map[int]int{7: 7, 8: 0, 12: 0} {
		b := append(slices.Clone(frame), "GET / HTTP/1"[:n]...)
		if got := len(Remainder(bus.Redis, b)); got != want {
			t.Errorf("of %d bytes that are no packet %d are left, want %d", n, got, want)
		}
	}
}

func TestNoSeedIsForgottenBriefly(t *testing.T) {
	frame, err := bus.Build(Template(ActorP), []string{"PING"}, []string{"ext forgotten " + ActorIDs[ActorQ].String() + " ttl=1"})
	if err != nil {
		t.Fatal(err)
	}
	if _, ttl, _ := newSeed("", frame, frame).packet.Body.(*bus.Ping).ExtForgotten(0); ttl != leastTTL {
		t.Errorf("the node is forgotten for %d s", ttl)
	}
}
