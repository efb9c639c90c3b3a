package matrix

import (
	"strings"

	"github.com/slotdiff/slotdiff/harness/mask"
	"github.com/slotdiff/slotdiff/harness/scenario"
)

// AsCommands returns a case of [Single] that ends with a row, with plain commands in the place of that row's cell. It returns none for a
// case that has such commands already. name is that of its file.
func AsCommands(single *scenario.Case, name string) (out []*scenario.Case) {
	steps := single.StepList()
	row := steps[len(steps)-1]
	if !IsRow(row) {
		return nil
	}
	for _, cell := range SheetOf(single).Cells(row.Line) {
		if !strings.HasSuffix(name, "."+cell.Name()+scenario.Ext) {
			continue
		}
		c := single.Clone()
		c.Keep(func(_ int, st *scenario.Step) bool { return !IsRow(st) && !isVerb(st, ColumnsVerb) })
		var own []scenario.Step
		for _, key := range cell.Existing() {
			own = append(own, helperSteps(row.Actor, cell.Fill(key))...)
		}
		c.Sections = append(c.Sections, scenario.Section{Title: "the call", Steps: append(own, cell.steps(row.Actor, mask.Any)...)})
		out = append(out, c)
	}
	return out
}
