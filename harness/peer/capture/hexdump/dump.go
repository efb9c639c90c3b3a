package hexdump

import (
	"bytes"
	"encoding/hex"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// dump is a text whose lines begin with offsets.
type dump struct {
	lines []dumpLine
	weak  bool // the offsets have no colon, so they may be data
}

type dumpLine struct {
	no     int // 1-based
	indent string
	offset string // digits in an unknown base
	rest   string
	repeat bool // a lone *: the previous line repeats up to the next offset
}

var (
	colonOffset = lazyre.New(`^(\s*)(?:0[xX])?([0-9a-fA-F]{3,16}):(?:\s+(.*))?$`)
	bareOffset  = lazyre.New(`^(\s*)([0-9a-fA-F]{4,16})(?:\s+(.*))?$`)
)

// findDump returns the dump in a text, or nil if there is none. It ignores other lines in between, such as tcpdump's summaries.
func findDump(lines []string) *dump {
	for _, form := range []*lazyre.Regexp{colonOffset, bareOffset} {
		d := &dump{weak: form == bareOffset}
		for i, l := range lines {
			l = strings.TrimRight(l, " \t")
			if strings.TrimSpace(l) == "*" && len(d.lines) > 0 {
				d.lines = append(d.lines, dumpLine{no: i + 1, repeat: true, indent: d.lines[len(d.lines)-1].indent})
			} else if m := form.FindStringSubmatch(l); m != nil {
				d.lines = append(d.lines, dumpLine{no: i + 1, indent: m[1], offset: m[2], rest: m[3]})
			}
		}
		if len(d.lines) == 0 || d.lines[0].rest == "" {
			continue
		}
		if !d.weak || strings.Trim(d.lines[0].offset, "0") == "" || d.counts() {
			return d
		}
	}
	return nil
}

// counts reports whether the first two offsets differ by the number of bytes on the first line.
func (d *dump) counts() bool {
	if len(d.lines) < 2 || d.lines[1].repeat {
		return false
	}
	parts, err := (&dump{lines: d.lines[:2]}).parse(nil)
	return err == nil && len(parts) == 1
}

// parse returns the bytes of each part that has consecutive offsets.
func (d *dump) parse(mark []byte) ([][]byte, error) {
	var parts [][]dumpLine
	current := map[string]int{} // the index of the open part for each indent
	for _, l := range d.lines {
		i, ok := current[l.indent]
		if !ok || !l.repeat && strings.Trim(l.offset, "0") == "" {
			i = len(parts)
			parts = append(parts, nil)
			current[l.indent] = i
		}
		parts[i] = append(parts[i], l)
	}
	out := make([][]byte, 0, len(parts))
	for _, p := range parts {
		b, err := parsePart(p, mark)
		if err != nil {
			return nil, err
		}
		if len(b) > 0 {
			out = append(out, b)
		}
	}
	return out, nil
}

// reading is one interpretation of a dump: the base of its offsets and the format of its words.
type reading struct {
	base int
	word func(digits string) []byte // returns nil if digits is not a word
}

var readings = []reading{
	{16, hexWord}, {8, hexWord}, {10, hexWord}, // xxd, hexdump -C, od -x
	{8, octalWord}, {8, octalByte}, {16, octalWord}, {16, octalByte}, // plain od, od -b
}

func parsePart(lines []dumpLine, mark []byte) ([]byte, error) {
	var first error
	for _, r := range readings {
		straight, swapped, err := r.part(lines)
		switch {
		case err != nil && first == nil:
			first = err
		case err != nil:
		case !bytes.Contains(straight, mark) && bytes.Contains(swapped, mark):
			return swapped, nil
		default:
			return straight, nil
		}
	}
	return nil, first
}

// part decodes the lines of a part twice: with the bytes of each word in order, and reversed.
func (r reading) part(lines []dumpLine) (straight, swapped []byte, err error) {
	var begin, width int64 // the first offset, and the bytes on a full line
	for i, l := range lines {
		if l.repeat {
			continue
		}
		at, err := strconv.ParseInt(l.offset, r.base, 64)
		if err != nil {
			return nil, nil, errorAt(l.no, "offset %s: %v", l.offset, err)
		}
		if i == 0 {
			begin = at
		}
		if n := int64(len(straight)); i > 0 && at-begin != n {
			if missing := at - begin - n; !lines[i-1].repeat || width == 0 || missing < 0 || missing%width != 0 || missing > maxRepeat {
				return nil, nil, errorAt(l.no, "offset %s, but %d bytes precede it: is a line missing or damaged?", l.offset, n)
			}
			for int64(len(straight)) < at-begin {
				straight = append(straight, straight[n-width:n]...)
				swapped = append(swapped, swapped[n-width:n]...)
			}
		}
		if l.rest == "" {
			continue // the last offset
		}
		want := int64(0)
		if i+1 < len(lines) && !lines[i+1].repeat {
			next, err := strconv.ParseInt(lines[i+1].offset, r.base, 64)
			if err != nil {
				return nil, nil, errorAt(lines[i+1].no, "offset %s: %v", lines[i+1].offset, err)
			}
			want = next - at
		}
		a, b := r.line(l.rest, int(want), int(width))
		if a == nil {
			return nil, nil, errorAt(l.no, "%s does not have the number of hex bytes that the offsets imply", excerpt(l.rest))
		}
		straight, swapped = append(straight, a...), append(swapped, b...)
		width = max(width, int64(len(a)))
	}
	return straight, swapped, nil
}

// maxRepeat limits the bytes that a * may expand to.
const maxRepeat = 64 << 20

// line decodes the words of a line. It reads want bytes or, if want is 0, as many as there are, up to width if that is set. A text column
// may follow them.
func (r reading) line(rest string, want, width int) (straight, swapped []byte) {
	type state struct {
		straight, swapped []byte
		rest              string
	}
	var seen []state
	for {
		rest = strings.TrimLeft(rest, " \t,-")
		if hasPrefix0x(rest) {
			rest = rest[2:]
		}
		n := digitsIn(rest)
		if n == 0 || n < len(rest) && strings.IndexByte(" \t,-", rest[n]) < 0 {
			break
		}
		word := r.word(rest[:n])
		if word == nil {
			break
		}
		rest = rest[n:]
		straight, swapped = append(straight, word...), append(swapped, swapWords(word, len(word))...)
		if want > 0 && len(straight) >= want {
			if over := len(straight) - want; over > 0 && (over >= len(word) || len(word)&(len(word)-1) != 0) {
				return nil, nil
			}
			return straight[:want], swapped[:want]
		}
		seen = append(seen, state{straight, swapped, strings.TrimSpace(rest)})
	}
	if want > 0 {
		return nil, nil
	}
	for _, asText := range []bool{true, false} {
		for _, s := range slices.Backward(seen) {
			if width > 0 && len(s.straight) > width {
				continue
			}
			if asText && (isText(s.rest, s.straight) || isText(s.rest, s.swapped)) || !asText && s.rest == "" {
				return s.straight, s.swapped
			}
		}
	}
	return nil, nil
}

// isText reports whether text is the ASCII column for b, which is often between bars.
func isText(text string, b []byte) bool {
	if len(text) > 2 && (text[0] == '|' && text[len(text)-1] == '|' || text[0] == '>' && text[len(text)-1] == '<') {
		text = text[1 : len(text)-1]
	}
	shown := []rune(strings.TrimSpace(text))
	b = bytes.Trim(b, " ")
	if len(shown) == 0 || len(shown) != len(b) {
		return false
	}
	for i, c := range b {
		printable := ' ' <= c && c <= '~'
		if r := shown[i]; r != '.' && (printable && r != rune(c) || !printable && '!' <= r && r <= '~') {
			return false
		}
	}
	return true
}

func hexWord(digits string) []byte {
	b, err := hex.DecodeString(digits)
	if err != nil {
		return nil
	}
	return b
}

// octalWord decodes two bytes as od prints them on a little-endian machine.
func octalWord(digits string) []byte {
	v, err := strconv.ParseUint(digits, 8, 16)
	if err != nil || len(digits) != 6 {
		return nil
	}
	return []byte{byte(v), byte(v >> 8)}
}

func octalByte(digits string) []byte {
	v, err := strconv.ParseUint(digits, 8, 8)
	if err != nil || len(digits) != 3 {
		return nil
	}
	return []byte{byte(v)}
}
