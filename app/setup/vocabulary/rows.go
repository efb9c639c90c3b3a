package vocabulary

import (
	"context"
	"maps"
	"slices"

	"github.com/slotdiff/slotdiff/fixtures/commands"
	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/matrix"
	"github.com/slotdiff/slotdiff/oracle"
)

// Extend returns the cases with the rows that the live servers add to the sheets of the matrix: the commands, options and directives of the
// reference that the recorded table does not have, and the commands with keys that only the target has. reference is nil if a recording
// stands in for it. A server that does not list its commands adds none.
func Extend(ctx context.Context, reference, target oracle.Driver, cases []*scenario.Case) []*scenario.Case {
	if !slices.ContainsFunc(cases, endsInRow) {
		return cases
	}
	known, added := cmdgen.LoadCatalog(), []*matrix.Row(nil)
	if reference != nil {
		if theirs := ask(ctx, reference, withCatalog); theirs.commands.err == nil {
			known = theirs.catalog
			added = append(known.NewRows(), newDirectives(theirs.directives.names)...)
		}
	}
	if target != reference {
		if ours := ask(ctx, target, withCatalog); ours.commands.err == nil {
			added = append(added, ours.catalog.RowsMissingFrom(known)...)
		}
	}
	cases = slices.Clone(cases)
	for i, c := range cases {
		if endsInRow(c) {
			cases[i] = matrix.Extend(c, added)
		}
	}
	return cases
}

// endsInRow reports whether rows can be added to a case, which requires that its last step is a row. A case from a user's own file is never extended.
func endsInRow(c *scenario.Case) bool {
	steps := c.StepList()
	return !c.Loose && len(steps) > 0 && matrix.IsRow(steps[len(steps)-1])
}

func newDirectives(names set) (rows []*matrix.Row) {
	recorded := commands.Directives()
	for _, name := range slices.Sorted(maps.Keys(names)) {
		if plainName.MatchString(name) && !slices.Contains(recorded, name) {
			rows = append(rows, matrix.Directive(name))
		}
	}
	return rows
}
