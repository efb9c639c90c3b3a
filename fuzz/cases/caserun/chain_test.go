package caserun

import (
	"testing"

	"github.com/slotdiff/slotdiff/harness/scenario"
)

// A chain whose set-up does not wait for the node would see its start-up delay end.
func TestChainOutlastsTheStartUp(t *testing.T) {
	t.Parallel()
	c := &scenario.Case{Path: "x.case", Loose: true, Sections: []scenario.Section{{Steps: []scenario.Step{Step("node a"), Step("a GET k")}}}}
	for _, early := range []bool{true, false} {
		j, err := (&Chain{Mutants: []*scenario.Case{c, c}, Setup: 1, Early: early}).join()
		if err != nil || (j.StepList()[1].Actor == "hold") != early {
			t.Errorf("early: %v: %v, %v", early, j, err)
		}
	}
}
