package lualib

import (
	"strings"

	"github.com/slotdiff/slotdiff/node/script/internal/lua"
)

// matcher matches a pattern of Lua 5.1 against a subject, by the rules of lstrlib.c. Backtracking can take very long, so it counts its
// steps.
type matcher struct {
	th         *lua.Thread
	src, pat   string
	start, end int // of the last match
	level      int // the number of captures
	capture    [maxCaptures]capture
	depth      int
}

// capture is a part of the subject; size may be one of the constants.
type capture struct{ start, size int }

const (
	maxCaptures  = 32      // LUA_MAXCAPTURES
	maxPattern   = 200_000 // nested choices; Redis has no limit, but its stack overflows before that
	openCapture  = -1
	placeCapture = -2 // "()": a position
)

// classEnd returns the index after the single-character class at p.
func (m *matcher) classEnd(p int) int {
	c := m.pat[p]
	p++
	switch c {
	case '%':
		if p == len(m.pat) {
			m.th.Errorf("malformed pattern (ends with '%%')")
		}
		return p + 1
	case '[':
		if p < len(m.pat) && m.pat[p] == '^' {
			p++
		}
		for first := true; first || m.at(p) != ']'; first = false {
			if p == len(m.pat) {
				m.th.Errorf("malformed pattern (missing ']')")
			}
			p++
			if m.pat[p-1] == '%' && p < len(m.pat) {
				p++
			}
		}
		return p + 1
	}
	return p
}

// at returns a byte of the pattern, or 0 past its end.
func (m *matcher) at(p int) byte {
	if p < len(m.pat) {
		return m.pat[p]
	}
	return 0
}

// inClass implements %a and the other classes, in the C locale.
func inClass(c, class byte) bool {
	var in bool
	lower := class | 0x20
	switch lower {
	case 'a':
		in = isAlpha(c)
	case 'c':
		in = c < ' ' || c == 0x7f
	case 'd':
		in = isDigit(c)
	case 'l':
		in = 'a' <= c && c <= 'z'
	case 'p':
		in = c > ' ' && c < 0x7f && !isAlpha(c) && !isDigit(c)
	case 's':
		in = c == ' ' || '\t' <= c && c <= '\r'
	case 'u':
		in = 'A' <= c && c <= 'Z'
	case 'w':
		in = isAlpha(c) || isDigit(c)
	case 'x':
		in = isDigit(c) || 'a' <= c|0x20 && c|0x20 <= 'f'
	case 'z':
		in = c == 0
	default:
		return class == c
	}
	if !isAlpha(class) {
		return class == c
	}
	return in != (class == lower-0x20)
}

func isAlpha(c byte) bool { return 'a' <= c|0x20 && c|0x20 <= 'z' }
func isDigit(c byte) bool { return '0' <= c && c <= '9' }

// inSet reports whether c is in the set [p, end], p at '[' and end at its ']'.
func (m *matcher) inSet(c byte, p, end int) bool {
	found := true
	p++
	if m.pat[p] == '^' {
		found = false
		p++
	}
	for ; p < end; p++ {
		switch {
		case m.pat[p] == '%':
			p++
			if inClass(c, m.at(p)) {
				return found
			}
		case m.at(p+1) == '-' && p+2 < end:
			if m.pat[p] <= c && c <= m.pat[p+2] {
				return found
			}
			p += 2
		case m.pat[p] == c:
			return found
		}
	}
	return !found
}

// single reports whether the byte at s matches the class [p, end).
func (m *matcher) single(s, p, end int) bool {
	if s >= len(m.src) {
		return false
	}
	c := m.src[s]
	switch m.pat[p] {
	case '.':
		return true
	case '%':
		return inClass(c, m.pat[p+1])
	case '[':
		return m.inSet(c, p, end-1)
	}
	return m.pat[p] == c
}

// match returns the end of a match of the pattern from p on at s, or -1.
func (m *matcher) match(s, p int) int {
	if m.depth++; m.depth > maxPattern {
		m.th.Errorf("pattern too complex")
	}
	end := m.matchHere(s, p)
	m.depth--
	return end
}

