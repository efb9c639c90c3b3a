package diff

import (
	"slices"
	"strings"

	"github.com/sergi/go-diff/diffmatchpatch"
)

// Side says which text a row belongs to.
type Side int

// The sides of a row.
const (
	Both Side = iota // the line is in both texts
	Want             // only in the expected text
	Got              // only in the actual text
	Gap              // omitted lines of both texts
)

// Row is one line of a shown diff.
type Row struct {
	Side  Side
	Line  int // 1-based, in its own text; in want for Both and Gap
	Spans []Span
}

// Span is a part of a line.
type Span struct {
	Text    string
	Changed bool // it has no counterpart in the other text's line
}

// Text is the row's line.
func (r Row) Text() string {
	var b strings.Builder
	for _, s := range r.Spans {
		b.WriteString(s.Text)
	}
	return b.String()
}

// Rows returns the differences with up to context equal lines around them. Changes within replaced lines are marked.
func (d *Diff) Rows(context int) []Row {
	var rows []Row
	want, got := d.escaped()
	for i, h := range hunks(want, got, context) {
		if i > 0 || h.from > 1 {
			rows = append(rows, Row{Side: Gap, Line: h.from})
		}
		from, to := h.from, h.to
		for j := 0; j < len(h.lines); {
			if h.lines[j].side == Both {
				rows = append(rows, Row{Both, from, []Span{{Text: h.lines[j].text}}})
				from, to, j = from+1, to+1, j+1
				continue
			}
			var removed, added []string
			for ; j < len(h.lines) && h.lines[j].side != Both; j++ {
				if h.lines[j].side == Want {
					removed = append(removed, h.lines[j].text)
				} else {
					added = append(added, h.lines[j].text)
				}
			}
			rows = append(rows, replaced(removed, added, from, to)...)
			from, to = from+len(removed), to+len(added)
		}
	}
	return rows
}

func (d *Diff) escaped() (want, got []string) {
	esc := escaper(d.want, d.got)
	return escapeAll(esc, d.want), escapeAll(esc, d.got)
}

// replaced pairs removed and added lines in order. If there are equally many, each removed line is directly above its replacement.
// Otherwise all removed lines come first.
func replaced(removed, added []string, from, to int) []Row {
	wants, gots := make([]Row, len(removed)), make([]Row, len(added))
	for i, line := range removed {
		wants[i] = Row{Want, from + i, []Span{{Text: line}}}
	}
	for i, line := range added {
		gots[i] = Row{Got, to + i, []Span{{Text: line}}}
	}
	for i := range min(len(removed), len(added)) {
		wants[i].Spans, gots[i].Spans = markChanges(removed[i], added[i])
	}
	if len(removed) != len(added) {
		return slices.Concat(wants, gots)
	}
	rows := make([]Row, 0, len(wants)+len(gots))
	for i := range wants {
		rows = append(rows, wants[i], gots[i])
	}
	return rows
}

// longLine is the length above which only a common prefix and suffix are found, because the exact diff is quadratic.
const longLine = 4096

// markChanges marks what changed between two lines. It marks nothing if they have too little in common for marks to help.
func markChanges(want, got string) (wants, gots []Span) {
	var parts []diffmatchpatch.Diff
	if len(want) > longLine || len(got) > longLine {
		parts = byEnds(want, got)
	} else {
		dmp := diffmatchpatch.New()
		dmp.DiffTimeout = 0 // a timeout would make the output depend on the machine's load
		parts = dmp.DiffCleanupSemantic(dmp.DiffMain(want, got, false))
	}
	common := 0
	for _, p := range parts {
		switch p.Type {
		case diffmatchpatch.DiffEqual:
			common += len(p.Text)
			wants, gots = append(wants, Span{p.Text, false}), append(gots, Span{p.Text, false})
		case diffmatchpatch.DiffDelete:
			wants = append(wants, Span{p.Text, true})
		case diffmatchpatch.DiffInsert:
			gots = append(gots, Span{p.Text, true})
		}
	}
	if 3*common < max(len(want), len(got)) {
		return []Span{{Text: want}}, []Span{{Text: got}}
	}
	return wants, gots
}

// byEnds treats everything between the common prefix and the common suffix as changed.
func byEnds(want, got string) (parts []diffmatchpatch.Diff) {
	head := commonPrefix(want, got)
	tail := 0
	for tail < min(len(want), len(got))-head && want[len(want)-1-tail] == got[len(got)-1-tail] {
		tail++
	}
	add := func(kind diffmatchpatch.Operation, text string) {
		if text != "" {
			parts = append(parts, diffmatchpatch.Diff{Type: kind, Text: text})
		}
	}
	add(diffmatchpatch.DiffEqual, want[:head])
	add(diffmatchpatch.DiffDelete, want[head:len(want)-tail])
	add(diffmatchpatch.DiffInsert, got[head:len(got)-tail])
	add(diffmatchpatch.DiffEqual, want[len(want)-tail:])
	return parts
}
