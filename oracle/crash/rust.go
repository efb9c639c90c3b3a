package crash

import (
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

var (
	// Before Rust 1.73 the message stood in quotes before the position. Now it follows on the next line.
	rustPanic      = lazyre.New(`thread '.*?'(?: \(\d+\))? panicked at (?:'(.*)', (\S+?:\d+):\d+|(\S+?:\d+):\d+:|'(.*))$`)
	rustOverflow   = lazyre.New(`^thread '.*' (?:\(\d+\) )?has overflowed its stack$`)
	rustAllocation = lazyre.New(`^memory allocation of \d+ bytes failed$`)
	rustFrame      = lazyre.New(`^ +\d+: +(?:0x[0-9a-f]+ - )?(.*)`)
)

// rustMessageLines is how long the message of a panic may be.
const rustMessageLines = 6

// readRust reads a panic, a stack overflow or a failed allocation of a Rust program.
func readRust(r *Report, lines []string) int {
	n := 1
	switch m := rustPanic.FindStringSubmatch(lines[0]); {
	case m != nil:
		message := m[1] + m[4]
		if m[3] != "" && len(lines) > 1 {
			message, n = lines[1], 2
		}
		message, _, _ = strings.Cut(message, ": ") // values follow
		r.Class, r.Kind, r.Place = Uncaught, strings.TrimSpace("panic "+safetext.Fold(message)), m[2]+m[3]
		if _, inLibrary, ok := strings.Cut(r.Place, "/library/"); ok {
			r.Place = inLibrary
		}
	case rustOverflow.MatchString(lines[0]):
		r.Kind = "stack overflow"
	case rustAllocation.MatchString(lines[0]):
		r.Kind = "memory allocation failed"
	default:
		return 0
	}
	for i := n; i < min(len(lines), rustMessageLines) && !rustPanic.MatchString(lines[i]); i++ {
		if lines[i] == "stack backtrace:" {
			r.show(lines[:i+1]...)
			return i + 1 + r.rustStack(lines[i+1:])
		}
		if strings.HasPrefix(lines[i], "note: run with `RUST_BACKTRACE") {
			r.show(lines[:i]...)
			return i + 1
		}
	}
	r.show(lines[:n]...)
	return n
}

// rustStack reads a backtrace and returns the number of its lines. Other threads may log in between, because it is printed slowly.
func (r *Report) rustStack(lines []string) (n int) {
	for i, line := range lines {
		m := rustFrame.FindStringSubmatch(line)
		switch {
		case strings.HasPrefix(line, "note: Some details are omitted"):
			return i + 1
		case rustPanic.MatchString(line):
			return n
		case m == nil:
			continue
		}
		n = i + 1
		if n < len(lines) && strings.HasPrefix(strings.TrimSpace(lines[n]), "at ") {
			n++
		}
		if name := nativeFunction(m[1]); name != "" && !strings.Contains(lines[n-1], " at /rustc/") {
			r.addFrame(name, lines[i:n]...)
		}
	}
	r.unfinished = true
	return n
}

// isConsequence reports whether r is a Rust panic that only follows from an earlier one.
func (r *Report) isConsequence() bool {
	return r.Class == Uncaught && containsAny(r.Excerpt(), "PoisonError", "value: Any { .. }", "JoinError::Panic", "function that cannot unwind")
}
