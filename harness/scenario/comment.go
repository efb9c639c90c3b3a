package scenario

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// passwordHash matches the rule of ACL SETUSER that adds a hashed password.
var passwordHash = regexp.MustCompile(`^#[0-9a-fA-F]{64}(\s|$)`)

// hashIsArgument reports whether the # at line[i], which follows these words, is an argument and not the start of a comment.
func hashIsArgument(line string, i int, words []Word) bool {
	if !afterOneBlank(line, i) || len(words) == 0 {
		return false
	}
	is := func(names ...string) func(Word) bool {
		return func(w Word) bool {
			text, _ := w.Literal()
			return slices.Contains(names, strings.ToUpper(text))
		}
	}
	return strings.TrimRight(line[i:], " \t") == "#" || passwordHash.MatchString(line[i:]) ||
		is("GET")(words[len(words)-1]) && slices.ContainsFunc(words, is("SORT", "SORT_RO"))
}

func afterOneBlank(line string, i int) bool { return i >= 2 && line[i-1] == ' ' && !isBlank(line[i-2]) }

// AmbiguousComments lists the comments of steps that may have been meant as arguments, because only one blank precedes them. It returns
// nothing for a file that does not parse.
func AmbiguousComments(path string, src []byte) Errors {
	c, _ := Parse(path, src)
	if c == nil {
		return nil
	}
	lines, _ := linesOf(src)
	var out Errors
	for _, s := range c.Steps() {
		last := s.Line
		if s.Actor != "node" { // its input lines are files
			last += len(s.Input)
		}
		for n := s.Line; n <= last; n++ {
			line := strings.TrimRight(lines[n-1], " \t")
			_, comment, err := splitWords(line, 0)
			if err != nil || comment == "" {
				continue
			}
			if i := strings.LastIndexByte(strings.TrimSuffix(line, comment), '#'); afterOneBlank(line, i) {
				out = append(out, &Error{
					Path: path, Line: n, Col: i + 1, Msg: fmt.Sprintf("%q is a comment and is not sent", line[i:]),
					Hint: "quote the # if it is an argument, or put two blanks before a comment",
				})
			}
		}
	}
	return out
}
