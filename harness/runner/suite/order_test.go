package suite

import (
	"slices"
	"strings"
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
	order := schedule(cases, parallel, nil)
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
	if few := cases[long-10 : long+10]; !slices.Equal(schedule(few, parallel, nil), LongestFirst(few)) {
		t.Errorf("a few cases do not begin with the longest: %v", schedule(few, parallel, nil))
	}
}

// Preferred cases begin first, and then those that have caught faults. A very long case begins before all of them.
func TestLikeliestFirst(t *testing.T) {
	listed := strings.Split(orderText, "\n")[1:]
	names := append(slices.Repeat([]string{"test/other"}, 2*FewCases), listed[2], listed[0], "test/failed", "test/changed", listed[1], "test/long")
	cases := make([]*scenario.Case, len(names))
	for i, name := range names {
		text := "node a\n----\nok\n"
		if name == "test/long" {
			text += "\nhold a for=10m\nPING\n----\n+PONG\n"
		}
		cases[i] = casetest.Parse(t, name+".case", "# A test.\n\n"+casetest.RedirectHeader+"\n"+text)
	}
	among := func(names ...string) Preference {
		return func(c *scenario.Case) bool { return slices.Contains(names, c.Name()) }
	}
	var got []string
	for _, i := range schedule(cases, 8, []Preference{among("test/changed", listed[2]), among("test/failed")}) {
		got = append(got, cases[i].Name())
	}
	want := []string{"test/long", listed[2], "test/changed", "test/failed", listed[0], listed[1], "test/other"}
	if len(got) != len(cases) || !slices.Equal(slices.Compact(got), want) {
		t.Errorf("got %q, want %q", slices.Compact(got), want)
	}
}
