package running

import (
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/matrix"
)

// These costs are multiples of an ordinary step's. They are fitted to the progress of complete runs.
const (
	// nodeCost covers a node's start, its timers and the checks at its end.
	nodeCost = 20
	// rowCost covers the calls in one row of a sheet.
	rowCost = 2
)

// costOf estimates the work of a case, in steps. A run is bound by the processors, so its time follows the sum of these.
func costOf(c *scenario.Case) (cost int) {
	for _, st := range c.Steps() {
		switch {
		case st.Actor == "node":
			cost += nodeCost
		case matrix.IsRow(st):
			cost += rowCost
		default:
			cost++
		}
	}
	return cost
}
