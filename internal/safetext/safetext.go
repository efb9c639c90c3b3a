// Package safetext makes a server's text safe to print or store: a terminal or a CI runner shows it and does not obey it.
package safetext

import (
	"bytes"
	"fmt"
	"io"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/slotdiff/slotdiff/internal/lazyre"
)

var (
	// inlineCommand is obeyed anywhere in a line: "##[error]" by GitHub, "##vso[" by Azure, "##teamcity[" by TeamCity.
	inlineCommand = lazyre.New(`##(\w*)\[`)
	// lineCommand is obeyed by GitHub at the start of a line, after any white space.
	lineCommand = lazyre.New(`(?m)^([\t\p{Z}]*)::`)
)

// Line escapes the control characters in s, including line ends, and defuses CI commands. Escaping twice changes nothing more.
func Line(s string) string { return Defuse(EscapeAll(s)) }

// notText matches bytes that are not UTF-8, as [Line] escapes them and as JSON replaces them.
var notText = lazyre.New(`(?:\\x[89a-f][0-9a-f]|\x{FFFD})+`)

// Comparable is equal for a text and for what comes back from a file to which it was written with [Line] or as JSON. Bytes that are not UTF-8
// all count as the same, because JSON does not keep them.
func Comparable(s string) string {
	s = strings.TrimSpace(Line(s))
	if strings.Contains(s, `\x`) || strings.Contains(s, "\uFFFD") {
		return notText.ReplaceAllString(s, "\uFFFD")
	}
	return s
}

// Lines is [Line] for text whose newlines are kept.
func Lines(s string) string { return Defuse(Escape(s)) }

// Escape escapes the control characters in s, except newlines.
func Escape(s string) string { return escape(strings.ReplaceAll(s, "\r\n", "\n"), true) }

// EscapeAll escapes the control characters in s, including line ends.
func EscapeAll(s string) string { return escape(s, false) }

// Defuse puts a backslash into everything that a CI runner would take for a command.
func Defuse(s string) string {
	if strings.Contains(s, "##") {
		s = inlineCommand.ReplaceAllString(s, `##$1\[`)
	}
	if strings.Contains(s, "::") {
		s = lineCommand.ReplaceAllString(s, `$1\::`)
	}
	return s
}

func escape(s string, newlines bool) string {
	var b strings.Builder
	last := 0
	for i := 0; i < len(s); {
		r, n := utf8.DecodeRuneInString(s[i:])
		if r == utf8.RuneError && n == 1 || Control(r) && (r != '\n' || !newlines) {
			b.WriteString(s[last:i])
			for _, c := range []byte(s[i : i+n]) {
				fmt.Fprintf(&b, `\x%02x`, c)
			}
			last = i + n
		}
		i += n
	}
	if last == 0 {
		return s
	}
	return b.String() + s[last:]
}

// Control reports whether r controls the display instead of being shown. A tab does not count.
func Control(r rune) bool {
	if r < utf8.RuneSelf {
		return r < ' ' && r != '\t' || r == 0x7f
	}
	return unicode.In(r, unicode.Cc, unicode.Bidi_Control, unicode.Zl, unicode.Zp)
}

// Cut shortens s to limit bytes, and appends how many were dropped.
func Cut(s string, limit int) string {
	if len(s) <= limit {
		return s
	}
	return fmt.Sprintf("%s… (%d more bytes)", Prefix(s, limit), len(s)-len(Prefix(s, limit)))
}

// Prefix returns the first limit bytes of s, or fewer if that would split a character.
func Prefix(s string, limit int) string {
	if len(s) <= limit {
		return s
	}
	for back := 0; back < utf8.UTFMax-1 && limit > 0 && !utf8.RuneStart(s[limit]); back++ {
		limit--
	}
	return s[:limit]
}

// Writer applies [Lines] to each write. Callers write whole lines.
type Writer struct{ W io.Writer }

func (w Writer) Write(p []byte) (int, error) {
	if _, err := io.WriteString(w.W, Lines(string(p))); err != nil {
		return 0, err
	}
	return len(p), nil
}

// JSONWriter defuses the CI commands in JSON text without changing its meaning. Callers write whole values.
type JSONWriter struct{ W io.Writer }

func (w JSONWriter) Write(p []byte) (int, error) {
	if _, err := w.W.Write(bytes.ReplaceAll(p, []byte("##"), []byte(`#\u0023`))); err != nil {
		return 0, err
	}
	return len(p), nil
}

// Ellipsis shortens s to n characters, of which the last is then "…".
func Ellipsis(s string, n int) string {
	if r := []rune(Prefix(s, (n+1)*utf8.UTFMax)); len(r) > n {
		return string(r[:n-1]) + "…"
	}
	return s
}
