package cases

import (
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/cases/caserun"
	"github.com/slotdiff/slotdiff/harness/scenario"
)

func TestSettle(t *testing.T) {
	meet, get, restart := caserun.Step("a/x CLUSTER MEET $p.ip $p.port"), caserun.Step("a GET x"), caserun.Step("restart b")
	wait := caserun.Await("a", "DBSIZE", ":0")
	for name, tc := range map[string]struct {
		seed, mutant []scenario.Step
		want         []string
	}{
		"inserted":    {[]scenario.Step{meet, wait}, []scenario.Step{meet, get, wait}, []string{"a/x", "hold", "a", "wait"}},
		"restart":     {nil, []scenario.Step{restart, get}, []string{"restart", "hold", "a"}},
		"any case":    {nil, []scenario.Step{caserun.Step("b cluster migration import 0 1"), get}, []string{"b", "hold", "a"}},
		"only asks":   {nil, []scenario.Step{caserun.Step("b CLUSTER MIGRATION STATUS ALL"), get}, []string{"b", "a"}},
		"as before":   {[]scenario.Step{meet, get}, []scenario.Step{get, meet, get}, []string{"a", "a/x", "a"}},
		"still waits": {nil, []scenario.Step{get, meet, wait}, []string{"a", "a/x", "wait"}},
	} {
		m := mutation{c: &scenario.Case{Sections: []scenario.Section{{Steps: tc.mutant}}}}
		m.settle(successions(tc.seed))
		var got []string
		for _, st := range m.steps() {
			got = append(got, st.Actor)
		}
		if !slices.Equal(got, tc.want) {
			t.Errorf("%s: %q, want %q", name, got, tc.want)
		}
	}
}
