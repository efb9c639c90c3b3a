package verdict

import (
	"maps"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// Grid is what became of the cells of a matrix: commands in situations.
type Grid struct {
	// Columns names the situations.
	Columns []string `json:"columns"`
	// Rows has a mark for each column, by command or directive; see [WorseMark].
	Rows map[string]string `json:"rows"`
	// Cells counts the calls in all rows and columns.
	Cells outcome.Tally `json:"cells"`
}

// JoinGrids returns the grids of a sheet that has run in two parts, each with other rows.
func JoinGrids(first, next []Grid) []Grid {
	if n := len(first) - 1; n >= 0 && len(next) > 0 && slices.Equal(first[n].Columns, next[0].Columns) {
		joined := Grid{Columns: next[0].Columns, Rows: maps.Clone(first[n].Rows), Cells: maps.Clone(first[n].Cells)}
		maps.Copy(joined.Rows, next[0].Rows)
		joined.Cells.Merge(next[0].Cells)
		return slices.Concat(first[:n], []Grid{joined}, next[1:])
	}
	return slices.Concat(first, next)
}

// NoCell is the mark of a situation that does not apply to a command.
const NoCell = ' '

// marks are in rising order: no cell, not compared, equal, masked, excused otherwise, different.
const marks = " -.~kX"

// WorseMark returns the mark of a command in a situation once another of its calls has an outcome.
func WorseMark(mark byte, o outcome.Outcome) byte {
	own := map[outcome.Kind]byte{outcome.KindNotCompared: '-', outcome.KindEqual: '.', outcome.KindExcused: 'k', outcome.KindDifferent: 'X'}[o.Rule().Kind]
	if o == outcome.Masked {
		own = '~'
	}
	return marks[max(strings.IndexByte(marks, mark), strings.IndexByte(marks, own))]
}

// Single is a cell that failed, as a case of its own.
type Single struct {
	Name string // of its file
	Line int    // of its row
	Text []byte
}

// Reference returns the answer that the target is held to: the live oracle's, or else the recorded one.
func (s *Step) Reference() []string {
	if s.Oracle != nil {
		return s.Oracle.Lines
	}
	return s.Want
}
