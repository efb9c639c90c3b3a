package bus_test

import (
	"testing"

	"github.com/slotdiff/slotdiff/wire/bus"
)

// A count that was raised without a new row leaves an empty row in its table.
func TestEveryNumberBelowACountHasItsRow(t *testing.T) {
	for typ := range bus.Type(bus.TypeCount) {
		frame, err := bus.Build(bus.Header{}, []string{typ.String()}, nil)
		if typ.String() == "" || err != nil || bus.View(frame).Type() != typ || bus.Check(frame).Rule == bus.RuleUnknownType {
			t.Errorf("type %d needs a name of its own and a form in table.go (%v)", uint16(typ), err)
		}
	}
	for d, count := range map[bus.Dialect]bus.ExtType{bus.Redis: bus.ExtCount, bus.Valkey: bus.ValkeyExtCount} {
		seen := map[string]bool{"": true}
		for ext := range count {
			if seen[d.ExtName(ext)] {
				t.Errorf("extension %d of %s needs a name of its own in table.go", uint16(ext), d)
			}
			seen[d.ExtName(ext)] = true
		}
	}
}
