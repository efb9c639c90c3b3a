// Package diff compares two canonical texts and formats their differences.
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
