package report

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// gridView is the table of a run's sheets: a row for each command, and a group of columns for each case.
type gridView struct {
	Counts string
	Groups []gridGroup
	// Differing has the rows with a difference, and Rest the others.
	Differing, Rest []gridRow
}

// gridGroup is the columns of one sheet. Each column is a situation, such as a migrating slot.
type gridGroup struct {
	Name    string
	Columns []string
	rows    map[string]string
}

// Ruler has a letter for each column.
func (g gridGroup) Ruler() string {
	var b strings.Builder
	for i := range g.Columns {
		b.WriteByte(byte('a' + i%26))
	}
	return b.String()
}

// Legend says what the letters of the ruler stand for.
func (g gridGroup) Legend() string {
	parts := make([]string, len(g.Columns))
	for i, name := range g.Columns {
		parts[i] = fmt.Sprintf("%c %s", 'a'+i%26, name)
	}
	return strings.Join(parts, ", ")
}

type gridRow struct {
	Name  string
	Marks []string // for each group
}

// Grid returns the table of the run's sheets, or nil if no case of the run is a sheet.
func (p *pageData) Grid() *gridView {
	view, names := new(gridView), map[string]bool{}
	var cells outcome.Tally
	for i := range p.Cases {
		c := &p.Cases[i]
		group := gridGroup{Name: safetext.EscapeAll(c.Case[strings.LastIndexByte(c.Case, '/')+1:]), rows: map[string]string{}}
		for _, g := range c.Grids {
			cells.Merge(g.Cells)
			for name, marks := range g.Rows {
				group.rows[name], names[name] = padMarks(group.rows[name], len(group.Columns))+marks, true
			}
			group.Columns = append(group.Columns, g.Columns...)
		}
		if group.Columns != nil {
			view.Groups = append(view.Groups, group)
		}
	}
	if view.Groups == nil {
		return nil
	}
	view.Counts = cells.ByWord().String()
	for _, name := range slices.Sorted(maps.Keys(names)) {
		row := gridRow{Name: safetext.EscapeAll(name)}
		for _, g := range view.Groups {
			row.Marks = append(row.Marks, strings.TrimRight(g.rows[name], string(verdict.NoCell)))
		}
		if strings.ContainsAny(strings.Join(row.Marks, ""), "Xk") {
			view.Differing = append(view.Differing, row)
		} else {
			view.Rest = append(view.Rest, row)
		}
	}
	return view
}

func padMarks(marks string, width int) string {
	return marks + strings.Repeat(string(verdict.NoCell), max(0, width-len(marks)))
}
