package bus_test

import (
	"math"
	"testing"

	"github.com/slotdiff/slotdiff/wire/bus"
)

func TestFitsPublish(t *testing.T) {
	const room = math.MaxUint32 - bus.HeaderLen - 8 // the body begins with two lengths
	for _, tc := range []struct {
		channel, message int
		want             bool
	}{{0, 0, true}, {1, room - 1, true}, {1, room, false}, {1 << 31, 1 << 31, false}, {0, 1<<32 + 1, false}} {
		if got := bus.FitsPublish(tc.channel, tc.message); got != tc.want {
			t.Errorf("FitsPublish(%d, %d) = %t", tc.channel, tc.message, got)
		}
	}
}
