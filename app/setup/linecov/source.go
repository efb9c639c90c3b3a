package linecov

import (
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// source is a file's coverage together with its text. A changed line may have no counter of its own, so a nearby line of the same block stands in for it.
// Blocks are recognized by indentation, which works for all the supported languages.
type source struct {
	*File
	text []string // by line number
}

var (
	hunk = lazyre.New(`(?m)^@@ -\S+ \+(\d+)(?:,(\d+))? @@.*\n((?:-.*\n)*)`)
	// noCode matches a line that has only brackets and comments. opensBlock matches a line that ends in a brace or a colon, such as "if (x) {". The
	// counter of such a line does not show whether the lines below it ran.
	noCode     = lazyre.New(`^(?:[\s{}()\[\];,]|/\*.*?\*/)*(?:$|//|/\*(?:[^*]|\*+[^*/])*\**$)|^\s*\*+(?:\s|/|$)`)
	opensBlock = lazyre.New(`[{}:]\s*(?:$|//|/\*)`)
)

// edits are the changes to one file, as line numbers in ascending order.
type edits struct {
	// counted has the lines whose counters show whether the new code ran. uncounted has the first line of each hunk for which no such line was found.
	counted, uncounted []int
	// deleted has the first line of each hunk that removes more code than it adds. No counter can show whether an input would have reached the removed
	// code.
	deleted []int
	// besideDeleted has, for each of those hunks, a line that runs about when the removed code would have.
	besideDeleted []int
}

// changedLines returns the edits in a diff of this file. The diff must have no context lines (--unified=0).
func (s source) changedLines(diff string) (e edits) {
	for _, m := range hunk.FindAllStringSubmatch(diff, -1) {
		first, _ := strconv.Atoi(m[1]) // it is all digits
		length, err := strconv.Atoi(m[2])
		if err != nil {
			length = 1 // git omits a length of 1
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
		if removedCode(m[3]) > len(found) {
			e.deleted = append(e.deleted, first)
			e.besideDeleted = append(e.besideDeleted, s.beside(first, indent(m[3][1:])))
		}
		if found != nil && slices.Max(found) == 0 {
			e.uncounted = append(e.uncounted, first)
		}
		e.counted = append(e.counted, found...)
	}
	e.counted = ascending(e.counted)
	return e
}

// removedCode counts the lines with code among those that a hunk removes.
func removedCode(lines string) (n int) {
	for line := range strings.Lines(lines) {
		if !noCode.MatchString(line[1:]) {
			n++
		}
	}
	return n
}

// ascending returns each line number once, and leaves out zero.
func ascending(lines []int) []int {
	return slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(lines))), func(n int) bool { return n == 0 })
}

// inPlaceOf returns the line whose counter stands in for code that has no counter, and that is just before line at with the indentation depth. That line
// is the next statement of the same block, or else the previous one, or else the start of the statement that the code continues. inPlaceOf returns zero if
// there is none, as for code outside a function.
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

// beside is like [source.inPlaceOf], but settles for a line of an outer block, as it must if a whole block is gone.
func (s source) beside(at, depth int) int {
	for ; depth > 0; depth-- {
		if n := s.inPlaceOf(at, depth); n != 0 {
			return n
		}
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