func (m *matcher) matchHere(s, p int) int {
	for {
		m.th.Work(1)
		if p == len(m.pat) {
			return s
		}
		switch c := m.pat[p]; {
		case c == '(' && m.at(p+1) == ')':
			return m.open(s, p+2, placeCapture)
		case c == '(':
			return m.open(s, p+1, openCapture)
		case c == ')':
			return m.close(s, p+1)
		case c == '$' && p+1 == len(m.pat):
			if s == len(m.src) {
				return s
			}
			return -1
		case c == '%' && m.at(p+1) == 'b':
			if s = m.balanced(s, p+2); s < 0 {
				return -1
			}
			p += 4
			continue
		case c == '%' && m.at(p+1) == 'f':
			p += 2
			if m.at(p) != '[' {
				m.th.Errorf("missing '[' after '%%f' in pattern")
			}
			end := m.classEnd(p)
			var before, here byte
			if s > 0 {
				before = m.src[s-1]
			}
			if s < len(m.src) {
				here = m.src[s]
			}
			if m.inSet(before, p, end-1) || !m.inSet(here, p, end-1) {
				return -1
			}
			p = end
			continue
		case c == '%' && isDigit(m.at(p+1)):
			if s = m.back(s, m.pat[p+1]); s < 0 {
				return -1
			}
			p += 2
			continue
		}
		end := m.classEnd(p)
		switch m.at(end) {
		case '?':
			if m.single(s, p, end) {
				if e := m.match(s+1, end+1); e >= 0 {
					return e
				}
			}
			p = end + 1
		case '*':
			return m.longest(s, p, end)
		case '+':
			if !m.single(s, p, end) {
				return -1
			}
			return m.longest(s+1, p, end)
		case '-':
			for {
				if e := m.match(s, end+1); e >= 0 {
					return e
				}
				if !m.single(s, p, end) {
					return -1
				}
				s++
			}
		default:
			if !m.single(s, p, end) {
				return -1
			}
			s++
			p = end
		}
	}
}

// longest repeats a class from low on as often as it can, then backtracks until the rest matches.
func (m *matcher) longest(low, p, end int) int {
	s := low
	for m.single(s, p, end) {
		s++
	}
	m.th.Work(s - low)
	for ; s >= low; s-- {
		if e := m.match(s, end+1); e >= 0 {
			return e
		}
	}
	return -1
}

func (m *matcher) open(s, p, size int) int {
	if m.level >= maxCaptures {
		m.th.Errorf("too many captures")
	}
	m.capture[m.level] = capture{s, size}
	m.level++
	e := m.match(s, p)
	if e < 0 {
		m.level--
	}
	return e
}

func (m *matcher) close(s, p int) int {
	l := m.level - 1
	for l >= 0 && m.capture[l].size != openCapture {
		l--
	}
	if l < 0 {
		m.th.Errorf("invalid pattern capture")
	}
	m.capture[l].size = s - m.capture[l].start
	e := m.match(s, p)
	if e < 0 {
		m.capture[l].size = openCapture
	}
	return e
}

// balanced matches %bxy; p is at x.
func (m *matcher) balanced(s, p int) int {
	if p+1 >= len(m.pat) {
		m.th.Errorf("unbalanced pattern")
	}
	if s >= len(m.src) || m.src[s] != m.pat[p] {
		return -1
	}
	open := 1
	for i := s + 1; i < len(m.src); i++ {
		m.th.Work(1)
		switch m.src[i] {
		case m.pat[p+1]:
			if open--; open == 0 {
				return i + 1
			}
		case m.pat[p]:
			open++
		}
	}
	return -1
}

// back matches a back reference to an earlier capture.
func (m *matcher) back(s int, digit byte) int {
	l := int(digit) - '1'
	if l < 0 || l >= m.level || m.capture[l].size == openCapture {
		m.th.Errorf("invalid capture index")
	}
	c := m.capture[l]
	if c.size == placeCapture || !strings.HasPrefix(m.src[s:], m.src[c.start:c.start+c.size]) {
		return -1
	}
	m.th.Work(c.size)
	return s + c.size
}

// find looks for the first match at or after from. If it is anchored, it must start there.
func (m *matcher) find(from int, anchored bool) bool {
	for m.start = from; m.start <= len(m.src); m.start++ {
		m.level = 0
		if m.end = m.match(m.start, 0); m.end >= 0 {
			return true
		}
		if anchored {
			break
		}
	}
	return false
}
