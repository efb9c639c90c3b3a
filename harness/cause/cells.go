package cause

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/base/safetext"
	"github.com/slotdiff/slotdiff/internal/harness/causekey"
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
	blamed := map[string][]string{} // by the reference's answer
	for _, i := range matrix.Differing(want, got) {
		pair := [2]string{want[i], got[i]}
		if matrix.Missing(step.Target.Lines) {
			pair[0] = ""
		}
		at, known := seen[pair]
		if !known {
			at, seen[pair] = len(out), len(out)
			p := part{cell: &cells[i]}
			p.name, p.want, p.got = cells[i].Blame(want[i], got[i])
			out = append(out, p)
		}
		out[at].cells += cells[i].Name()
		// Single options come before their pairs, so a pair is blamed only if neither of its options differs alone.
		options := slices.DeleteFunc(causekey.Options(cells[i].Call), func(o string) bool { return slices.Contains(cells[i].Row.Calls[0], o) })
		if !slices.ContainsFunc(options, func(o string) bool { return slices.Contains(blamed[want[i]], o) }) {
			blamed[want[i]] = append(blamed[want[i]], options...)
			out[at].options = append(out[at].options, options...)
		}
	}
	return out
}

// shownCell returns the first cell of a part.
func (p *part) shownCell() verdict.Cell {
	text := func(lines []string) string { return safetext.Cut(strings.Join(lines, "\n"), maxTitle) }
	return verdict.Cell{
		Call: matrix.Spell(p.cell.Call), Situation: p.cell.Column.Name, Want: text(p.want), Got: text(p.got), Options: strings.Join(p.options, " "),
	}
}
