//go:build slow

package campaigntest

import (
	"context"
	"errors"
	"maps"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/campaign/bugs"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle/faketest"
)

const marker = "zebrafish"

// marking is an engine that has the marker in its input and in all that it says.
type marking struct {
	fake
	kind cause.Kind
}

func (m *marking) Episode(ctx context.Context, seed uint64) (campaign.Stats, []triage.Candidate, error) {
	stats, _, err := m.fake.Episode(ctx, seed)
	stats.Case = func() *scenario.Case { return parse(m.t, strings.Replace(getFoo, "foo", marker, 1)) }
	stats.Held, stats.Remarks, stats.Timeline = map[string]uint64{marker: 1}, []string{marker}, []byte(marker)
	return stats, []triage.Candidate{{Case: stats.Case(), Kind: m.kind, Note: "target: " + marker, Log: marker}}, err
}

func TestNoOutputHasAFailureOfTheReference(t *testing.T) {
	for name, tc := range map[string]struct {
		kind    cause.Kind
		answers map[string]string
	}{
		"a crash":                {causekey.TargetCrash, map[string]string{"GET ZEBRAFISH": "die"}},
		"a state that is broken": {cause.Invariant, map[string]string{"(restart)": marker}},
		"a crash that came once": {causekey.OracleCrash, nil},
	} {
		for _, asJSON := range []bool{false, true} {
			campaignWith := func(setting string) (*campaign.Summary, string) {
				t.Setenv(evidence.ShippedVariable, setting)
				out := quiet()
				o := options(t, out)
				o.Triage.Oracle, o.Triage.Target = triage.Watch(faketest.New(tc.answers)), triage.Watch(faketest.New(tc.answers))
				o.Execs, o.JSON, o.Triage.ReferenceKind, o.Triage.ReduceBudget = 1, asJSON, refkind.OtherBuild, time.Nanosecond
				sum := run(t, &marking{fake{t: t}, tc.kind}, o)
				if err := sum.OmitShipped(); err != nil {
					t.Fatal(err)
				}
				return sum, out.String()
			}
			complete, _ := campaignWith("show")
			public, out := campaignWith("omit")
			if setuptest.FilesWith(t, complete.Dir, marker) == nil || !strings.HasSuffix(complete.Findings[0].Replay, " --new") {
				t.Errorf("%s: want the marker, and a replay with --new: %+v", name, complete.Findings[0])
			}
			if files := setuptest.FilesWith(t, public.Dir, marker); files != nil || strings.Contains(out, marker) {
				t.Errorf("%s: the marker is in %s, or in\n%s", name, files, out)
			}
			for _, from := range []string{complete.Dir, public.Dir} {
				merged, _, err := campaign.Merge(evidence.Found{Finished: []string{from}}, t.TempDir(), time.Now(), outcome.Policy{})
				if err != nil {
					t.Fatal(err)
				}
				if files := setuptest.FilesWith(t, merged.Dir, marker); files != nil || !maps.Equal(merged.Outcomes.Steps, complete.Outcomes.Steps) {
					t.Errorf("%s, merged: the marker is in %s; %s, want %s", name, files, merged.Outcomes.Steps, complete.Outcomes.Steps)
				}
			}
		}
	}
}

// A night keeps the evidence of an unconfirmed failure with the private bugs, once, and also through a merge.
func TestWithheldUnclearFailureIsKept(t *testing.T) {
	t.Setenv(evidence.ShippedVariable, "omit")
	dir, merged, out := t.TempDir(), t.TempDir(), quiet()
	collection, err := bugs.Load(dir, true, nil)
	if err != nil {
		t.Fatal(err)
	}
	o := options(t, out)
	o.Execs, o.Triage = 1, triage.Options{Oracle: dyingOf(), Target: dyingOf(), ReferenceKind: refkind.OtherBuild, Bugs: collection.ForCampaign()}
	sum := run(t, &marking{fake{t: t}, causekey.TargetCrash}, o)
	again := collection.ForCampaign().ResumeUnclear(sum.Findings[0].Dir)
	if err := errors.Join(again, sum.OmitShipped()); err != nil || sum.ExitCode != outcome.ExitOK {
		t.Fatalf("exit code %d, %v\n%s", sum.ExitCode, err, out)
	}
	if kept, _ := filepath.Glob(filepath.Join(dir, ".unclear", "*", "*")); len(kept) != 1 {
		t.Errorf("it is kept in %q", kept)
	}
	if files := setuptest.FilesWith(t, sum.Dir, marker); files != nil || !strings.Contains(out.String(), filepath.Join(dir, ".unclear")) {
		t.Errorf("the marker is in %q, or the output does not say where it is:\n%s", files, out)
	}
	report, err := bugs.Merge(merged, dir)
	if err != nil || !strings.Contains(report, ": 0, ") || setuptest.FilesWith(t, merged, marker) == nil {
		t.Errorf("want the evidence and no bug, got %q, %v", report, err)
	}
}
