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

func TestSightingsAddUpAcrossShards(t *testing.T) {
	for _, tc := range []struct {
		what   string
		shards int
		each   Summary
		want   outcome.Outcome
	}{
		{"a crash", 2, Summary{Findings: []*triage.Finding{{Count: 1, Ruling: outcome.Sighted}}}, outcome.Sighted},
		{"a crash", 3, Summary{Findings: []*triage.Finding{{Count: 1, Ruling: outcome.Sighted}}}, outcome.Unconfirmed},
		{"a crash of both builds", 3, Summary{Findings: []*triage.Finding{{Count: 1, Ruling: outcome.Sighted, ReferenceFailed: true}}}, outcome.Sighted},
		{"a difference", 2, Summary{Findings: []*triage.Finding{{Count: 1, Ruling: outcome.Rare}}}, outcome.Unconfirmed},
		{"a withheld crash", 2, Summary{Withheld: outcome.Tally{outcome.Sighted: 1}}, outcome.Sighted},
		{"a withheld crash", 3, Summary{Withheld: outcome.Tally{outcome.Sighted: 1}}, outcome.Unconfirmed},
	} {
		var joined Summary
		var parts []*part
		for range tc.shards {
			parts = append(parts, &part{Summary: new(tc.each)})
		}
		for _, g := range tc.each.Findings {
			all := *g
			all.Count = tc.shards
			joined.Findings = append(joined.Findings, &all)
		}
		joined.addUpSightings(parts)
		for _, p := range parts {
			if got := p.count().Steps; got[tc.want] != 1 {
				t.Errorf("%s in each of %d shards: want %s, got %v", tc.what, tc.shards, tc.want, got)
			}
		}
	}
}
