package report

import (
	"slices"
	"strings"

	"github.com/sergi/go-diff/diffmatchpatch"

	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// Kind says how the two sides of a row differ.
type Kind string

// The kinds of rows.
const (
	Same    Kind = "same"
	Changed Kind = "changed"
	Missing Kind = "missing" // only in the expected text
	Extra   Kind = "extra"   // only in the actual text
)

// Row is one line of two texts side by side.
type Row struct {
	Kind Kind
	// WantLine and GotLine are 1-based. They are zero if that side has no line.
	WantLine, GotLine int
	Want, Got         []Span
}

// Span is a piece of a line. Mark is set if the other side differs there.
type Span struct {
	Text string
	Mark bool
}

// maxTable bounds the work of aligning. Texts with more pairs of lines are compared line by line instead.
const maxTable = 4 << 20

// Align puts two texts side by side: their common lines in order, and between them the changed, missing and extra lines.
func Align(want, got []string) []Row {
	var rows []Row
	i, j := 0, 0
	upTo := func(wantEnd, gotEnd int) {
		for i < wantEnd && j < gotEnd {
			a, b := marks(want[i], got[j])
			rows = append(rows, Row{Kind: Changed, WantLine: i + 1, GotLine: j + 1, Want: a, Got: b})
			i, j = i+1, j+1
		}
		for ; i < wantEnd; i++ {
			rows = append(rows, Row{Kind: Missing, WantLine: i + 1, Want: []Span{{Text: safetext.EscapeAll(want[i])}}})
		}
		for ; j < gotEnd; j++ {
			rows = append(rows, Row{Kind: Extra, GotLine: j + 1, Got: []Span{{Text: safetext.EscapeAll(got[j])}}})
		}
	}
	for _, p := range common(want, got) {
		upTo(p[0], p[1])
		s := []Span{{Text: safetext.EscapeAll(want[i])}}
		rows = append(rows, Row{Kind: Same, WantLine: i + 1, GotLine: j + 1, Want: s, Got: s})
		i, j = i+1, j+1
	}
	upTo(len(want), len(got))
	return rows
}

// common returns the index pairs of a longest common subsequence.
func common(a, b []string) [][2]int {
	var out [][2]int
	if len(a)*len(b) > maxTable {
		for i := range min(len(a), len(b)) {
			if a[i] == b[i] {
				out = append(out, [2]int{i, i})
			}
		}
		return out
	}
	w := len(b) + 1
	table := make([]int32, (len(a)+1)*w) // length of the best tail from (i, j)
	for i, left := range slices.Backward(a) {
		for j, right := range slices.Backward(b) {
			if left == right {
				table[i*w+j] = table[(i+1)*w+j+1] + 1
			} else {
				table[i*w+j] = max(table[(i+1)*w+j], table[i*w+j+1])
			}
		}
	}
	for i, j := 0, 0; i < len(a) && j < len(b); {
		switch {
		case a[i] == b[j]:
			out = append(out, [2]int{i, j})
			i, j = i+1, j+1
		case table[(i+1)*w+j] >= table[i*w+j+1]:
			i++
		default:
			j++
		}
	}
	return out
}

// maxMarked bounds the work of comparing two lines word by word. For longer lines, only a common prefix and suffix are found.
const maxMarked = 16 << 10

// marks finds the words that changed within a line.
func marks(want, got string) (a, b []Span) {
	want, got = safetext.EscapeAll(want), safetext.EscapeAll(got)
	if len(want)+len(got) > maxMarked {
		return ends(want, got)
	}
	dmp := diffmatchpatch.New()
	dmp.DiffTimeout = 0 // the same marks on a slow machine
	var t tokens
	for _, d := range dmp.DiffCleanupSemantic(dmp.DiffMainRunes(t.runes(want), t.runes(got), false)) {
		text := t.text(d.Text)
		switch d.Type {
		case diffmatchpatch.DiffEqual:
			a = append(a, Span{Text: text})
			b = append(b, Span{Text: text})
		case diffmatchpatch.DiffDelete:
			a = append(a, Span{Text: text, Mark: true})
		case diffmatchpatch.DiffInsert:
			b = append(b, Span{Text: text, Mark: true})
		}
	}
	return a, b
}

// word matches the unit of comparison: a run of letters and digits, or any other single character.
var word = lazyre.New(`\\x[0-9a-f]{2}|[\pL\pN_$.]+|(?s:.)`)

// tokens encodes each word as one rune, because go-diff compares runes.
type tokens struct {
	words []string
	index map[string]rune
}

// firstToken is the start of the private use area, above the surrogates.
const firstToken = 0xe000

func (t *tokens) runes(s string) []rune {
	if t.index == nil {
		t.index = map[string]rune{}
	}
	var out []rune
	for _, w := range word.FindAllString(s, -1) {
		r, ok := t.index[w]
		if !ok {
			r = firstToken + rune(len(t.words))
			t.words = append(t.words, w)
			t.index[w] = r
		}
		out = append(out, r)
	}
	return out
}

func (t *tokens) text(s string) string {
	var b strings.Builder
	for _, r := range s {
		b.WriteString(t.words[r-firstToken])
	}
	return b.String()
}

// ends marks everything from the first differing character to the last.
func ends(want, got string) (a, b []Span) {
	w, g := []rune(want), []rune(got)
	head, tail := 0, 0
	for head < min(len(w), len(g)) && w[head] == g[head] {
		head++
	}
	for tail < min(len(w), len(g))-head && w[len(w)-1-tail] == g[len(g)-1-tail] {
		tail++
	}
	cut := func(r []rune) (out []Span) {
		for _, s := range []Span{
			{Text: string(r[:head])},
			{Text: string(r[head : len(r)-tail]), Mark: true},
			{Text: string(r[len(r)-tail:])},
		} {
			if s.Text != "" {
				out = append(out, s)
			}
		}
		return out
	}
	return cut(w), cut(g)
}
