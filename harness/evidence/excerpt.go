package evidence

import (
	"fmt"
	"unicode/utf8"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// These limit how much of one answer a summary, and so every report, holds. The transcripts in the case's directory are complete.
const (
	maxLineBytes   = 1000
	maxAnswerLines = 400
	maxAnswerBytes = 32 << 10
	maxDetailBytes = 8 << 10 // for a fault, which may quote a log
	linesBefore    = 10      // context before the first difference of a truncated answer
)

// focus is where the answers to a step first differ. Cutting keeps that place, so the excerpts differ too.
type focus struct {
	line, column int
	far          bool // the lines before it do not all fit
}

func focusOf(s *verdict.Step) (f focus) {
	want, got := s.Want, s.Target
	switch {
	case s.Oracle != nil && (s.Verdict == verdict.Unknown || got == nil):
		got = s.Oracle
	case s.Oracle != nil:
		want = s.Oracle.Lines
	case got == nil:
		return f
	}
	size := 0
	for f.line < min(len(want), len(got.Lines)) && want[f.line] == got.Lines[f.line] {
		size += min(len(want[f.line]), maxLineBytes)
		f.line++
	}
	if f.line < min(len(want), len(got.Lines)) {
		a, b := want[f.line], got.Lines[f.line]
		for f.column < min(len(a), len(b)) && a[f.column] == b[f.column] {
			f.column++
		}
	}
	f.far = f.line > maxAnswerLines/2 || size > maxAnswerBytes/2
	return f
}

// excerpt returns the lines of an answer within the limits. file is where the rest is.
func (f focus) excerpt(lines []string, file string) []string {
	out, first, size := []string{}, 0, 0
	if f.far {
		first = min(len(lines), f.line-linesBefore)
		out = append(out, fmt.Sprintf("… (%d lines before)", first))
	}
	for i := first; i < len(lines); i++ {
		if len(out) >= maxAnswerLines || size >= maxAnswerBytes {
			return append(out, fmt.Sprintf("… (%d more lines in %s)", len(lines)-i, file))
		}
		line := lines[i]
		if start := f.column - maxLineBytes/4; i == f.line && f.column > maxLineBytes*3/4 && start < len(line) {
			for start > 0 && !utf8.RuneStart(line[start]) {
				start--
			}
			line = fmt.Sprintf("(%d bytes) …%s", start, safetext.Prefix(line[start:], maxLineBytes/2))
			line += rest(len(lines[i])-start-maxLineBytes/2, file, i == f.line)
		} else {
			line = safetext.Prefix(line, maxLineBytes) + rest(len(line)-maxLineBytes, file, i == f.line)
		}
		out, size = append(out, line), size+len(line)
	}
	return out
}

// rest says how much of a line was cut. Only the line that differs names its file, so that equal lines stay equal.
func rest(bytes int, file string, differs bool) string {
	switch {
	case bytes <= 0:
		return ""
	case differs:
		return fmt.Sprintf("… (%d more bytes in %s)", bytes, file)
	}
	return fmt.Sprintf("… (%d more bytes)", bytes)
}
