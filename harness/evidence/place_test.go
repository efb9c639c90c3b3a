package evidence

import (
	"testing"

	"github.com/slotdiff/slotdiff/harness/verdict"
)

// A built-in case is shown without a file name.
func TestPlaceOfBuiltInCases(t *testing.T) {
	for name, want := range map[string]string{
		"x/y": "x/y:7, two", "x/y@oracle=a": "x/y:7, two", "mine/z.case": "mine/z.case:7, two",
	} {
		opts := options(t)
		opts.BuiltIn = true
		r := must(Create(opts))
		entry := must(r.Add(result(verdict.Pass, name)))
		if got := entry.Place(7, "two"); got != want {
			t.Errorf("%s: %s, want %s", name, got, want)
		}
	}
	if got := (&CaseEntry{Case: "x/y"}).Place(7, "two"); got != "cases/x/y.case:7, two" {
		t.Errorf("of a checkout: %s", got)
	}
}
