package lua

import (
	"fmt"
	"strconv"
	"strings"
)

// tokenKind is the token itself for reserved words and symbols, or one of the classes below.
type tokenKind string

const (
	endOfInput  tokenKind = "<eof>"
	nameToken   tokenKind = "<name>"
	stringToken tokenKind = "<string>"
	numberToken tokenKind = "<number>"
)

type token struct {
	kind   tokenKind
	text   string // of a name or number; of a string, with its delimiters and its escapes resolved
	quotes int    // the length of each delimiter of a string
	number float64
}

func (t token) contents() string { return t.text[t.quotes : len(t.text)-t.quotes] }

func isReserved(word string) bool {
	switch word {
	case "and", "break", "do", "else", "elseif", "end", "false", "for", "function", "if", "in", "local", "nil", "not", "or", "repeat",
		"return", "then", "true", "until", "while":
		return true
	}
	return false
}

// syntaxError is a compile error. The compiler panics with it, and Compile returns it.
type syntaxError string

func (e syntaxError) Error() string { return string(e) }

// lexer splits a chunk into tokens. Its errors are worded as in llex.c.
type lexer struct {
	src, chunk string
	pos        int
	line       int // at pos
	lastLine   int // what line was before the current token was taken
	taken      int // the number of tokens so far
	token      token
	ahead      token // the token after it, if its kind is set
}

// fail raises an error at the current line.
func (x *lexer) fail(format string, args ...any) {
	const nameSize = 80 // llex.c:MAXSRC
	panic(syntaxError(fmt.Sprintf("%s:%d: %s", shortName(x.chunk, nameSize), x.line, cFormat(format, args))))
}

// failNear raises an error that shows the current token.
func (x *lexer) failNear(format string, args ...any) {
	near := string(x.token.kind)
	switch {
	case x.token.text != "":
		near = x.token.text
	case near == "\x00": // Lua takes it for no token
		x.fail(format, args...)
	case near[0] < ' ' || near[0] == 0x7f:
		near = "char(" + strconv.Itoa(int(near[0])) + ")"
	}
	x.fail(format+" near '%s'", append(args, near)...)
}

func (x *lexer) next() {
	x.lastLine = x.line
	x.taken++
	if x.ahead.kind != "" {
		x.token, x.ahead = x.ahead, token{}
	} else {
		x.token = x.read()
	}
}

func (x *lexer) lookahead() tokenKind {
	x.ahead = x.read()
	return x.ahead.kind
}

// peek returns the byte n after pos, or 0 past the end.
func (x *lexer) peek(n int) byte {
	if x.pos+n < len(x.src) {
		return x.src[x.pos+n]
	}
	return 0
}

// skipOneOf skips a byte of a set. NUL is in every set, because llex.c:check_next uses strchr.
func (x *lexer) skipOneOf(set string) bool {
	if x.pos == len(x.src) || x.src[x.pos] != 0 && strings.IndexByte(set, x.src[x.pos]) < 0 {
		return false
	}
	x.pos++
	return true
}

func isNewline(c byte) bool { return c == '\n' || c == '\r' }

// newline skips a line break of one or two bytes.
func (x *lexer) newline() {
	if isNewline(x.peek(1)) && x.peek(1) != x.peek(0) {
		x.pos++
	}
	x.pos++
	x.line++
}

func (x *lexer) read() token {
	for x.pos < len(x.src) {
		start := x.pos
		switch c := x.src[start]; {
		case isNewline(c):
			x.newline()
		case c == ' ' || '\t' <= c && c <= '\r':
			x.pos++
		case c == '-' && x.peek(1) == '-':
			x.comment()
		case c == '"' || c == '\'':
			return x.quoted(c)
		case isDigit(c) || c == '.' && isDigit(x.peek(1)):
			return x.numeral()
		case isNameByte(c):
			for isNameByte(x.peek(0)) {
				x.pos++
			}
			if word := x.src[start:x.pos]; isReserved(word) {
				return token{kind: tokenKind(word)}
			}
			return token{kind: nameToken, text: x.src[start:x.pos]}
		default:
			return x.symbol(c)
		}
	}
	return token{kind: endOfInput}
}

