package execute

import (
	"maps"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/cases"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/tests/casetest"
)

func TestTableIsMostlyCurrent(t *testing.T) {
	recorded, current := 0, 0
	for _, times := range table() {
		recorded += len(times)
	}
	for _, c := range casetest.Load(t, cases.FS) {
		current += len(RecordedWait(c))
	}
	if recorded == 0 || current < recorded*9/10 {
		t.Errorf("%d of %d times are still of use: go run ./tools/recordwaits", current, recorded)
	}
}

func TestOnlyUnchangedStepsHaveTimes(t *testing.T) {
	var c *scenario.Case
	for _, each := range casetest.Load(t, cases.FS) {
		if each.Name() == "client/tracking" {
			c = each
		}
	}
	steps, want := c.StepList(), RecordedWait(c)
	middle := steps[len(steps)/2]
	all := len(want)
	maps.DeleteFunc(want, func(line int, _ time.Duration) bool { return line >= middle.Line })
	middle.Actor = "a/other"
	if got := RecordedWait(c); len(want) == 0 || len(want) == all || !maps.Equal(got, want) {
		t.Errorf("after an edit at line %d: %v, want %v", middle.Line, got, want)
	}
	c.Path, c.Loose = c.Name(), true
	if got := RecordedWait(c); got != nil {
		t.Errorf("a user's file has %v", got)
	}
}
