//go:build slow

package cluster

import (
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/harness/catalog"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

func TestReferenceIsAskedAboutTheSpacingOfVotes(t *testing.T) {
	t.Parallel()
	cases, err := scenario.Load(catalog.FS())
	if err != nil {
		t.Fatal(err)
	}
	if grantsEarlyVote(t.Context(), campaign.Env{Oracle: oracletest.Redis(t), Corpus: cases}) {
		t.Error("Redis does not space its votes")
	}
	if !grantsEarlyVote(t.Context(), campaign.Env{Oracle: oracletest.Server(t, "valkey", "9"), Corpus: cases}) {
		t.Error("Valkey spaces its votes")
	}
}
