package scorecard

import (
	"fmt"
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/internal/harness/outcome"
)

func TestTable(t *testing.T) {
	var a outcome.Answers
	executed := outcome.Example{Request: "GET a-long-key", Want: "$-1"}
	a.Add("GET", outcome.Score{Different: 1, Example: outcome.Example{Request: "GET", Want: "-ERR"}})
	a.Add("GET", outcome.Score{Different: 1, Executed: true, Example: executed})
	a.Add("SET", outcome.Score{Same: 99999, Executed: true})
	a.Add("LCS", outcome.Score{Same: 1, Different: 1, Unknown: true}) // it may be redirected before it is looked up
	groups, all := Table(a)
	g := groups[slices.IndexFunc(groups, func(g Group) bool { return g.Name == "string" })]
	if got, want := fmt.Sprint(g.With(Same), g.With(Differs), g.With(Missing), g.Percent()), "[SET] [GET] [LCS]99.9%"; got != want || g.Example != executed {
		t.Errorf("got %s with %v, want %s", got, g.Example, want)
	}
	if untested := all.With(Untested); !slices.Contains(untested, "CLUSTER NODES") || slices.Contains(untested, "CLUSTER") {
		t.Errorf("untested: %v", untested)
	}
}
