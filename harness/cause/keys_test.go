package cause_test

import (
	"cmp"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/tests/casetest"
)

// goldenKey is one line of testdata/keys.jsonl: a case whose last step differs or fails, and the keys of its causes.
type goldenKey struct {
	Steps          string
	Oracle, Target []string
	Fault          *verdict.Fault // of the target
	Key            string         // of the step as a whole, as release 4056f66 wrote it
	Parts          []string
}

// Users' baselines hold cause keys as text, so a reworded key turns an accepted difference into a new one.
func TestReleasedKeys(t *testing.T) {
	text := setuptest.Read(t, "testdata/keys.jsonl")
	header, _, _ := strings.Cut(src, "node a")
	for line := range strings.SplitSeq(strings.TrimSpace(string(text)), "\n") {
		var want goldenKey
		setuptest.Decode(t, []byte(line), &want)
		c := casetest.Parse(t, "x.case", header+want.Steps)
		steps := c.StepList()
		last := steps[len(steps)-1]
		step := verdict.Step{
			Line: last.Line, Text: last.Text(), Verdict: verdict.Fail,
			Oracle: &verdict.Answer{Lines: want.Oracle}, Target: &verdict.Answer{Lines: want.Target, Fault: want.Fault},
		}
		res := &verdict.Result{Verdict: verdict.Fail, Steps: []verdict.Step{step}}
		if key := cause.Of(c, res)[0].Key(); key != want.Key {
			t.Errorf("%s: key %q, want %q", last.Text(), key, want.Key)
		}
		var parts []string
		for _, p := range cause.Parts(c, res, &step) {
			parts = append(parts, cmp.Or(p.Exact, p.Key))
		}
		if !slices.Equal(parts, want.Parts) {
			t.Errorf("%s: parts %q, want %q", last.Text(), parts, want.Parts)
		}
	}
}
