package lua

import (
	"math"
	"strconv"
	"strings"
)

// FormatNumber is tostring of a number: printf's "%.14g".
func FormatNumber(f float64) string {
	var b [32]byte
	return string(AppendNumber(b[:0], f))
}

// AppendNumber appends what [FormatNumber] returns.
func AppendNumber(b []byte, f float64) []byte {
	if i := int64(f); float64(i) == f && i != 0 && -1e14 < i && i < 1e14 {
		return strconv.AppendInt(b, i, 10)
	}
	if s, ok := NotFinite(f); ok {
		return append(b, s...)
	}
	return strconv.AppendFloat(b, f, 'g', 14, 64)
}

// NotFinite returns what printf writes for an infinity or NaN.
func NotFinite(f float64) (string, bool) {
	switch {
	case math.IsNaN(f) && math.Signbit(f):
		return "-nan", true
	case math.IsNaN(f):
		return "nan", true
	case math.IsInf(f, 1):
		return "inf", true
	case math.IsInf(f, -1):
		return "-inf", true
	}
	return "", false
}

// ToInt64 is C's conversion of a double to a 64-bit integer on x86-64.
func ToInt64(f float64) int64 {
	if f >= -(1<<63) && f < 1<<63 {
		return int64(f)
	}
	return math.MinInt64
}

// ToInt32 is C's conversion of a double to a 32-bit integer on x86-64.
func ToInt32(f float64) int32 {
	if f > math.MinInt32 && f < math.MaxInt32+1 {
		return int32(f)
	}
	return math.MinInt32
}

// CString returns s as C sees it: up to the first NUL.
func CString(s string) string {
	s, _, _ = strings.Cut(s, "\x00")
	return s
}

// Spaces are the bytes that C's isspace accepts.
const Spaces = " \t\n\v\f\r"

// ParseNumber is tonumber of a string in base 10 (lobject.c:luaO_str2d).
func ParseNumber(s string) (float64, bool) {
	if f, ok := parseDigits(s); ok {
		return f, true
	}
	s = strings.Trim(CString(s), Spaces)
	f, n := ParsePrefix(s)
	return f, n > 0 && n == len(s)
}

// parseDigits handles the usual case, an unsigned integer that is exact as a double.
func parseDigits(s string) (float64, bool) {
	if s == "" || len(s) > 15 {
		return 0, false
	}
	var n int64
	for i := range len(s) {
		if !isDigit(s[i]) {
			return 0, false
		}
		n = 10*n + int64(s[i]-'0')
	}
	return float64(n), true
}

// ParsePrefix is C's strtod: the number that s starts with, and its length. The length is 0 if there is none.
func ParsePrefix(s string) (f float64, length int) {
	i, sign := 0, 1.0
	if s != "" && (s[0] == '-' || s[0] == '+') {
		if i++; s[0] == '-' {
			sign = -1
		}
	}
	if f, n := parseWord(s[i:]); n > 0 {
		return math.Copysign(f, sign), i + n
	}
	if rest := s[i:]; len(rest) > 2 && rest[0] == '0' && rest[1]|0x20 == 'x' {
		if n, scaled := scanNumeral(rest[2:], isHexDigit, 'p'); n > 0 {
			text := s[:i+2+n]
			if !scaled {
				text += "p0" // Go requires the exponent
			}
			f, _ = strconv.ParseFloat(text, 64) // out of range is infinite, as in C
			return f, i + 2 + n
		}
	}
	n, _ := scanNumeral(s[i:], isDigit, 'e')
	if n == 0 {
		return 0, 0
	}
	f, _ = strconv.ParseFloat(s[:i+n], 64)
	return f, i + n
}

// parseWord reads the names of infinity and NaN.
func parseWord(s string) (f float64, length int) {
	starts := func(word string) bool { return len(s) >= len(word) && strings.EqualFold(s[:len(word)], word) }
	switch {
	case s == "" || isDigit(s[0]):
	case starts("infinity"):
		return math.Inf(1), len("infinity")
	case starts("inf"):
		return math.Inf(1), len("inf")
	case starts("nan"):
		const quietNaN = 0x7ff8 << 48
		length = len("nan")
		if starts("nan(") {
			end := length + 1
			for end < len(s) && isNameByte(s[end]) {
				end++
			}
			if end < len(s) && s[end] == ')' {
				length = end + 1
			}
		}
		return math.Float64frombits(quietNaN), length
	}
	return 0, 0
}

// scanNumeral measures digits with an optional point and an optional exponent.
func scanNumeral(s string, digit func(byte) bool, exponent byte) (length int, scaled bool) {
	skip := func(i int, digit func(byte) bool) int {
		for i < len(s) && digit(s[i]) {
			i++
		}
		return i
	}
	i := skip(0, digit)
	if i < len(s) && s[i] == '.' {
		i = skip(i+1, digit)
	}
	if i == 0 || s[:i] == "." {
		return 0, false
	}
	if i == len(s) || s[i]|0x20 != exponent {
		return i, false
	}
	j := i + 1
	if j < len(s) && (s[j] == '-' || s[j] == '+') {
		j++
	}
	if end := skip(j, isDigit); end > j {
		return end, true
	}
	return i, false
}

func isDigit(c byte) bool    { return '0' <= c && c <= '9' }
func isHexDigit(c byte) bool { return isDigit(c) || 'a' <= c|0x20 && c|0x20 <= 'f' }
func isNameByte(c byte) bool { return isDigit(c) || 'a' <= c|0x20 && c|0x20 <= 'z' || c == '_' }

// compute applies an arithmetic operator. Negation ignores b.
func compute(op opcode, a, b float64) float64 {
	switch op {
	case opAdd:
		return a + b
	case opSub:
		return a - b
	case opMul:
		return a * b
	case opDiv:
		return a / b
	case opMod:
		return a - float64(math.Floor(a/b)*b) // the conversion forbids a fused multiply-add
	case opPow:
		return Pow(a, b)
	}
	return -a
}
