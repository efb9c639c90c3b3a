package matrix

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/scenario"
)

// model is the command whose first call shows how the reference refuses keys that it does not serve.
const model = "MGET"

// Extend returns a sheet that ends in a row with those of the rows added that fit its last columns. They have no expected blocks, except
// that a [Specified] row must be refused as the model is. A row is not added twice, as it would be after recorded answers have brought it.
func Extend(sheet *scenario.Case, rows []*Row) *scenario.Case {
	s := SheetOf(sheet)
	last := s.steps[len(s.steps)-1]
	lastCells, columns := s.Cells(last.Line), s.Columns(last.Line)
	if lastCells == nil || lastCells[0].Row.Has(Live) {
		return sheet
	}
	section, line := scenario.Section{Title: "from the tables of the live servers"}, last.Line+len(last.Input)+len(last.Expect)+5
	for _, r := range rows {
		cells := Cells(r, columns, 0)
		if cells == nil || r.Has(directive) != lastCells[0].Row.Has(directive) || s.hasAdded(r) {
			continue
		}
		st := scenario.Step{Line: line, Actor: last.Actor, Words: scenario.Words(strings.Fields(RowVerb + " " + r.Name)...), Added: true}
		if !r.Has(directive) {
			st.Input = r.Lines()
		}
		if r.Has(Live) {
			st.Conds = r.conditions(nil)
		}
		if r.Has(Specified) {
			if st.Expect = s.refusals(cells); st.Expect == nil {
				continue
			}
		}
		section.Steps, line = append(section.Steps, st), line+len(st.Input)+len(st.Expect)+3
	}
	if section.Steps == nil {
		return sheet
	}
	out := *sheet
	out.Sections = append(slices.Clip(sheet.Sections), section)
	return &out
}

// hasAdded reports whether the sheet has gained the calls of a row. A new command may gain several rows, such as another for its wrong counts.
func (s *Sheet) hasAdded(r *Row) bool {
	return slices.ContainsFunc(s.steps, func(st *scenario.Step) bool {
		if !st.Added || NameOf(st) != r.Name {
			return false
		}
		added, err := RowOf(st)
		return err == nil && (st.Input == nil || slices.EqualFunc(added.Calls, r.Calls, slices.Equal))
	})
}

// refusals returns the block in which cells of the last columns are answered as the model is. It is nil unless that is redirected, or
// refused for its two slots, in each.
func (s *Sheet) refusals(cells []Cell) []string {
	byColumn := map[byte]string{}
	for _, st := range s.steps[s.head(len(s.steps)-1):] {
		if IsRow(st) && slices.Equal(arguments(st), []string{model}) {
			theirs := s.Cells(st.Line)
			for i, answer := range Decode(theirs, st.Expect) {
				if theirs[i].Number == 1 {
					byColumn[theirs[i].Column.Letter] = answer
				}
			}
		}
	}
	answers := make([]string, len(cells))
	for i := range cells {
		answers[i] = byColumn[cells[i].Column.Letter]
		if !strings.HasPrefix(answers[i], "-MOVED ") && !strings.HasPrefix(answers[i], "-CROSSSLOT ") {
			return nil
		}
	}
	return Encode(cells, answers)
}
