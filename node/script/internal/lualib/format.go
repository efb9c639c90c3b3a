package lualib

import (
	"math"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/node/script/internal/lua"
)

// strFormat is string.format: C's printf, with widths and precisions of up to two digits.
func strFormat(th *lua.Thread) int {
	var b []byte
	for format, arg := th.Str(1), 1; ; {
		plain, rest, found := strings.Cut(format, "%")
		if b = th.Append(b, plain); !found {
			return th.Return(lua.Bytes(b))
		}
		if format, found = strings.CutPrefix(rest, "%"); found {
			b = append(b, '%')
			continue
		}
		if arg++; arg > th.Top() {
			th.ArgError(arg, "no value")
		}
		var d directive
		if format = d.parse(th, rest); d.verb == 'q' {
			b = appendQuoted(th, b, th.Str(arg))
		} else {
			b = th.Append(b, d.format(th, arg))
		}
	}
}

// directive is what follows a percent sign.
type directive struct {
	flags     string
	width     int
	precision int // -1 if there is none
	verb      byte
}

func (d *directive) has(flag byte) bool { return strings.IndexByte(d.flags, flag) >= 0 }

// parse reads a directive and returns the text after it.
func (d *directive) parse(th *lua.Thread, s string) string {
	const flags = "-+ #0"
	d.flags = s[:len(s)-len(strings.TrimLeft(s, flags))]
	if len(d.flags) > len(flags) {
		th.Errorf("invalid format (repeated flags)")
	}
	s = s[len(d.flags):]
	number := func() (n int) {
		for i := 0; i < 2 && s != "" && isDigit(s[0]); i++ {
			n, s = 10*n+int(s[0]-'0'), s[1:]
		}
		return n
	}
	d.width, d.precision = number(), -1
	if strings.HasPrefix(s, ".") {
		s = s[1:]
		d.precision = number()
	}
	if s == "" {
		return ""
	}
	if d.verb = s[0]; isDigit(d.verb) {
		th.Errorf("invalid format (width or precision too long)")
	}
	return s[1:]
}

func (d *directive) format(th *lua.Thread, arg int) string {
	switch d.verb {
	case 'c':
		return lua.CString(d.pad("", string([]byte{byte(lua.ToInt32(th.Num(arg)))}), false))
	case 'd', 'i':
		n := th.Int64(arg)
		return d.integer(d.sign(n < 0), strings.TrimPrefix(strconv.FormatInt(n, 10), "-"))
	case 'o', 'u', 'x', 'X':
		return d.unsigned(toUint64(th.Num(arg)))
	case 'e', 'E', 'f', 'g', 'G':
		return d.float(th.Num(arg))
	case 's':
		s := th.Str(arg)
		if d.precision < 0 && len(s) >= 100 { // it is copied, with any NULs
			return s
		}
		if s = lua.CString(s); d.precision >= 0 {
			s = s[:min(len(s), d.precision)]
		}
		return d.pad("", s, false)
	}
	th.Errorf("invalid option '%%%s' to 'format'", string([]byte{d.verb}))
	return ""
}

func (d *directive) sign(negative bool) string {
	switch {
	case negative:
		return "-"
	case d.has('+'):
		return "+"
	case d.has(' '):
		return " "
	}
	return ""
}

// pad fills up to the width. Zeros, if they are allowed, go after the prefix.
func (d *directive) pad(prefix, text string, zeros bool) string {
	missing := max(d.width-len(prefix)-len(text), 0)
	switch {
	case d.has('-'):
		return prefix + text + strings.Repeat(" ", missing)
	case d.has('0') && zeros:
		return prefix + strings.Repeat("0", missing) + text
	}
	return strings.Repeat(" ", missing) + prefix + text
}

func (d *directive) integer(prefix, digits string) string {
	if d.precision == 0 && digits == "0" {
		digits = ""
	}
	digits = strings.Repeat("0", max(d.precision-len(digits), 0)) + digits
	if d.verb == 'o' && d.has('#') && !strings.HasPrefix(digits, "0") {
		digits = "0" + digits
	}
	return d.pad(prefix, digits, d.precision < 0)
}

func (d *directive) unsigned(n uint64) string {
	base, prefix := 16, ""
	switch {
	case d.verb == 'o':
		base = 8
	case d.verb == 'u':
		base = 10
	case d.has('#') && n != 0:
		prefix = "0x"
	}
	return d.cased(d.integer(prefix, strconv.FormatUint(n, base)))
}

func (d *directive) cased(s string) string {
	if d.verb < 'a' {
		return strings.ToUpper(s)
	}
	return s
}

func (d *directive) float(f float64) string {
	sign, verb, precision := d.sign(math.Signbit(f)), d.verb|0x20, d.precision
	f = math.Abs(f)
	if text, ok := lua.NotFinite(f); ok {
		return d.cased(d.pad(sign, text, false))
	}
	if precision < 0 {
		precision = 6
	}
	if verb == 'g' {
		precision = max(precision, 1)
	}
	if verb == 'g' && d.has('#') { // it keeps trailing zeros, so it is one of the other two forms
		_, suffix, _ := strings.Cut(strconv.FormatFloat(f, 'e', precision-1, 64), "e")
		exponent, _ := strconv.Atoi(suffix)
		if verb, precision = 'e', precision-1; exponent >= -4 && exponent <= precision {
			verb, precision = 'f', precision-exponent
		}
	}
	text := strconv.FormatFloat(f, verb, precision, 64)
	if d.has('#') && !strings.Contains(text, ".") {
		end := strings.IndexByte(text+"e", 'e')
		text = text[:end] + "." + text[end:]
	}
	return d.cased(d.pad(sign, text, true))
}

// toUint64 is C's conversion of a double to an unsigned integer on x86-64.
func toUint64(f float64) uint64 {
	if f >= 1<<63 {
		return uint64(lua.ToInt64(f-(1<<63))) ^ 1<<63
	}
	return uint64(lua.ToInt64(f))
}

// appendQuoted is %q: a string that Lua reads back.
func appendQuoted(th *lua.Thread, b []byte, s string) []byte {
	b = append(b, '"')
	for _, c := range []byte(s) {
		switch b = th.Grow(b, 5); c {
		case '"', '\\', '\n':
			b = append(b, '\\', c)
		case '\r':
			b = append(b, `\r`...)
		case 0:
			b = append(b, `\000`...)
		default:
			b = append(b, c)
		}
	}
	return append(b, '"')
}
