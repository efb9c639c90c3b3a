package scenario

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/internal/textfile"
)

// Rewrite returns src with expected blocks replaced. expect maps the line of a step ([Step.Line]) to its new block, which may be empty.
// Everything else is preserved, including whitespace, comments, the encoding and the other blocks.
//
// It is an error if src does not parse, or if a line number is not that of a step. So is a new line that would not parse back: one that is
// blank, is the separator, ends with a blank or contains a newline.
func Rewrite(path string, src []byte, expect map[int][]string) ([]byte, error) {
	c, err := Parse(path, src)
	if err != nil {
		return nil, err
	}
	steps := c.StepList()
	for line := range expect {
		if _, found := slices.BinarySearchFunc(steps, line, func(s *Step, line int) int { return s.Line - line }); !found {
			return nil, &Error{Path: path, Line: line, Msg: "no step starts on this line"}
		}
	}
	lines, form := linesOf(src)
	var out []string
	next := 0 // index of the first line not yet copied
	for _, s := range steps {
		block, ok := expect[s.Line]
		if !ok {
			continue
		}
		for _, l := range block {
			if trimmed := strings.TrimRight(l, " \t"); trimmed == "" || trimmed == separator || trimmed != l ||
				strings.ContainsAny(l, "\r\n") {
				return nil, &Error{Path: path, Line: s.Line, Msg: fmt.Sprintf("expected line %q cannot be stored in a case file", l)}
			}
		}
		start := s.Line + len(s.Input) + 1 // after first line, input lines and separator
		out = append(append(out, lines[next:start]...), block...)
		next = start + len(s.Expect)
	}
	out = append(out, lines[next:]...)
	return form.Encode([]byte(strings.Join(out, "\n") + "\n")), nil
}

// SetRecorded returns src with the header key recorded set to server. It adds a header if there is none, and changes no other line.
func SetRecorded(path string, src []byte, server string) ([]byte, error) {
	if _, err := Parse(path, src); err != nil {
		return nil, err
	}
	lines, form := linesOf(src)
	at, hasHeader := preamble(lines)
	added := []string{formatKey("recorded", server)}
	if hasHeader {
		end := at
		for strings.TrimSpace(lines[end]) != "" {
			end++
		}
		find := func(key string) int {
			return slices.IndexFunc(lines[at:end], func(l string) bool { return strings.HasPrefix(l, key+":") })
		}
		switch old, deadline := find("recorded"), find("deadline"); {
		case old >= 0:
			at += old
			lines = slices.Delete(lines, at, at+1)
		case deadline >= 0:
			at += deadline
		default:
			at = end
		}
	} else {
		added = append(added, "")
		if at > 0 && strings.TrimSpace(lines[at-1]) != "" {
			added = slices.Insert(added, 0, "")
		}
	}
	return form.Encode([]byte(strings.Join(slices.Insert(lines, at, added...), "\n") + "\n")), nil
}

// linesOf splits a file that Parse has accepted.
func linesOf(src []byte) ([]string, textfile.Form) {
	text, form, err := textfile.Decode(src)
	if err != nil {
		panic(err)
	}
	return strings.Split(strings.TrimSuffix(string(text), "\n"), "\n"), form
}
