package execute

import (
	"testing"

	"github.com/slotdiff/slotdiff/wire/bus"
)

// A fence sends one more packet than may still be uncounted.
func TestFenceCountsItsType(t *testing.T) {
	a := actor{uncounted: map[string]int{}}
	frame := make([]byte, bus.HeaderLen)
	for _, typ := range []bus.Type{bus.TypePing, bus.TypeMFStart} {
		frame[13] = byte(typ)
		a.sent("", frame, 2)
		a.sent("two", frame, 3)
		a.sent("two", frame[:100], 4) // too short to be a packet
	}
	if a.uncounted["out"] != 2 || a.uncounted["two"] != 3 {
		t.Errorf("%v", a.uncounted)
	}
}
