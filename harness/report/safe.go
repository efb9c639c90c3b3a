package report

import (
	"io"
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// styleCode matches the escape sequences that set colors and weights.
var styleCode = lazyre.New(`\x1b\[[0-9;]*m`)

// styledOnly escapes every control character except newlines and style codes. Callers already escape a server's text, so this is only a second line of
// defense.
func styledOnly(s string) string {
	var b strings.Builder
	last := 0
	for _, m := range styleCode.FindAllStringIndex(s, -1) {
		b.WriteString(safetext.Escape(s[last:m[0]]) + s[m[0]:m[1]])
		last = m[1]
	}
	return b.String() + safetext.Escape(s[last:])
}

// defuser is a writer that defuses anything that a CI system would take for a command. It must be the last writer, because removing style codes can
// join the parts of such a command.
type defuser struct{ w io.Writer }

func (d defuser) Write(p []byte) (int, error) {
	if _, err := io.WriteString(d.w, safetext.Defuse(string(p))); err != nil {
		return 0, err
	}
	return len(p), nil
}
