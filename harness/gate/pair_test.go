package gate

import (
	"testing"

	"github.com/slotdiff/slotdiff/harness/catalog"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/witness"
)

// A server that answers the telltale case as one recording does is closer to that recording than to any other.
func TestTelltaleTellsAllRecordingsApart(t *testing.T) {
	sets, err := witness.All()
	if err != nil || len(sets) == 0 {
		t.Fatalf("%d recordings: %v", len(sets), err)
	}
	list, _, err := catalog.Select([]string{telltale}, scenario.MixesListed)
	if err != nil {
		t.Fatal(err)
	}
	c, all := list[0], append(witness.References{nil}, sets...)
	laid := func(s *witness.Set) (name string, answers *scenario.Case) {
		if s == nil {
			return c.Header.Recorded, c
		}
		return s.Server, s.Lay(c)
	}
	for _, own := range all {
		name, answers := laid(own)
		res := &verdict.Result{}
		for _, st := range answers.StepList() {
			res.Steps = append(res.Steps, verdict.Step{Oracle: &verdict.Answer{Lines: st.Expect}})
		}
		for _, s := range all {
			if other, _ := laid(s); (s.Distance(c, res) == 0) != (s == own) {
				t.Errorf("the answers of %s are at distance %d from the recording of %s", name, s.Distance(c, res), other)
			}
		}
	}
}
