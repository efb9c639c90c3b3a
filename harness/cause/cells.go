package cause

import (
	"cmp"
	"slices"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/fixtures/commands"
	"github.com/slotdiff/slotdiff/harness/answer/diff"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/matrix"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// cellParts returns the cells of a row that differ, each named as its command would be in a step of its own. Of those that differ alike and
// for the same options, it returns one that stands for them all. It returns nil for any other step.
func cellParts(c *scenario.Case, step *verdict.Step) (out []part) {
	if st := find(c, step); st == nil || !matrix.IsRow(st) {
		return nil
	}
	cells := matrix.SheetOf(c).Cells(step.Line)
	want, got := matrix.Decode(cells, step.Reference()), matrix.Decode(cells, step.Target.Lines)
	differing := matrix.Differing(want, got)
	// Where the plain call differs too, no option is to blame.
	var changed *matrix.Column
	byOption := slices.DeleteFunc(slices.Clone(differing), func(i int) bool {
		if cells[i].Number == 1 {
			changed = cells[i].Column
		}
		return cells[i].Column == changed
	})
	gained, seen := gainedOptions(cells, byOption, want), map[[3]string]int{}
	for _, i := range differing {
		options := ""
		if slices.Contains(byOption, i) {
			options = gained.blame(cells, byOption, got, i)
		}
		kind := [3]string{want[i], got[i], options}
		if matrix.Missing(step.Target.Lines) {
			kind[0] = ""
		}
		at, known := seen[kind]
		if !known {
			at, seen[kind] = len(out), len(out)
			p := part{cell: &cells[i], options: options}
			p.name, p.want, p.got = cells[i].Blame(want[i], got[i])
			out = append(out, p)
		}
		out[at].cells = append(out[at].cells, cells[i].Name())
	}
	return out
}

// gains maps each option that a command has gained to those that came with it, which blanks separate.
type gains map[string]string

// gainedOptions finds the options that the reference rejects, and the target treats otherwise. The alternatives for one argument,
// such as KEEPREF and DELREF, are taken to have come together. A redirect rejects no option, even if it is sent as -ERR MOVED.
func gainedOptions(cells []matrix.Cell, differing []int, want []string) gains {
	byArgument := map[string][]string{}
	for _, i := range differing {
		c, own := &cells[i], optionsOf(&cells[i])
		if c.Number > c.Row.Options || len(own) != 1 || !strings.HasPrefix(want[i], "-ERR ") || redirectLine.MatchString(want[i]) {
			continue
		}
		if argument := argumentOf(c.Row.Name, own[0]); !slices.Contains(byArgument[argument], own[0]) {
			byArgument[argument] = append(byArgument[argument], own[0])
		}
	}
	out := gains{}
	for _, options := range byArgument {
		for _, option := range options {
			out[option] = strings.Join(options, " ")
		}
	}
	return out
}

// blame returns the gained options that make cell i differ, or "". Of two in one call, it prefers the one that gets the same answer alone.
func (g gains) blame(cells []matrix.Cell, differing []int, got []string, i int) (options string) {
	for _, option := range optionsOf(&cells[i]) {
		if g[option] != "" && slices.ContainsFunc(differing, func(j int) bool {
			return got[j] == got[i] && cells[j].Number <= cells[j].Row.Options && slices.Equal(optionsOf(&cells[j]), []string{option})
		}) {
			return g[option]
		}
		options = cmp.Or(options, g[option])
	}
	return options
}

// optionsOf returns the keywords of a call that the plain call does not have.
func optionsOf(c *matrix.Cell) []string {
	return slices.DeleteFunc(causekey.Options(c.Call), func(o string) bool { return slices.Contains(c.Row.Calls[0], o) })
}

var commandDocs = sync.OnceValue(commands.Docs)

// argumentOf names the argument of a command that an option belongs to in COMMAND DOCS. An option that is not there is its own.
func argumentOf(command, option string) string {
	var has func(commands.Arg) bool
	has = func(a commands.Arg) bool {
		return a.Token != nil && *a.Token == option || slices.ContainsFunc(a.Arguments, has)
	}
	for _, doc := range commandDocs() {
		if !strings.EqualFold(doc.Name, strings.Replace(command, " ", "|", 1)) {
			continue
		}
		if i := slices.IndexFunc(doc.Arguments, has); i >= 0 {
			return doc.Arguments[i].Name
		}
	}
	return option
}

// shownCell returns the first cell of a part.
func (p *part) shownCell() verdict.Cell {
	want, got := strings.Join(p.want, "\n"), strings.Join(p.got, "\n")
	if max(len(want), len(got)) > maxTitle {
		want, got = aroundDifferences(p.want, p.got)
	}
	return verdict.Cell{
		Call: matrix.Spell(p.cell.Call), Situation: p.cell.Column.Name, Want: safetext.Cut(want, maxTitle), Got: safetext.Cut(got, maxTitle),
		Options: p.options,
	}
}

// aroundDifferences returns two answers without the lines that are far from any difference.
func aroundDifferences(want, got []string) (_, _ string) {
	var w, g []string
	for _, r := range diff.Compare(want, got).Rows(2) {
		line := r.Text()
		if r.Side == diff.Gap {
			line = "…"
		}
		if r.Side != diff.Got {
			w = append(w, line)
		}
		if r.Side != diff.Want {
			g = append(g, line)
		}
	}
	return strings.Join(w, "\n"), strings.Join(g, "\n")
}
