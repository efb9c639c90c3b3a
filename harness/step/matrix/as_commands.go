package matrix

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/answer/mask"
	"github.com/slotdiff/slotdiff/harness/scenario"
)

// maxAsCommands bounds the cases for one row.
const maxAsCommands = 16

// AsCommands takes a case of [Single] that ends with a row, and returns cases with the plain commands of one cell in the place of that row.
// They are for its own cell and the next ones of that column, because a crash also loses the replies to earlier commands of a pipeline.
// It returns none for a case that has such commands already. name is that of its file.
func AsCommands(single *scenario.Case, name string) (out []*scenario.Case) {
	steps := single.StepList()
	row := steps[len(steps)-1]
	if !IsRow(row) {
		return nil
	}
	cells := SheetOf(single).Cells(row.Line)
	first := slices.IndexFunc(cells, func(c Cell) bool { return strings.HasSuffix(name, "."+c.Name()+scenario.Ext) })
	if first < 0 {
		return nil
	}
	for _, cell := range cells[first:] {
		if cell.Call == nil || cell.Column.Letter != cells[first].Column.Letter || len(out) == maxAsCommands {
			continue
		}
		c := single.Clone()
		c.Keep(func(_ int, st *scenario.Step) bool { return !IsRow(st) && !isVerb(st, ColumnsVerb) })
		c.Sections = append(c.Sections, scenario.Section{Title: "the call", Steps: cell.asCommands(row.Actor)})
		out = append(out, c)
	}
	return out
}

// asCommands returns the steps that create the keys of a cell and send its call. Words that stand for an actor become references.
func (c *Cell) asCommands(node string) (steps []scenario.Step) {
	for _, key := range c.Existing() {
		steps = append(steps, helperSteps(node, c.Fill(key))...)
	}
	steps = append(steps, c.steps(node, mask.Any)...)
	for _, st := range steps {
		for i, word := range st.Words {
			text, _ := word.Literal()
			if text == OwnID {
				text = "@" + node + ".id"
			}
			if m := ofActor.FindStringSubmatch(text); m != nil {
				st.Words[i].Parts = []scenario.Part{{Ref: scenario.Ref{Name: m[1], Field: m[2]}}}
			}
		}
	}
	return steps
}
