package cause

import (
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/harness/matrix"
)

// cellParts returns the cells of a row that differ, each named as its command would be in a step of its own. Of those that differ alike, it
// returns one that stands for them all. It returns nil for any other step.
func cellParts(c *scenario.Case, step *verdict.Step) (out []part) {
	if st := find(c, step); st == nil || !matrix.IsRow(st) {
		return nil
	}
	cells := matrix.SheetOf(c).Cells(step.Line)
	want, got := matrix.Decode(cells, step.Reference()), matrix.Decode(cells, step.Target.Lines)
	seen := map[[2]string]int{}
	for _, i := range matrix.Differing(want, got) {
		pair := [2]string{want[i], got[i]}
		if matrix.Missing(step.Target.Lines) {
			pair[0] = ""
		}
		at, known := seen[pair]
		if !known {
			at, seen[pair] = len(out), len(out)
			out = append(out, part{name: cells[i].Row.Command(), want: matrix.Lines(want[i]), got: matrix.Lines(got[i]), cell: &cells[i]})
		}
		out[at].cells += cells[i].Name()
	}
	return out
}