func (x *lexer) symbol(c byte) token {
	start := x.pos
	switch c {
	case '[':
		level, ok := x.bracket()
		if ok {
			return x.long(level, "string")
		}
		if x.pos += 1 + level; level > 0 {
			x.fail("invalid long string delimiter near '%s'", x.src[start:x.pos])
		}
	case '.':
		for x.pos++; x.pos-start < len("...") && x.skipOneOf("."); {
			continue
		}
		return token{kind: tokenKind("..."[:x.pos-start])}
	case '=', '<', '>', '~':
		if x.pos++; x.peek(0) == '=' {
			x.pos++
		}
	default:
		x.pos++
	}
	return token{kind: tokenKind(x.src[start:x.pos])}
}

// bracket counts the equal signs after the square bracket at pos, and reports whether the same bracket follows them.
func (x *lexer) bracket() (level int, ok bool) {
	for x.peek(1+level) == '=' {
		level++
	}
	return level, x.peek(1+level) == x.peek(0)
}

// long reads a long string or comment, whose opening bracket is at pos.
func (x *lexer) long(level int, what string) token {
	size := level + 2
	text := []byte(x.src[x.pos : x.pos+size])
	if x.pos += size; isNewline(x.peek(0)) {
		x.newline()
	}
	for x.pos < len(x.src) {
		c := x.src[x.pos]
		if isNewline(c) {
			x.newline()
			text = append(text, '\n')
			continue
		}
		if c == ']' {
			if n, ok := x.bracket(); ok && n == level {
				text = append(text, x.src[x.pos:x.pos+size]...)
				x.pos += size
				return token{kind: stringToken, text: string(text), quotes: size}
			}
		}
		text = append(text, c)
		x.pos++
	}
	x.fail("unfinished long %s near '<eof>'", what)
	return token{}
}

func (x *lexer) comment() {
	if x.pos += 2; x.peek(0) == '[' {
		if level, ok := x.bracket(); ok {
			x.long(level, "comment")
			return
		}
	}
	for x.pos < len(x.src) && !isNewline(x.src[x.pos]) {
		x.pos++
	}
}

func (x *lexer) quoted(quote byte) token {
	text := append(make([]byte, 0, 64), quote)
	for x.pos++; x.pos < len(x.src); {
		c := x.src[x.pos]
		if isNewline(c) {
			x.fail("unfinished string near '%s'", string(text))
		}
		x.pos++
		if c == quote {
			return token{kind: stringToken, text: string(append(text, c)), quotes: 1}
		}
		if c == '\\' && x.pos < len(x.src) {
			code := x.escape()
			if code > 255 {
				x.fail("escape sequence too large near '%s'", string(text))
			}
			c = byte(code)
		}
		text = append(text, c)
	}
	x.fail("unfinished string near '<eof>'")
	return token{}
}

// escape reads what follows a backslash.
func (x *lexer) escape() int {
	c := x.src[x.pos]
	if isNewline(c) {
		x.newline()
		return '\n'
	}
	if isDigit(c) {
		code := 0
		for end := x.pos + 3; x.pos < end && isDigit(x.peek(0)); x.pos++ {
			code = 10*code + int(x.peek(0)-'0')
		}
		return code
	}
	x.pos++
	if i := strings.IndexByte("abfnrtv", c); i >= 0 {
		c = "\a\b\f\n\r\t\v"[i]
	}
	return int(c)
}

// numeral takes everything that could belong to a number, and then checks that it is one.
func (x *lexer) numeral() token {
	start := x.pos
	for isDigit(x.peek(0)) || x.peek(0) == '.' {
		x.pos++
	}
	if x.skipOneOf("Ee") {
		x.skipOneOf("+-")
	}
	for isNameByte(x.peek(0)) {
		x.pos++
	}
	text := x.src[start:x.pos]
	f, ok := ParseNumber(text)
	if !ok {
		x.fail("malformed number near '%s'", text)
	}
	return token{kind: numberToken, text: text, number: f}
}
