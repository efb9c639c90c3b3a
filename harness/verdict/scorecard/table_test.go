package scorecard

import (
	"fmt"
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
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

func TestDispatchRow(t *testing.T) {
	for answer, want := range map[string]string{
		"-CROSSSLOT Keys in request don't hash to the same slot": "two slots",
		"-MOVED 1 $p.addr": "redirect",
		"-ERR wrong number of arguments for 'get' command":                  "argument count",
		"-ERR Script attempted to access a non local key in a cluster node": "in a script",
		"+QUEUED":                         "in a transaction",
		"-BUSYKEY Target key name exists": "",
		"-ERR syntax error":               "",
		`"-MOVED 1 a"`:                    "",
	} {
		if got := DispatchRow(answer); got != want {
			t.Errorf("%s: got %q, want %q", answer, got, want)
		}
	}
	groups, all := Table(outcome.Answers{"two slots": {Same: 1}})
	if groups[0].Name != dispatchGroup || all.Same != 1 || all.With(Same) != nil {
		t.Errorf("the first group is %s, and the same commands are %v", groups[0].Name, all.With(Same))
	}
}
