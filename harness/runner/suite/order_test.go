package suite

import (
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/tests/casetest"
)

// Long cases are spread over the suite, and none begins near its end.
func TestEvenly(t *testing.T) {
	const long, parallel = 400, 50
	cases := make([]*scenario.Case, 1500)
	for i := range cases {
		text := "node a\n----\nok\n"
		if i < long {
			text += "\nwait a within=80s\nPING\n----\n+PONG\n"
		}
		cases[i] = casetest.Parse(t, "test/case.case", "# A test.\n\n"+casetest.RedirectHeader+"\n"+text)
	}
	order := evenly(cases, parallel)
	for place, i := range slices.Sorted(slices.Values(order)) {
		if i != place || len(order) != len(cases) {
			t.Fatalf("the order does not have each case once: %v", order)
		}
	}
	var longs []int // in each hundred cases
	for part := range slices.Chunk(order, 100) {
		longs = append(longs, len(slices.DeleteFunc(part, func(i int) bool { return i >= long })))
	}
	if slices.Min(longs[:12]) < 25 || slices.Max(longs) > 35 || longs[14] > 0 {
		t.Errorf("long cases in each hundred: %v", longs)
	}
	if few := cases[long-10 : long+10]; !slices.Equal(evenly(few, parallel), LongestFirst(few)) {
		t.Errorf("a few cases do not begin with the longest: %v", evenly(few, parallel))
	}
}
