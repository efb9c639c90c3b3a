package matrix

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/scenario"
)

// Template is the text of a sheet in which a step "row" names a kind of rows.
type Template struct{ Name, Text string }

// Templates splits texts at their lines "== NAME". "== +NAME" defines steps that a later line "+NAME" stands for. Each sheet gets the
// header after its comment.
func Templates(header string, texts ...string) (out []Template) {
	var blocks []string
	for _, text := range texts {
		blocks = append(blocks, strings.Split(text, "\n== ")[1:]...)
	}
	var shared []Template
	for _, block := range blocks {
		name, text, _ := strings.Cut(block, "\n")
		for _, steps := range shared {
			text = strings.ReplaceAll(text, "\n"+steps.Name+"\n", "\n"+steps.Text)
		}
		if strings.HasPrefix(name, "+") {
			shared = append(shared, Template{name, text})
		} else {
			out = append(out, Template{name, strings.Replace(text, "\n\n", "\n"+header, 1)})
		}
	}
	return out
}

// Sheet returns the case in which each kind is replaced by those of its rows that have cells in the columns.
func (t Template) Sheet(rowsOf func(kind string) []*Row) (*scenario.Case, error) {
	c, err := scenario.Parse("matrix/"+t.Name+scenario.Ext, []byte(t.Text))
	if err != nil {
		return nil, err
	}
	var columns []*Column
	for i := range c.Sections {
		var steps []scenario.Step
		for _, st := range c.Sections[i].Steps {
			if isVerb(&st, ColumnsVerb) {
				if columns, err = ColumnsOf(&st); err != nil {
					return nil, err
				}
			}
			if !IsRow(&st) {
				steps = append(steps, st)
				continue
			}
			for _, r := range rowsOf(arguments(&st)[0]) {
				if Cells(r, columns, 0) != nil {
					steps = append(steps, r.step(&st))
				}
			}
		}
		c.Sections[i].Steps = steps
	}
	return c, nil
}

// step returns the step of a row, with the actor and the conditions of its kind.
func (r *Row) step(kind *scenario.Step) scenario.Step {
	words := strings.Fields(r.Name)
	st := scenario.Step{Conds: r.conditions(kind.Conds), Actor: kind.Actor, Words: scenario.Words(append([]string{RowVerb}, words...)...)}
	if r.Has(Live | Harmless) {
		st.Input = r.Lines()
	}
	return st
}

// conditions adds the features that the row needs to some conditions, since a missing feature is one cause already. Data is not named,
// because a sheet needs it as a whole.
func (r *Row) conditions(others []scenario.Cond) []scenario.Cond {
	words, conds := strings.Fields(r.Name), slices.Clone(others)
	for f := range (feature.OfCommand(words[0], words[len(words)-1]) &^ feature.Data).Each() {
		if cond := (scenario.Cond{Name: f.String()}); !slices.Contains(conds, cond) {
			conds = append(conds, cond)
		}
	}
	return conds
}
