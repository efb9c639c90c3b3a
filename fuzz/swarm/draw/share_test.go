package draw

import (
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/internal/longtest"
)

func TestNoEventIsMuchRarerThanTheOthers(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	m := NewMenu(Offer{Target: redis(), Shapes: trace.Shapes, Starts: withFile, Clocks: MostlyVirtual, Seeded: true})
	counts, total := reached(m, 600, nil), 0
	for _, v := range events() {
		total += counts["event:"+v.name]
	}
	for _, v := range events() {
		if n, mean := counts["event:"+v.name], total/len(events()); 3*n < mean {
			t.Errorf("%d traces have the event %s, and %d the average one", n, v.name, mean)
		}
	}
}

func TestDirectivesGetTheirBounds(t *testing.T) {
	for name, c := range map[string]struct {
		bounds  []string
		largest bool
	}{
		"list-max-listpack-size": {[]string{"-2147483648", "2147483647"}, true},
		"active-expire-effort":   {[]string{"3", "10"}, true},
		"maxmemory-samples":      {[]string{"3", "64"}, true},
		"key-load-delay":         {[]string{"-2147483648", "2147483647"}, false},
	} {
		values := valuesOf(name, drive.Directive{Default: "4", Bounds: c.bounds})
		if !slices.Contains(values, c.bounds[0]) || slices.Contains(values, c.bounds[1]) != c.largest {
			t.Errorf("%s gets %q", name, values)
		}
	}
}
