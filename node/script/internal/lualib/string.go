package lualib

import (
	"math"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/node/script/internal/lua"
)

func stringLibrary() *lua.Table {
	iterate := lua.NewNative(gmatch)
	return library(
		Func("byte", strByte),
		Func("char", strChar),
		Func("dump", strDump),
		Func("find", func(th *lua.Thread) int { return search(th, true) }),
		Func("format", strFormat),
		Entry{"gfind", iterate},
		Entry{"gmatch", iterate},
		Func("gsub", gsub),
		Func("len", func(th *lua.Thread) int { return th.Return(lua.Int(len(th.Str(1)))) }),
		Func("lower", func(th *lua.Thread) int { return changeCase(th, 'A', 'Z') }),
		Func("match", func(th *lua.Thread) int { return search(th, false) }),
		Func("rep", strRep),
		Func("reverse", strReverse),
		Func("sub", strSub),
		Func("upper", func(th *lua.Thread) int { return changeCase(th, 'a', 'z') }),
	)
}

// bytesArg returns a copy of the first argument.
func bytesArg(th *lua.Thread) []byte {
	s := th.Str(1)
	th.Reserve(len(s))
	return []byte(s)
}

// changeCase changes the case of the letters from low to high.
func changeCase(th *lua.Thread, low, high byte) int {
	b := bytesArg(th)
	for i, c := range b {
		if low <= c && c <= high {
			b[i] ^= 0x20
		}
	}
	return th.Return(lua.Bytes(b))
}

func strReverse(th *lua.Thread) int {
	b := bytesArg(th)
	slices.Reverse(b)
	return th.Return(lua.Bytes(b))
}

// position turns an index from either end of s into one from the start, where 1 is the first byte.
func position(i int64, s string) int64 {
	if i < 0 {
		i += int64(len(s)) + 1
	}
	return max(i, 0)
}

// between returns the bytes from one position to another, as far as s has them.
func between(s string, from, to int64) string {
	if from, to = max(from, 1), min(to, int64(len(s))); from > to {
		return ""
	}
	return s[from-1 : to]
}

func strSub(th *lua.Thread) int {
	s := th.Str(1)
	return th.ReturnString(between(s, position(th.Int64(2), s), position(th.OptInt64(3, -1), s)))
}

func strByte(th *lua.Thread) int {
	s := th.Str(1)
	from := position(th.OptInt64(2, 1), s)
	s = between(s, from, position(th.OptInt64(3, from), s))
	if s != "" {
		needRoom(th, len(s), "string slice too long")
	}
	th.Work(len(s))
	for i := range len(s) {
		th.Push(lua.Int(int(s[i])))
	}
	return len(s)
}

func strChar(th *lua.Thread) int {
	b := make([]byte, th.Top())
	for i := range b {
		code := th.Int(i + 1)
		if b[i] = byte(code); int(b[i]) != code {
			th.ArgError(i+1, "invalid value")
		}
	}
	return th.Return(lua.Bytes(b))
}

// strDump returns only the header of a binary chunk. Nothing can load one, here or in Redis.
func strDump(th *lua.Thread) int {
	if th.Function(1).IsNative() {
		th.Errorf("unable to dump given function")
	}
	return th.ReturnString("\x1bLuaQ\x00\x01\x04\x08\x04\x08\x00")
}

func strRep(th *lua.Thread) int {
	s, n := th.Str(1), max(th.Int(2), 0)
	if n > 0 && len(s) > math.MaxInt/n {
		th.Reserve(math.MaxInt)
	}
	th.Reserve(len(s) * n)
	return th.ReturnString(strings.Repeat(s, n))
}

