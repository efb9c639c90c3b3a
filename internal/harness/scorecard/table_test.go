package scorecard

import (
	"fmt"
	"slices"
	"testing"
)

func TestTable(t *testing.T) {
	var a Answers
	executed := Example{Request: "GET a-long-key", Want: "$-1"}
	a.Add("GET", Count{Different: 1, Example: Example{Request: "GET", Want: "-ERR"}})
	a.Add("GET", Count{Different: 1, Executed: true, Example: executed})
	a.Add("SET", Count{Same: 99999, Executed: true})
	a.Add("LCS", Count{Same: 1, Different: 1, Unknown: true}) // it may be redirected before it is looked up
	groups, all := a.Table()
	g := groups[slices.IndexFunc(groups, func(g Group) bool { return g.Name == "string" })]
	if got, want := fmt.Sprint(g.With(Same), g.With(Differs), g.With(Missing), g.Percent()), "[SET] [GET] [LCS]99.9%"; got != want || g.Example != executed {
		t.Errorf("got %s with %v, want %s", got, g.Example, want)
	}
	if untested := all.With(Untested); !slices.Contains(untested, "CLUSTER NODES") || slices.Contains(untested, "CLUSTER") {
		t.Errorf("untested: %v", untested)
	}
}
