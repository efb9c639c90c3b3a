package runner

import (
	"bytes"
	"slices"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/matrix"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// maxSingles is how many failed rows of a sheet get a small case of their own, with which one cell can be replayed.
const maxSingles = 100

// addGrids records the outcome of each cell of a sheet. For each row that failed, it also writes one of the row's cells as a case of its own.
func (r *run) addGrids() {
	if r.cfg.Target == nil || !matrix.IsSheet(r.c.Case) {
		return
	}
	sheet, res := matrix.SheetOf(r.c.Case), r.res
	for i := range res.Steps {
		step := &res.Steps[i]
		cells := sheet.Cells(step.Line)
		if cells == nil || step.Target == nil {
			continue
		}
		var names []string
		for _, c := range sheet.Columns(step.Line) {
			names = append(names, c.Name)
		}
		if n := len(res.Grids); n == 0 || !slices.Equal(res.Grids[n-1].Columns, names) {
			res.Grids = append(res.Grids, verdict.Grid{Columns: names, Rows: map[string]string{}})
		}
		got := matrix.Decode(cells, step.Target.Lines)
		want := got
		if step.Verdict != verdict.Pass {
			want = matrix.Decode(cells, step.Reference())
		}
		differing := matrix.Differing(want, got)
		markRow(&res.Grids[len(res.Grids)-1], cells, want, got, differing, res.OutcomeOf(step))
		if r.scores() && !r.cfg.despiteMissing {
			r.scoreRow(step, cells, want, got)
		}
		if step.Verdict == verdict.Fail && len(differing) > 0 && len(res.Singles) < maxSingles {
			res.Singles = append(res.Singles, r.single(step, want, got, differing))
		}
	}
}

// markRow records the outcome of each call of one row in a sheet's grid. ofRow is the outcome of the row's step.
func markRow(g *verdict.Grid, cells []matrix.Cell, want, got []string, differing []int, ofRow outcome.Outcome) {
	name := cells[0].Row.Name
	marks := bytes.Repeat([]byte{verdict.NoCell}, len(g.Columns))
	copy(marks, g.Rows[name]) // a live server may have added calls
	for i := range cells {
		o := outcome.Equal
		switch _, differs := slices.BinarySearch(differing, i); {
		case differs || ofRow == outcome.ReferenceLacks:
			o = ofRow
		case matrix.IsHeld(got[i]) || matrix.IsHeld(want[i]):
			o = outcome.Held
		case matrix.IsUnreached(got[i]):
			o = outcome.AfterFailure
		case cells[i].Row.Has(matrix.Varies | matrix.Measures):
			o = outcome.Masked
		}
		g.Cells.Add(o, 1)
		column := cells[i].Column.Letter - 'A'
		marks[column] = verdict.WorseMark(marks[column], o)
	}
	g.Rows[name] = string(marks)
}

// single returns a small case that repeats one cell of a row: the cell that got no reply, or else the first that differs.
func (r *run) single(step *verdict.Step, want, got []string, differing []int) verdict.Single {
	index := differing[0]
	if last := differing[len(differing)-1]; got[last] == verb.Closed || got[last] == verb.Nothing {
		index = last
	}
	c := matrix.Single(r.c.Case, step.Line, index, want)
	if r.foreign {
		c.Header.Recorded = r.cfg.Oracle.Identity().Short()
	}
	return verdict.Single{Name: c.Path, Line: step.Line, Text: scenario.Format(c)}
}