// search is string.find or string.match.
func search(th *lua.Thread, find bool) int {
	s, pattern := th.Str(1), th.Str(2)
	from := int(min(max(position(th.OptInt64(3, 1), s)-1, 0), int64(len(s))))
	if find && (th.Arg(4).Truthy() || !strings.ContainsAny(lua.CString(pattern), "^$*+?.([%-")) {
		at := strings.Index(s[from:], pattern)
		if at < 0 {
			th.Work((len(s) - from) / 16)
			return th.Return(lua.Nil)
		}
		th.Work(at / 16)
		return th.Return(lua.Int(from+at+1), lua.Int(from+at+len(pattern)))
	}
	pattern, anchored := strings.CutPrefix(pattern, "^")
	m := matcher{th: th, src: s, pat: lua.CString(pattern)}
	switch {
	case !m.find(from, anchored):
		return th.Return(lua.Nil)
	case find:
		return th.Return(lua.Int(m.start+1), lua.Int(m.end)) + m.push(0)
	}
	return m.push(1)
}

// gmatch has no anchor: "^" is an ordinary byte there.
func gmatch(th *lua.Thread) int {
	s, pattern, at := th.Str(1), lua.CString(th.Str(2)), 0
	return th.Return(lua.NewNative(func(th *lua.Thread) int {
		m := matcher{th: th, src: s, pat: pattern}
		if !m.find(at, false) {
			return 0
		}
		at = max(m.end, m.start+1)
		return m.push(1)
	}))
}

func gsub(th *lua.Thread) int {
	s, pattern, replacement := th.Str(1), th.Str(2), th.Arg(3)
	limit := th.OptInt(4, len(s)+1)
	switch replacement.Type() {
	case lua.TypeNumber, lua.TypeString, lua.TypeFunction, lua.TypeTable:
	default:
		th.ArgError(3, "string/function/table expected")
	}
	pattern, anchored := strings.CutPrefix(pattern, "^")
	m := matcher{th: th, src: s, pat: lua.CString(pattern)}
	var b []byte
	copied, n := 0, 0
	for at := 0; n < limit && m.find(at, anchored); at = max(m.end, m.start+1) {
		b = m.replace(th.Append(b, s[copied:m.start]), replacement)
		if copied, n = m.end, n+1; anchored {
			break
		}
	}
	if n == 0 {
		return th.Return(lua.String(s), lua.Int(0))
	}
	return th.Return(lua.Bytes(th.Append(b, s[copied:])), lua.Int(n))
}

// value returns a capture of the last match. Without captures, the first is the match itself.
func (m *matcher) value(i int) lua.Value {
	if i >= m.level {
		if i != 0 {
			m.th.Errorf("invalid capture index")
		}
		return lua.String(m.src[m.start:m.end])
	}
	c := m.capture[i]
	switch c.size {
	case openCapture:
		m.th.Errorf("unfinished capture")
	case placeCapture:
		return lua.Int(c.start + 1)
	}
	return lua.String(m.src[c.start : c.start+c.size])
}

// push pushes the captures of the last match, at least some number of them.
func (m *matcher) push(least int) int {
	n := max(m.level, least)
	for i := range n {
		m.th.Push(m.value(i))
	}
	return n
}

// replace appends what gsub puts in the place of the last match.
func (m *matcher) replace(b []byte, replacement lua.Value) []byte {
	th := m.th
	if template, ok := replacement.ToString(); ok {
		return m.expand(b, template)
	}
	var v lua.Value
	if replacement.Table() != nil {
		v = th.Index(replacement, m.value(0))
	} else {
		th.Push(replacement)
		th.Call(m.push(1), 1)
		v = th.Pop()
	}
	text, ok := v.ToString()
	if !v.Truthy() {
		text = m.src[m.start:m.end]
	} else if !ok {
		th.Errorf("invalid replacement value (a %s)", v.Type())
	}
	return th.Append(b, text)
}

func (m *matcher) expand(b []byte, template string) []byte {
	for {
		plain, rest, found := strings.Cut(template, "%")
		if b = m.th.Append(b, plain); !found {
			return b
		}
		if rest == "" {
			rest = "\x00" // C reads the byte that ends the string
		}
		text := rest[:1]
		if text == "0" {
			text = m.src[m.start:m.end]
		} else if isDigit(text[0]) {
			text = m.value(int(text[0] - '1')).String()
		}
		b, template = m.th.Append(b, text), rest[1:]
	}
}
