package confirm

import (
	"fmt"
	"slices"

	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
)

// Row is one row of the table that says how triage confirms a failure. Its Plan applies to every [Situation] whose four values are all in the
// row's lists. A nil list stands for all values.
type Row struct {
	Inputs     []Input
	References []refkind.Kind
	Clocks     []Clock
	Classes    []Class
	Plan       Plan
}

func (r Row) covers(s Situation) bool {
	return allows(r.Inputs, s.Input) && allows(r.References, s.Reference) && allows(r.Clocks, s.Clock) && allows(r.Classes, s.Class)
}

func allows[T comparable](values []T, v T) bool { return values == nil || slices.Contains(values, v) }

// Rows returns the table that says how triage confirms a failure. The caller must not change it.
func Rows() []Row { return table }

// Plan returns how triage confirms a failure in the situation s.
func (s Situation) Plan() Plan {
	for _, r := range table {
		if r.covers(s) {
			return r.Plan
		}
	}
	panic(fmt.Sprintf("confirm: the table has no row for %+v", s))
}
