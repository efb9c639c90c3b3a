package main

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/known"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/oracle"
)

// A server's differences are listed by row, crashes first, and each links to its cases.
func TestSummarize(t *testing.T) {
	const moved, died = "divergence GET: -MOVED, not bulk", "target-crash * f.c:1"
	list, err := known.Read("list.txt", []byte("ok case=a/2 | "+moved+" | on purpose\nok case=a/3* | "+moved+" | a mixed cluster\n"))
	if err != nil {
		t.Fatal(err)
	}
	o := summarize(&evidence.Summary{
		Target: &oracle.Identity{Product: "valkey", Version: "9.1.2", Source: "debian"},
		Oracle: &oracle.Identity{Product: "redis", Version: "8.6.3"},
		Cases: []evidence.CaseEntry{
			{Case: "a/1", Contract: "B01", Verdict: verdict.Pass},
			{Case: "a/2", Contract: "B01", Verdict: verdict.Known, Causes: []string{moved}},
			{Case: "a/3@oracle=b", Contract: "B01", Verdict: verdict.Fail, Causes: []string{moved, died}},
			{Case: "a/4", Contract: "B01", Verdict: verdict.Skip, Cause: "needs a thing"},
			{Case: "a/5", Verdict: verdict.Unknown, Cause: "who knows"},
		},
	}, list)
	if got, want := o.cell("B01"), "1 of 3, 1 known, **1 crash or hang**"; got != want {
		t.Errorf("the row is %q, want %q", got, want)
	}
	var b bytes.Buffer
	o.findings(&b)
	want := `
### B01

- **target-crash \* f.c:1**: [a/3@oracle=b](../cases/a/3.case)
- ` + "`skip needs a thing`" + `: [a/4](../cases/a/4.case)
- known: a mixed cluster: [a/3@oracle=b](../cases/a/3.case)
- known: on purpose: [a/2](../cases/a/2.case)

### Other scenarios

- ` + "`unknown who knows`" + `: [a/5](../cases/a/5.case)
`
	if d := cmp.Diff(want, b.String()); d != "" {
		t.Error(d)
	}
	if got := links(strings.Fields("a/5 a/1 a/2 a/1 a/4")); !strings.HasSuffix(got, "[a/4](../cases/a/4.case) and 1 more") {
		t.Errorf("links: %s", got)
	}
}

// A baseline is complete unless a case fails, or is not run, for a cause that the baseline could accept.
func TestBaselineState(t *testing.T) {
	accepted := []evidence.CaseEntry{
		{Case: "a/1", Verdict: verdict.Pass},
		{Case: "a/2", Verdict: verdict.Known, Causes: []string{"divergence GET: -MOVED, not bulk"}},
		{Case: "a/3", Verdict: verdict.Skip, NotRun: true, Causes: []string{"lacks DEBUG"}},
		{Case: "a/4", Verdict: verdict.Fail, Causes: []string{"target-crash * f.c:1"}},
	}
	const incomplete = "incomplete, does not accept [b/1](../cases/b/1.case)"
	for _, tc := range []struct {
		extra evidence.CaseEntry
		want  string
	}{
		{evidence.CaseEntry{Case: "b/1", Verdict: verdict.Pass}, "complete"},
		{evidence.CaseEntry{Case: "b/1", Verdict: verdict.Fail, Causes: []string{"divergence SET: nil, not +OK"}}, incomplete},
		{evidence.CaseEntry{Case: "b/1", Verdict: verdict.Skip, NotRun: true, FailsAsNotRun: true, Causes: []string{"lacks ACL"}}, incomplete},
		{evidence.CaseEntry{Case: "b/1", Verdict: verdict.Unknown}, incomplete},
	} {
		sum := &evidence.Summary{Target: &oracle.Identity{}, Oracle: &oracle.Identity{}, Cases: append(slices.Clip(accepted), tc.extra)}
		o := summarize(sum, new(known.Differences))
		if got := o.baselineState(); got != tc.want || !slices.Equal(o.Crashed, []string{"a/4"}) {
			t.Errorf("with %+v: state %q and crashes %q, want %q and a/4", tc.extra, got, o.Crashed, tc.want)
		}
	}
}
