// Package hexdump decodes bytes that people paste as text: the dumps of xxd, hexdump, od, tcpdump and Wireshark, plain
// hex with or without separators, and arrays and strings from source code.
//
// It never drops input silently: unreadable text is an error with a line number, and offsets are checked against the bytes before them.
package hexdump

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
)

// Error is a place in the text that cannot be read.
type Error struct {
	Line   int // 1-based
	Msg    string
	NotHex bool // the text may not be hex at all
}

func (e *Error) Error() string { return fmt.Sprintf("line %d: %s", e.Line, e.Msg) }

func errorAt(line int, format string, args ...any) error {
	return &Error{Line: line, Msg: fmt.Sprintf(format, args...)}
}

// Parse returns the bytes that a text encodes. It returns several parts if the offsets restart, or if the lines have two indents, as in
// Wireshark's view of both ends of a connection.
//
// Some tools print words in the machine's byte order. Only the content can show that, so the order whose result contains mark is used.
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
		out = swapped // od or hexdump output without offsets
	}
	return [][]byte{out}, nil
}

// swapWords reverses each word of n bytes.
func swapWords(b []byte, n int) []byte {
	out := slices.Clone(b)
	for word := range slices.Chunk(out, n) {
		slices.Reverse(word)
	}
	return out
}

func hexDigit(c byte) bool {
	return '0' <= c && c <= '9' || 'a' <= c && c <= 'f' || 'A' <= c && c <= 'F'
}
