package outcome

import (
	"fmt"

	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
)

// Between two builds, no single excuse fails a run. Too many of them do.
const (
	// leastCompared is the percentage of steps that must be compared, of those that the reference's features allow.
	leastCompared = 90
	// mostRare is how many rare outcomes a run of any size may have. More are the mark of a race that strikes in changing places.
	mostRare = 5
)

// Doubt says why a run of cases is inconclusive as a whole. It is empty if it is not.
func (c Counts) Doubt(p Policy) string {
	if p.ReferenceKind != refkind.OtherBuild {
		return ""
	}
	compared, lost := c.Steps.Total()-c.Steps.Of(KindNotCompared), c.Steps[ReferenceStops]
	if compared*100 < (compared+lost)*leastCompared {
		return fmt.Sprintf("failures of the reference left only %d of %d steps to compare, less than %d %%", compared, compared+lost, leastCompared)
	}
	if rare := c.Steps[Rare] + c.Ends[Rare]; rare > mostRare {
		return fmt.Sprintf("the target is less stable than the reference: differences that did not repeat: %d, in %d steps", rare, compared)
	}
	return ""
}
