package cause

import (
	"fmt"

	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// title describes a difference for people, with both values.
func title(subject, got, want string) string {
	if subject == "recv" {
		subject = "the next reply"
	}
	return fmt.Sprintf("%s: %s, not %s", subject, inWords(got), inWords(want))
}

// aggregateHead matches the line with which an aggregate begins.
var aggregateHead = lazyre.New(`^[*%~>]\d+$`)

// inWords spells out a line that only says what follows it. A value stays as it is.
func inWords(line string) string {
	switch {
	case line == "the end":
		return "the end of the answer"
	case line == "$text":
		return "a text"
	case line == "$crlf":
		return "a text with CRLF"
	case !aggregateHead.MatchString(line):
		return line
	case line[1:] == "0":
		return "an empty " + lineClass(line)
	case line[0] == '*':
		return "an array of " + line[1:]
	}
	return "a " + lineClass(line) + " of " + line[1:]
}
