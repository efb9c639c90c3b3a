//go:build slow

package sweep_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/sweep"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/faketest"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/tests/casetest"
	"github.com/slotdiff/slotdiff/tests/fuzztest"
)

// firstEpisode runs the first episode of a sweep over one case, and returns what it found and the settings that it left out.
func firstEpisode(t *testing.T, reference, target oracle.Driver) (found []triage.Candidate, refused []string) {
	t.Helper()
	c := casetest.Parse(t, "x.case", "node a\n----\nok\n\na GET foo\n----\n")
	e, refused, err := sweep.New(t.Context(), campaign.Env{
		Oracle: reference, Target: target, Corpus: []*scenario.Case{c}, Quirks: fuzztest.Quirks(t),
	})
	if err == nil {
		_, found, err = e.Episode(t.Context(), 1)
	}
	if err != nil {
		t.Fatal(err)
	}
	return found, refused
}

func has(spec oracle.NodeSpec, directives ...string) bool {
	return !slices.ContainsFunc(directives, func(key string) bool {
		return !slices.ContainsFunc(spec.Directives, func(d [2]string) bool { return d[0] == key })
	})
}

func TestSweepFindsWhatNeedsTwoSettings(t *testing.T) {
	t.Parallel()
	right, wrong := faketest.New(nil), faketest.New(map[string]string{"GET FOO": "die"})
	target := fuzztest.StartWith(right, func(ctx context.Context, spec oracle.NodeSpec, _ int) (oracle.Node, error) {
		switch {
		case has(spec, "notify-keyspace-events"):
			return nil, errors.New("bad directive")
		case has(spec, "appendonly", "cluster-slot-stats-enabled"):
			return wrong.Start(ctx, spec)
		}
		return right.Start(ctx, spec)
	})
	found, refused := firstEpisode(t, faketest.New(nil), target)
	if len(found) == 0 || !slices.Equal(refused, []string{"notify-keyspace-events=KEA"}) {
		t.Errorf("%d candidates; left out %q", len(found), refused)
	}
	for _, c := range found {
		if c.Kind != causekey.TargetCrash || !strings.Contains(c.Case.Comments[0], "cluster-slot-stats-enabled=yes, appendonly=yes") {
			t.Errorf("%s in %q", c.Key, c.Case.Comments)
		}
	}
}

// The variants show no difference between live Redis and the bundled node, and both accept every setting.
func TestSweepOnRedis(t *testing.T) {
	t.Parallel()
	e, refused, err := sweep.New(t.Context(), campaign.Env{
		Oracle: oracletest.Redis(t), Target: oracletest.Bundled(t), Quirks: fuzztest.Quirks(t),
		Corpus: []*scenario.Case{casetest.Parse(t, "x.case", "node a\n----\nok\n\na GET foo\n----\n")},
	})
	if err != nil || len(refused) > 0 {
		t.Fatalf("left out %q: %v", refused, err)
	}
	// The first episodes also try every command, which takes longer.
	report := func(c triage.Candidate) { t.Errorf("%s in %q", c.Key, c.Case.Comments) }
	stats, err := e.Begin(t.Context(), campaign.Episode{Index: 1000, Seed: 1, Report: report})()
	if err != nil || stats.Cases == 0 || stats.Commands == 0 {
		t.Errorf("%d cases, %d commands: %v", stats.Cases, stats.Commands, err)
	}
}
