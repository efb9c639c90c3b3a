//go:build slow

package sweep_test

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/sweep"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/faketest"
	"github.com/slotdiff/slotdiff/tests/casetest"
	"github.com/slotdiff/slotdiff/tests/fuzztest"
)

// noisy is a build whose reply to UPTIME has another number at each start. wrong says whether a server also gets GET foo wrong.
func noisy(first int, wrong func(oracle.NodeSpec) bool) oracle.Driver {
	return fuzztest.StartWith(faketest.New(nil), func(ctx context.Context, spec oracle.NodeSpec, n int) (oracle.Node, error) {
		answers := map[string]string{"UPTIME": fmt.Sprintf("+up for %d seconds\r\n", first+n)}
		if wrong(spec) {
			answers["GET FOO"] = ":1\r\n"
		}
		return faketest.New(answers).Start(ctx, spec)
	})
}

// A sheet is not begun in a campaign too short to learn its noise. It is counted, and its noise is not reported.
func TestSheetWithoutTimeIsCounted(t *testing.T) {
	t.Parallel()
	var started atomic.Int32
	build := func(first int) oracle.Driver {
		return noisy(first, func(spec oracle.NodeSpec) bool {
			if slices.Contains(spec.Directives, [2]string{"one", "yes"}) {
				started.Add(1)
			}
			return false
		})
	}
	reference, target := build(1000), build(5000)
	e, _, err := sweep.New(t.Context(), campaign.Env{
		Oracle: reference, Target: target, ReferenceKind: refkind.OtherBuild, Corpus: []*scenario.Case{casetest.Parse(t, "x.case", "node a\n----\nok\n")},
		Quirks: fuzztest.Quirks(t),
	})
	if err != nil {
		t.Fatal(err)
	}
	e.DrawFrom(sweep.Matrix{
		Choices: []sweep.Choice{{Name: "one", Positions: []string{"no", "yes"}}, {Name: "two", Positions: []string{"no", "yes"}}},
		Mixture: func([]int) (*scenario.Case, error) {
			return scenario.Parse("mix.case", []byte("# A mixture.\n\n"+casetest.RedirectHeader+"\nnode a one=yes\n----\nok\n\na UPTIME\n----\n"))
		},
	}, feature.Server{})
	var out strings.Builder
	sum, err := campaign.Run(t.Context(), e, campaign.Options{
		Seed: 1, Execs: 1, Duration: 10 * time.Second, SetUp: time.Minute, Dir: t.TempDir(), Out: &out, Every: time.Hour,
		Triage: triage.Options{Oracle: reference, Target: target, ReferenceKind: refkind.OtherBuild},
	})
	if err != nil || started.Load() > 0 || len(sum.Findings) > 0 || !sum.Outcomes.Has(outcome.Stopped) {
		t.Fatalf("%d servers were started for sheets, %v\n%s", started.Load(), err, &out)
	}
}

// The mixtures find what needs two positions, behind a reply that varies. The finding keeps only those two.
func TestSweepCoversPairs(t *testing.T) {
	t.Parallel()
	m := sweep.Matrix{Choices: []sweep.Choice{
		{Name: "one", Positions: []string{"no", "yes"}}, {Name: "two", Positions: []string{"no", "yes"}}, {Name: "three", Positions: []string{"no", "yes"}},
	}}
	m.Mixture = func(at []int) (*scenario.Case, error) {
		text := "node a"
		for i, c := range m.Choices {
			text += " " + c.Name + "=" + c.Positions[at[i]]
		}
		return scenario.Parse("mix.case", []byte("# A mixture.\n\n"+casetest.RedirectHeader+"\n"+text+"\n----\nok\n\na UPTIME\n----\n\na GET foo\n----\n"))
	}
	reference := noisy(1000, func(oracle.NodeSpec) bool { return false })
	target := noisy(5000, func(spec oracle.NodeSpec) bool {
		return slices.Contains(spec.Directives, [2]string{"one", "yes"}) && slices.Contains(spec.Directives, [2]string{"three", "no"})
	})
	e, _, err := sweep.New(t.Context(), campaign.Env{
		Oracle: reference, Target: target, ReferenceKind: refkind.OtherBuild, Corpus: []*scenario.Case{casetest.Parse(t, "x.case", "node a\n----\nok\n")},
		Quirks: fuzztest.Quirks(t),
	})
	if err != nil {
		t.Fatal(err)
	}
	e.DrawFrom(m, feature.Server{})
	var out strings.Builder
	sum, err := campaign.Run(t.Context(), e, campaign.Options{
		Seed: 1, Execs: 2, Dir: t.TempDir(), Out: &out, Every: time.Hour, Triage: triage.Options{Oracle: reference, Target: target, ReferenceKind: refkind.OtherBuild},
	})
	if err != nil || sum.ExitCode != outcome.ExitDifferent || len(sum.Findings) != 1 || !sum.Outcomes.Has(outcome.Varies) {
		t.Fatalf("%v\n%s", err, &out)
	}
	g := sum.Findings[0]
	saved, err := os.ReadFile(g.Path)
	if text := string(saved); err != nil || !strings.Contains(text, "\nnode a one=yes three=no\n") || strings.Contains(text, "UPTIME") ||
		!strings.Contains(g.Replay, " --new") || !strings.Contains(out.String(), "pairs of directives' values: 12 of 12") {
		t.Errorf("%v\n%s\n%s", err, saved, &out)
	}
}
