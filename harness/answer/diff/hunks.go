package diff

import (
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/sergi/go-diff/diffmatchpatch"
)

// edit is a line with the text or texts that have it.
type edit struct {
	side Side
	text string
}

// maxAligned is the most lines between the common beginning and end of two texts that are aligned. That is quadratic, so of more lines all
// count as replaced.
const maxAligned = 10_000

// edits returns the lines of both texts in one sequence.
func edits(want, got []string) (out []edit) {
	add := func(side Side, lines []string) {
		for _, line := range lines {
			out = append(out, edit{side, line})
		}
	}
	head, tail, most := 0, 0, min(len(want), len(got))
	for head < most && want[head] == got[head] {
		head++
	}
	for head+tail < most && want[len(want)-1-tail] == got[len(got)-1-tail] {
		tail++
	}
	end := want[len(want)-tail:]
	add(Both, want[:head])
	want, got = want[head:len(want)-tail], got[head:len(got)-tail]
	for _, part := range align(want, got) {
		switch n := utf8.RuneCountInString(part.Text); part.Type {
		case diffmatchpatch.DiffEqual:
			add(Both, want[:n])
			want, got = want[n:], got[n:]
		case diffmatchpatch.DiffDelete:
			add(Want, want[:n])
			want = want[n:]
		case diffmatchpatch.DiffInsert:
			add(Got, got[:n])
			got = got[n:]
		}
	}
	add(Want, want)
	add(Got, got)
	add(Both, end)
	return out
}

// align compares two texts with one rune for each line. It returns nil if they are too long.
func align(want, got []string) []diffmatchpatch.Diff {
	if len(want)+len(got) > maxAligned {
		return nil
	}
	codes := map[string]rune{}
	encode := func(lines []string) (runes []rune) {
		for _, line := range lines {
			if codes[line] == 0 {
				codes[line] = unicode.MaxASCII + 1 + rune(len(codes)) // maxAligned keeps it below the surrogates
			}
			runes = append(runes, codes[line])
		}
		return runes
	}
	dmp := diffmatchpatch.New()
	dmp.DiffTimeout = 0 // a timeout would make the output depend on the machine's load
	return dmp.DiffMainRunes(encode(want), encode(got), false)
}

// hunk is a run of changes with the equal lines around them.
type hunk struct {
	from, to int // the 1-based numbers of its first line in each text
	lines    []edit
}

// hunks returns the differences with up to context equal lines around them.
func hunks(want, got []string, context int) (out []hunk) {
	all := edits(want, got)
	from, to, inHunk := 1, 1, false
	for i, e := range all {
		near := slices.ContainsFunc(all[max(0, i-context):min(len(all), i+context+1)], func(e edit) bool { return e.side != Both })
		if near && !inHunk {
			out = append(out, hunk{from: from, to: to})
		}
		if inHunk = near; near {
			out[len(out)-1].lines = append(out[len(out)-1].lines, e)
		}
		if e.side != Got {
			from++
		}
		if e.side != Want {
			to++
		}
	}
	return out
}

// contextLines is the number of equal lines that [Unified] shows around a difference.
const contextLines = 3

// Unified returns the differences between two texts in the form that patch understands, with their lines as they are. It is empty if there
// are none.
func Unified(wantName, gotName string, want, got []string) string {
	if slices.Equal(want, got) {
		return ""
	}
	var b strings.Builder
	fmt.Fprintf(&b, "--- %s\n+++ %s\n", wantName, gotName)
	for _, h := range hunks(want, got, contextLines) {
		fmt.Fprintf(&b, "@@ -%s +%s @@\n", h.extent(h.from, Got), h.extent(h.to, Want))
		for _, e := range h.lines {
			b.WriteString([]string{Both: " ", Want: "-", Got: "+"}[e.side] + e.text + "\n")
		}
	}
	return b.String()
}

// extent returns the first line and the length of a hunk in the text that lacks the other side's lines.
func (h hunk) extent(first int, other Side) string {
	n := 0
	for _, e := range h.lines {
		if e.side != other {
			n++
		}
	}
	switch n {
	case 0:
		return fmt.Sprintf("%d,0", first-1)
	case 1:
		return fmt.Sprint(first)
	}
	return fmt.Sprintf("%d,%d", first, n)
}
