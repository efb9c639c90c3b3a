package safetext

import (
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
)

var (
	folded = lazyre.New(`"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|\$\{?\w+\.\w+\}?|\b[0-9a-f]{40}\b|0x[0-9a-f]+|-?\b\d+(?:\.\d+)*`)
	blanks = lazyre.New(`\s+`)
)

// Fold replaces what differs between two hits of one fault: quoted texts, names, ids and numbers.
func Fold(s string) string {
	s = folded.ReplaceAllStringFunc(s, func(m string) string {
		switch m[0] {
		case '"', '\'':
			return "''"
		case '$':
			return "$"
		}
		return "N"
	})
	return strings.TrimSpace(blanks.ReplaceAllString(s, " "))
}
