package report

import (
	"fmt"
	"regexp"
	"strings"
	"unicode/utf8"

	"github.com/sergi/go-diff/diffmatchpatch"

	"github.com/slotdiff/slotdiff/internal/safetext"
)

// Kind says how a row of two texts differs.
type Kind string

// The kinds of rows.
const (
	Same    Kind = "same"
	Changed Kind = "changed"
	Missing Kind = "missing" // only in what was wanted
	Extra   Kind = "extra"   // only in what came
)

// Row is one line of two texts side by side.
type Row struct {
	Kind Kind
	// WantLine and GotLine are 1-based; zero where that side has no line.
	WantLine, GotLine int
	Want, Got         []Span
}

// Span is a piece of a line; Mark is set where the other side says something else.
type Span struct {
	Text string
	Mark bool
}

// maxTable bounds the work of aligning: texts with more pairs of lines are
// compared line by line instead.
const maxTable = 4 << 20

// Align puts two texts side by side: the lines they have in common, in order, and
// between them what was changed, is missing or is extra.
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
			rows = append(rows, Row{Kind: Missing, WantLine: i + 1, Want: []Span{{Text: visible(want[i])}}})
		}
		for ; j < gotEnd; j++ {
			rows = append(rows, Row{Kind: Extra, GotLine: j + 1, Got: []Span{{Text: visible(got[j])}}})
		}
	}
	for _, p := range common(want, got) {
		upTo(p[0], p[1])
		s := []Span{{Text: visible(want[i])}}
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
	for i := len(a) - 1; i >= 0; i-- {
		for j := len(b) - 1; j >= 0; j-- {
			if a[i] == b[j] {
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

// maxMarked bounds the work of comparing two lines word by word. What longer ones
// have in common is looked for at their ends only.
const maxMarked = 16 << 10

// marks finds the words that changed inside of a line.
func marks(want, got string) (a, b []Span) {
	want, got = visible(want), visible(got)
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

// word is what a line is compared by: letters and digits together, all else alone.
var word = regexp.MustCompile(`\\x[0-9a-f]{2}|[\pL\pN_$.]+|(?s:.)`)

// tokens writes every word as one character, which is what go-diff compares.
type tokens struct {
	words []string
	index map[string]rune
}

// firstToken is the start of the private use area: no surrogate comes after it.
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

// ends marks all between the first and the last character that differ.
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
		for _, s := range []Span{{Text: string(r[:head])}, {Text: string(r[head : len(r)-tail]), Mark: true}, {Text: string(r[len(r)-tail:])}} {
			if s.Text != "" {
				out = append(out, s)
			}
		}
		return out
	}
	return cut(w), cut(g)
}

// visible writes bytes that are no text as escapes: go-diff takes all of them for
// equal, terminals act on them and XML refuses them.
func visible(s string) string {
	clean := utf8.ValidString(s) && strings.IndexFunc(s, unprintable) < 0
	if clean {
		return s
	}
	var b strings.Builder
	for i := 0; i < len(s); {
		r, n := utf8.DecodeRuneInString(s[i:])
		if r == utf8.RuneError && n == 1 || unprintable(r) {
			for _, c := range []byte(s[i : i+n]) {
				fmt.Fprintf(&b, `\x%02x`, c)
			}
		} else {
			b.WriteString(s[i : i+n])
		}
		i += n
	}
	return b.String()
}

func unprintable(r rune) bool { return safetext.Control(r) }
