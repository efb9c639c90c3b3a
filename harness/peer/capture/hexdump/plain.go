package hexdump

import (
	"encoding/hex"
	"strconv"
	"strings"
)

// separators appear between digits in various formats: 52 43, 52:43, 52-43, 0x52, 0x43.
const separators = " \t:-,"

// parsePlain reads digits with separators between them. Lines that start with # or // are comments. In source code, only the text in braces
// counts.
func parsePlain(lines []string) ([]byte, error) {
	var digits []byte
	odd := 0 // the line of an unpaired digit
	source := hasBraces(lines)
	inside := false
	for i, line := range lines {
		line = strings.TrimSpace(line)
		if strings.HasPrefix(line, "#") || strings.HasPrefix(line, "//") {
			continue
		}
		if line == "*" {
			return nil, errorAt(i+1, "* marks omitted lines, which cannot be counted without offsets; dump with offsets, or with -v")
		}
		for line != "" {
			if source && !inside {
				_, rest, found := strings.Cut(line, "{")
				inside, line = found, rest
				continue
			}
			if rest, ok := cutComment(line); ok {
				line = rest
				continue
			}
			switch c := line[0]; {
			case source && c == '}':
				inside = false
				line = line[1:]
			case strings.IndexByte(separators, c) >= 0:
				line = line[1:]
			case hasPrefix0x(line):
				line = line[2:]
			case hexDigit(c):
				n := digitsIn(line)
				if n < len(line) && strings.IndexByte(separators+"}/", line[n]) < 0 {
					return nil, notHex(i+1, line)
				}
				if n%2 != 0 && n < len(line) {
					return nil, errorAt(i+1, "%q has an odd number of digits", line[:n])
				}
				if digits = append(digits, line[:n]...); n%2 != 0 && odd == 0 { // a long word may be wrapped anywhere
					odd = i + 1
				} else if n%2 != 0 {
					odd = 0
				}
				line = line[n:]
			default:
				return nil, notHex(i+1, line)
			}
		}
	}
	if len(digits)%2 != 0 {
		return nil, errorAt(odd, "an odd number of hex digits: one is missing")
	}
	return hex.AppendDecode(nil, digits)
}

// hasBraces reports whether the text is an array literal.
func hasBraces(lines []string) bool {
	_, inside, _ := strings.Cut(strings.Join(lines, "\n"), "{")
	return strings.Contains(inside, "}")
}

// cutComment cuts /* */ from the front of a line.
func cutComment(line string) (rest string, ok bool) {
	if !strings.HasPrefix(line, "/*") {
		return line, false
	}
	_, rest, ok = strings.Cut(line, "*/")
	return rest, ok
}

func notHex(line int, text string) error {
	return &Error{Line: line, Msg: excerpt(text) + " is not hex", NotHex: true}
}

func hasPrefix0x(s string) bool {
	return len(s) > 2 && s[0] == '0' && (s[1] == 'x' || s[1] == 'X') && hexDigit(s[2])
}

func digitsIn(s string) int { return len(s) - len(strings.TrimLeft(s, "0123456789abcdefABCDEF")) }

func excerpt(s string) string {
	const most = 20
	if r := []rune(s); len(r) > most {
		s = string(r[:most]) + "..."
	}
	return strconv.Quote(s)
}

// parseEscaped reads string literals from source code or redis-cli: "RCmb\x00\x00\b\xd0". A line without quotes is taken as one string.
func parseEscaped(lines []string) ([]byte, error) {
	var out []byte
	for i, line := range lines {
		line = strings.TrimSpace(line)
		for line != "" {
			text, rest, err := quoted(line)
			if err != "" {
				return nil, errorAt(i+1, "%s", err)
			}
			if out, err = unescape(out, text); err != "" {
				return nil, errorAt(i+1, "%s", err)
			}
			line = rest
		}
	}
	return out, nil
}

// quoted returns the first quoted string of a line, and the text after it.
func quoted(line string) (text, rest, wrong string) {
	i := strings.IndexAny(line, `"'`)
	if slash := strings.IndexByte(line, '\\'); i < 0 || slash >= 0 && slash < i {
		if strings.HasPrefix(line, `\x`) || i >= 0 {
			return strings.TrimSuffix(line, `\`), "", ""
		}
		return "", "", "" // a declaration, or the \ that continues a line
	}
	quote := line[i]
	for end := i + 1; end < len(line); end++ {
		switch line[end] {
		case '\\':
			end++
		case quote:
			return line[i+1 : end], line[end+1:], ""
		}
	}
	return "", "", "a string without its closing quote"
}

// escapes are the one-letter escape sequences.
var escapes = map[byte]byte{
	'n': '\n', 'r': '\r', 't': '\t', 'a': '\a', 'b': '\b', 'f': '\f', 'v': '\v', '0': 0, '\\': '\\', '"': '"',
	'\'': '\'',
}

func unescape(out []byte, s string) (_ []byte, wrong string) {
	for i := 0; i < len(s); i++ {
		if s[i] != '\\' {
			out = append(out, s[i])
			continue
		}
		if i++; i == len(s) {
			return nil, `a \ at the end of a string`
		}
		if s[i] == 'x' && i+2 < len(s) && hexDigit(s[i+1]) && hexDigit(s[i+2]) {
			b, _ := hex.DecodeString(s[i+1 : i+3])
			out = append(out, b...)
			i += 2
			continue
		}
		b, ok := escapes[s[i]]
		if !ok {
			return nil, `the escape \` + s[i:i+1] + " is not known"
		}
		out = append(out, b)
	}
	return out, ""
}
