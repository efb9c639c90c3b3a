package campaign

import (
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// Three separate races in one pipeline pass too, which is what the rule misses. Each is still counted.
func TestRareDifferencesOfOnePipeline(t *testing.T) {
	for _, tc := range []struct {
		pipelines []string
		want      outcome.Outcome
	}{
		{[]string{"1/1", "1/1", "1/1"}, outcome.Rare},
		{[]string{"1/1", "1/1", "1/2"}, outcome.Rare},
		{[]string{"1/1", "1/1", "1/2", "2/1"}, outcome.Unconfirmed},
		{[]string{"", "", ""}, outcome.Unconfirmed},
	} {
		var s Summary
		for _, p := range tc.pipelines {
			s.Findings = append(s.Findings, &triage.Finding{Kind: causekey.Divergence, Count: 1, Ruling: outcome.Rare, Pipeline: p})
		}
		if got := s.count().Steps; got[tc.want] != len(tc.pipelines) {
			t.Errorf("%q: want all %s, got %v", tc.pipelines, tc.want, got)
		}
	}
}
