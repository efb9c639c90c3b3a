package scenario

import (
	"fmt"
	"strings"
)

// Error is one error in a case file.
type Error struct {
	Path string
	// Line and Col are 1-based; Col counts bytes. Zero means the whole file or line.
	Line, Col int
	Msg       string
	// Hint suggests a fix, often a similar name. It may be empty.
	Hint string
}

// Error returns "path:line:col: message (hint)" without the parts that are missing.
func (e *Error) Error() string {
	var b strings.Builder
	if e.Path != "" {
		b.WriteString(e.Path + ":")
	}
	if e.Line > 0 {
		fmt.Fprintf(&b, "%d:", e.Line)
	}
	if e.Col > 0 {
		fmt.Fprintf(&b, "%d:", e.Col)
	}
	if b.Len() > 0 {
		b.WriteByte(' ')
	}
	b.WriteString(e.Msg)
	if e.Hint != "" {
		b.WriteString(" (" + e.Hint + ")")
	}
	return b.String()
}

// Errors is every error found in one file, in file order.
type Errors []*Error

// maxShown limits the errors printed for one file. A file that is not a case at all has one on every line.
const maxShown = 10

// Error returns one error per line, and the number of those omitted.
func (l Errors) Error() string {
	lines := make([]string, 0, maxShown+1)
	for i, e := range l {
		if i == maxShown {
			lines = append(lines, (&Error{Path: e.Path, Msg: fmt.Sprintf("and %d more errors", len(l)-i)}).Error())
			break
		}
		lines = append(lines, e.Error())
	}
	return strings.Join(lines, "\n")
}

// Unwrap gives errors.As access to each error.
func (l Errors) Unwrap() []error {
	out := make([]error, len(l))
	for i, e := range l {
		out[i] = e
	}
	return out
}
