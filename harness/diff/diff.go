// Package diff (not meant for import) compares two canonical texts and formats their differences.
//
// It compares lines exactly. Anything that may vary must already be masked, and neither side is assumed to be right.
package diff

import (
	"fmt"
	"slices"
	"strings"
)

// Diff is two texts that are not equal.
type Diff struct {
	want, got []string
}

// Compare returns how got differs from want, line by line, or nil when they are equal.
func Compare(want, got []string) *Diff {
	if slices.Equal(want, got) {
		return nil
	}
	return &Diff{slices.Clone(want), slices.Clone(got)}
}

// First is the first line in which d's texts differ.
func (d *Diff) First() Difference { return First(d.want, d.got) }

// Difference is one line in which two texts differ.
type Difference struct {
	Line int // 1-based; 0 if the texts are equal
	// Want and Got are the two lines, with unprintable bytes as \xNN. HasWant or HasGot is false if that text ends earlier.
	Want, Got       string
	HasWant, HasGot bool
}

// First returns the first line in which the texts differ.
func First(want, got []string) Difference {
	esc := escaper(want, got)
	for i := range max(len(want), len(got)) {
		d := Difference{Line: i + 1, HasWant: i < len(want), HasGot: i < len(got)}
		if d.HasWant && d.HasGot && want[i] == got[i] {
			continue
		}
		if d.HasWant {
			d.Want = esc(want[i])
		}
		if d.HasGot {
			d.Got = esc(got[i])
		}
		return d
	}
	return Difference{}
}

// shownLength limits how much of a line the one-line summary shows.
const shownLength = 72

// String describes the difference in one line. For long lines it shows the part around the first differing byte.
func (d Difference) String() string {
	switch {
	case d.Line == 0:
		return "no difference"
	case !d.HasWant && d.Line == 1:
		return fmt.Sprintf("line 1: want nothing, got %s", excerpt(d.Got, 0))
	case !d.HasGot && d.Line == 1:
		return fmt.Sprintf("line 1: want %s, got nothing", excerpt(d.Want, 0))
	case !d.HasWant:
		return fmt.Sprintf("line %d: want the end, got %s", d.Line, excerpt(d.Got, 0))
	case !d.HasGot:
		return fmt.Sprintf("line %d: want %s, got the end", d.Line, excerpt(d.Want, 0))
	}
	at := commonPrefix(d.Want, d.Got)
	return fmt.Sprintf("line %d: want %s, got %s", d.Line, excerpt(d.Want, at), excerpt(d.Got, at))
}

// excerpt cuts line to shownLength bytes that include the index at.
func excerpt(line string, at int) string {
	if line == "" {
		return "an empty line"
	}
	if len(line) <= shownLength {
		return line
	}
	from := max(0, min(at-shownLength/3, len(line)-shownLength))
	to := min(from+shownLength, len(line))
	cut := line[from:to]
	if from > 0 {
		cut = "..." + cut
	}
	if to < len(line) {
		cut += "..."
	}
	return cut
}

func commonPrefix(a, b string) int {
	n := min(len(a), len(b))
	for i := range n {
		if a[i] != b[i] {
			return i
		}
	}
	return n
}

// escaper returns the function that formats lines of these texts. If all are printable ASCII they stay as they are. Otherwise other bytes
// become \xNN and a backslash becomes \\, so that different lines never look the same.
func escaper(texts ...[]string) func(string) string {
	for _, text := range texts {
		for _, line := range text {
			if strings.IndexFunc(line, isUnprintable) >= 0 {
				return escape
			}
		}
	}
	return func(line string) string { return line }
}

func isUnprintable(r rune) bool { return r < ' ' || r > '~' }

func escape(line string) string {
	var b strings.Builder
	for i := range len(line) {
		switch c := line[i]; {
		case c == '\\':
			b.WriteString(`\\`)
		case isUnprintable(rune(c)):
			fmt.Fprintf(&b, `\x%02x`, c)
		default:
			b.WriteByte(c)
		}
	}
	return b.String()
}

func escapeAll(esc func(string) string, lines []string) []string {
	out := make([]string, len(lines))
	for i, line := range lines {
		out[i] = esc(line)
	}
	return out
}
