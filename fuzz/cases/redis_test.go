package cases_test

import (
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/cases"
	"github.com/slotdiff/slotdiff/fuzz/internal/triage"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/base/longtest"
	"github.com/slotdiff/slotdiff/internal/test/casetest"
	"github.com/slotdiff/slotdiff/internal/test/fuzztest"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

// Mutants of a small case show no difference between live Redis and the bundled node.
func TestMutantsOnRedis(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	e := engine(t, gets, 8, campaign.Env{Oracle: oracletest.Redis(t), Target: oracletest.Bundled(t)})
	stats, found, err := campaign.Collect(t.Context(), e, 1, nil)
	if err != nil || stats.Cases == 0 || stats.Commands == 0 || len(found) > 0 {
		t.Errorf("%d cases, %d commands, found %+v, %v", stats.Cases, stats.Commands, found, err)
	}
}

// Neither do the variants of a sweep, and both servers take all its settings.
func TestSweepOnRedis(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	e, refused, err := cases.NewSweep(t.Context(), campaign.Env{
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
