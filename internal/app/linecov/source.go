package linecov

import (
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/internal/base/lazyre"
)

// source is a file with its text. It finds the counter that stands for a change by indentation, which all the languages have in common.
type source struct {
	*File
	text []string // by line number
}

var (
	hunk = lazyre.New(`(?m)^@@ -\S+ \+(\d+)(?:,(\d+))? @@.*\n((?:-.*\n)*)`)
	// noCode matches a line of brackets and comments, and opensBlock one whose counter says nothing about the lines below it.
	noCode     = lazyre.New(`^(?:[\s{}()\[\];,]|/\*.*?\*/)*(?:$|//|/\*(?:[^*]|\*+[^*/])*\**$)|^\s*\*+(?:\s|/|$)`)
	opensBlock = lazyre.New(`[{}:]\s*(?:$|//|/\*)`)
)

// changedLines reads a diff without context. It returns the lines with counters that stand for its code, and the first line of each hunk
// for which there is none.
func (s source) changedLines(diff string) (counted, uncounted []int) {
	for _, m := range hunk.FindAllStringSubmatch(diff, -1) {
		first, _ := strconv.Atoi(m[1]) // it is all digits
		length, err := strconv.Atoi(m[2])
		if err != nil {
			length = 1 // git leaves that out
		} else if length == 0 {
			first++ // git names the line before a deletion
		}
		var found []int // one for each line of code; zero if it has no counter
		for n := first; n < min(first+length, len(s.text)); n++ {
			if s.Lines[n] != nil {
				found = append(found, n)
			} else if !noCode.MatchString(s.text[n]) {
				found = append(found, s.inPlaceOf(n, indent(s.text[n])))
			}
		}
		for deleted := range strings.Lines(m[3]) {
			if deleted = deleted[1:]; found == nil && !noCode.MatchString(deleted) {
				found = append(found, s.inPlaceOf(first, indent(deleted)))
			}
		}
		if found != nil && slices.Max(found) == 0 {
			uncounted = append(uncounted, first)
		}
		counted = append(counted, found...)
	}
	return slices.Compact(slices.Sorted(slices.Values(slices.DeleteFunc(counted, func(n int) bool { return n == 0 })))), uncounted
}

// inPlaceOf returns the line whose counter stands for code just before line at: the next statement of its block, else the previous one, else
// the statement that it continues. Outside of functions it returns zero.
func (s source) inPlaceOf(at, depth int) int {
	for n := at; depth > 0 && n < len(s.text) && !s.begins(n); n++ {
		if text := strings.TrimSpace(s.text[n]); text != "" && !strings.HasPrefix(text, "//") && indent(s.text[n]) < depth {
			break
		}
		if s.Lines[n] != nil {
			return n
		}
	}
	for n := min(at, len(s.text)) - 1; depth > 0 && n > 0; n-- {
		own := indent(s.text[n])
		if own < depth && opensBlock.MatchString(s.text[n]) || own == depth && s.begins(n) {
			break
		}
		if own > depth || noCode.MatchString(s.text[n]) {
			continue
		}
		if s.Lines[n] != nil {
			return n
		}
		depth = own
	}
	return 0
}

// begins reports whether a function begins on the line.
func (s source) begins(n int) bool {
	for _, fn := range s.Functions {
		if fn.Line == n {
			return true
		}
	}
	return false
}

func indent(line string) int {
	line = strings.ReplaceAll(line, "\t", "        ")
	return len(line) - len(strings.TrimLeft(line, " "))
}
