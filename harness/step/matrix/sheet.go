package matrix

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/scenario"
)

// The verbs of a sheet.
const (
	ColumnsVerb = "columns"
	RowVerb     = "row"
)

func isVerb(st *scenario.Step, name string) bool {
	return len(st.Words) > 1 && len(st.Words[0].Parts) == 1 && st.Words[0].Parts[0].Lit == name
}

// IsRow reports whether a step is a row.
func IsRow(st *scenario.Step) bool { return isVerb(st, RowVerb) }

// IsSheet reports whether a case has columns.
func IsSheet(c *scenario.Case) bool {
	for _, st := range c.Steps() {
		if isVerb(st, ColumnsVerb) {
			return true
		}
	}
	return false
}

func arguments(st *scenario.Step) []string {
	words := make([]string, len(st.Words)-1)
	for i, w := range st.Words[1:] {
		words[i], _ = w.Literal() // a reference is no name
	}
	return words
}

// RowOf returns the row that a step names.
func RowOf(st *scenario.Step) (*Row, error) { return Find(NameOf(st), st.Input) }

// NameOf returns the name of the row that a step sends.
func NameOf(st *scenario.Step) string { return strings.Join(arguments(st), " ") }

// ColumnsOf returns the columns that a step names.
func ColumnsOf(st *scenario.Step) ([]*Column, error) { return ParseColumns(arguments(st)) }

// Sheet finds the cells of the steps of a case. A step is named by its line.
type Sheet struct {
	steps []*scenario.Step
}

// SheetOf returns the sheet of a case, which need not have any rows.
func SheetOf(c *scenario.Case) *Sheet { return &Sheet{c.StepList()} }

func (s *Sheet) index(line int) int {
	return slices.IndexFunc(s.steps, func(st *scenario.Step) bool { return st.Line == line })
}

// head returns the index of the last step "columns" up to an index, or -1.
func (s *Sheet) head(index int) int {
	for index >= 0 && !isVerb(s.steps[index], ColumnsVerb) {
		index--
	}
	return index
}

// Columns returns the columns that apply to a step. It is nil if there are none, or if they are invalid.
func (s *Sheet) Columns(line int) []*Column {
	head := s.head(s.index(line))
	if head < 0 {
		return nil
	}
	columns, _ := ColumnsOf(s.steps[head]) // the runner's check reports the error
	return columns
}

// Cells returns the cells of a step. It is nil unless that is a valid row.
func (s *Sheet) Cells(line int) []Cell {
	i := s.index(line)
	if i < 0 || !IsRow(s.steps[i]) {
		return nil
	}
	return s.cells(i, s.Columns(line))
}

func (s *Sheet) cells(index int, columns []*Column) []Cell {
	r, err := RowOf(s.steps[index])
	if err != nil {
		return nil // the runner's check reports it
	}
	return Cells(r, columns, index+1)
}

// Fill returns the commands that create the keys for all rows of a step "columns".
func (s *Sheet) Fill(line int) (commands [][]string) {
	columns := slices.DeleteFunc(s.Columns(line), func(c *Column) bool { return !c.has(allKeys | firstKey) })
	if slices.ContainsFunc(columns, func(c *Column) bool { return c.has(follows) }) {
		commands = manyKeys()
	}
	exists := map[string]bool{}
	for i := s.index(line) + 1; i < len(s.steps) && !isVerb(s.steps[i], ColumnsVerb); i++ {
		if !IsRow(s.steps[i]) {
			continue
		}
		for _, c := range s.cells(i, columns) {
			for _, key := range c.Existing() {
				if exists[key] {
					continue
				}
				exists[key] = true
				for _, h := range c.Fill(key) {
					commands = append(commands, h.Command)
				}
			}
		}
	}
	return commands
}
