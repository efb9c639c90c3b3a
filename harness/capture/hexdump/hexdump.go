// Package hexdump reads bytes that people paste as text: dumps of xxd, hexdump, od, tcpdump and Wireshark, plain hex with
// or without separators, arrays and strings of source code.
//
// It refuses to lose anything: what it cannot read is an error with its place, and offsets are held against what precedes them.
//
// This package is an implementation detail of slotdiff and is not meant for import.
package hexdump

import (
	"bytes"
	"fmt"
	"strings"
)

// Error is a place in the text that cannot be read.
type Error struct {
	Line   int // 1-based
	Msg    string
	NotHex bool // the text may be something else altogether
}

func (e *Error) Error() string { return fmt.Sprintf("line %d: %s", e.Line, e.Msg) }

func errorAt(line int, format string, args ...any) error {
	return &Error{Line: line, Msg: fmt.Sprintf(format, args...)}
}

// Parse returns the bytes that a text stands for. A dump whose offsets begin anew, or whose lines are indented in two ways, as Wireshark shows
// two ends of a connection, gives several.
//
// Some tools print words in the order of the machine's bytes. Which order it is only the content tells: of two readings the one
// that contains mark is taken.
func Parse(text string, mark []byte) ([][]byte, error) {
	lines := strings.Split(text, "\n")
	if d := findDump(lines); d != nil {
		return d.parse(mark)
	}
	var out []byte
	var err error
	if strings.Contains(text, `\x`) {
		out, err = parseEscaped(lines)
	} else {
		out, err = parsePlain(lines)
	}
	if err != nil || len(out) == 0 {
		return nil, err
	}
	if swapped := swapWords(out, 2); !bytes.Contains(out, mark) && bytes.Contains(swapped, mark) {
		out = swapped // of od and hexdump, without offsets
	}
	return [][]byte{out}, nil
}

// swapWords turns each word of n bytes around.
func swapWords(b []byte, n int) []byte {
	out := make([]byte, 0, len(b))
	for len(b) > 0 {
		n = min(n, len(b))
		for i := n - 1; i >= 0; i-- {
			out = append(out, b[i])
		}
		b = b[n:]
	}
	return out
}

func hexDigit(c byte) bool {
	return '0' <= c && c <= '9' || 'a' <= c && c <= 'f' || 'A' <= c && c <= 'F'
}
