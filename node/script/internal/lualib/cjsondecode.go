package lualib

import (
	"strings"
	"unicode/utf8"

	"github.com/slotdiff/slotdiff/node/script/internal/lua"
)

func jsonDecode(th *lua.Thread, cfg *jsonConfig) int {
	if th.Top() != 1 {
		th.ArgError(1, "expected 1 argument")
	}
	s := th.Str(1)
	if len(s) >= 2 && (s[0] == 0 || s[1] == 0) {
		th.Errorf("JSON parser does not support UTF-16 or UTF-32")
	}
	r := &jsonReader{th: th, cfg: cfg, text: s}
	r.next()
	v := r.value(1)
	if r.next(); r.kind != jsonEnd {
		r.expected("the end")
	}
	return th.Return(v)
}

// jsonKind is the type of a token, named as in error messages.
type jsonKind string

const (
	jsonObject      jsonKind = "T_OBJ_BEGIN"
	jsonObjectEnd   jsonKind = "T_OBJ_END"
	jsonArray       jsonKind = "T_ARR_BEGIN"
	jsonArrayEnd    jsonKind = "T_ARR_END"
	jsonString      jsonKind = "T_STRING"
	jsonNumber      jsonKind = "T_NUMBER"
	jsonBoolean     jsonKind = "T_BOOLEAN"
	jsonNull        jsonKind = "T_NULL"
	jsonColon       jsonKind = "T_COLON"
	jsonComma       jsonKind = "T_COMMA"
	jsonEnd         jsonKind = "T_END"
	wrongToken      jsonKind = "invalid token"
	wrongNumber     jsonKind = "invalid number"
	wrongEscape     jsonKind = "invalid escape code"
	wrongUnicode    jsonKind = "invalid unicode escape code"
	unfinishedJSON  jsonKind = "unexpected end of string"
	jsonPunctuation          = "{}[]:,"
)

var punctuation = [...]jsonKind{jsonObject, jsonObjectEnd, jsonArray, jsonArrayEnd, jsonColon, jsonComma}

// jsonReader reads JSON as lua-cjson does, which also accepts some invalid JSON.
type jsonReader struct {
	th    *lua.Thread
	cfg   *jsonConfig
	text  string
	at    int
	depth int // table nesting

	kind  jsonKind // the last token
	start int      // the offset of that token, or of its error
	str   string
	num   float64
	truth bool
}

// byteAt returns the byte at offset i, or 0 past the end. As in C, a 0 anywhere ends the text.
func (r *jsonReader) byteAt(i int) byte {
	if i < len(r.text) {
		return r.text[i]
	}
	return 0
}

// next reads a token. Mirrors lua_cjson.c:json_next_token.
func (r *jsonReader) next() {
	for strings.IndexByte(" \t\n\r", r.byteAt(r.at)) >= 0 {
		r.at++
	}
	r.start = r.at
	rest := r.text[min(r.at, len(r.text)):]
	ch := r.byteAt(r.at)
	word := func(text string, kind jsonKind) bool {
		if !strings.HasPrefix(rest, text) {
			return false
		}
		r.kind = kind
		r.at += len(text)
		return true
	}
	switch i := strings.IndexByte(jsonPunctuation, ch); {
	case i >= 0:
		r.kind = punctuation[i]
		r.at++
	case ch == 0:
		r.kind = jsonEnd
	case ch == '"':
		r.string()
	case ch == '-' || isDigit(ch):
		if !r.cfg.decodeInvalid && oddNumber(rest) {
			r.kind = wrongNumber
			return
		}
		r.number(rest)
	case word("true", jsonBoolean):
		r.truth = true
	case word("false", jsonBoolean):
		r.truth = false
	case word("null", jsonNull):
	case strings.IndexByte("iInN+", ch) >= 0 && r.cfg.decodeInvalid && oddNumber(rest):
		r.number(rest)
	default:
		r.kind = wrongToken
	}
}

// oddNumber reports whether a number is one that strtod accepts but JSON does not. Mirrors lua_cjson.c:json_is_invalid_number.
func oddNumber(s string) bool {
	if strings.HasPrefix(s, "+") {
		return true
	}
	s = strings.TrimPrefix(s, "-")
	s = strings.ToLower(s[:min(len(s), len("inf"))])
	switch {
	case s == "":
		return false
	case s[0] == '0':
		return len(s) > 1 && (s[1] == 'x' || isDigit(s[1]))
	case s[0] <= '9':
		return false
	}
	return strings.HasPrefix(s, "inf") || strings.HasPrefix(s, "nan")
}

func (r *jsonReader) number(rest string) {
	f, n := lua.ParsePrefix(rest)
	if n == 0 {
		r.kind = wrongNumber
		return
	}
	r.kind, r.num = jsonNumber, f
	r.at += n
}

// string reads a string, whose unknown escapes are errors. Mirrors lua_cjson.c:json_next_string_token.
func (r *jsonReader) string() {
	var out []byte
	wrong := func(kind jsonKind) { r.kind, r.start = kind, r.at }
	for r.at++; r.byteAt(r.at) != '"'; r.at++ {
		ch := r.byteAt(r.at)
		if ch == 0 {
			wrong(unfinishedJSON)
			return
		}
		if ch == '\\' {
			next := r.byteAt(r.at + 1)
			if next == 'u' {
				letter, n := r.unicode(r.at)
				if n == 0 {
					wrong(wrongUnicode)
					return
				}
				out = append(out, letter...)
				r.at += n - 1
				continue
			}
			i := strings.IndexByte(`"\/btnfr`, next)
			if i < 0 || next == 0 {
				wrong(wrongEscape)
				return
			}
			ch = "\"\\/\b\t\n\f\r"[i]
			r.at++
		}
		out = append(out, ch)
	}
	r.at++
	r.th.Reserve(len(out))
	r.kind, r.str = jsonString, string(out)
}

// unicode reads \uXXXX or a surrogate pair. length is 0 if the escape is invalid.
func (r *jsonReader) unicode(at int) (letter []byte, length int) {
	hex := func(at int) int {
		if at+4 > len(r.text) {
			return -1
		}
		v := 0
		for _, ch := range []byte(r.text[at : at+4]) {
			d := strings.IndexByte("0123456789abcdef", ch|0x20)
			if d < 0 || ch < '0' {
				return -1
			}
			v = v<<4 | d
		}
		return v
	}
	code := hex(at + 2)
	switch {
	case code < 0 || code&0xfc00 == 0xdc00:
		return nil, 0
	case code&0xf800 != 0xd800:
		return utf8.AppendRune(nil, rune(code)), 6
	}
	low := -1
	if r.byteAt(at+6) == '\\' && r.byteAt(at+7) == 'u' {
		low = hex(at + 8)
	}
	if low < 0 || low&0xfc00 != 0xdc00 {
		return nil, 0
	}
	return utf8.AppendRune(nil, rune((code&0x3ff<<10|low&0x3ff)+0x10000)), 12
}

func (r *jsonReader) expected(what string) {
	r.th.Errorf("Expected %s but found %s at character %d", what, r.kind, r.start+1)
}

// descend enters a table, which needs some slots of Lua's stack.
func (r *jsonReader) descend(stack, needs int) {
	if r.depth++; r.depth > r.cfg.decodeDepth || stack+needs > lua.MaxSlots {
		r.th.Errorf("Found too many nested data structures (%d) at character %d", r.depth, r.at)
	}
}

// value reads the value that starts with the last token. stack is the number of slots that Redis would be using.
func (r *jsonReader) value(stack int) lua.Value {
	r.th.Work(1)
	switch r.kind {
	case jsonString:
		return lua.String(r.str)
	case jsonNumber:
		return lua.Number(r.num)
	case jsonBoolean:
		return lua.Bool(r.truth)
	case jsonNull:
		return lua.Null
	case jsonObject:
		return r.object(stack)
	case jsonArray:
		return r.array(stack)
	}
	r.expected("value")
	return lua.Nil
}

func (r *jsonReader) object(stack int) lua.Value {
	r.descend(stack, 3)
	t := lua.NewTable(0, 0)
	r.elements(jsonObjectEnd, "comma or object end", func() {
		if r.kind != jsonString {
			r.expected("object key string")
		}
		key := r.str
		if r.next(); r.kind != jsonColon {
			r.expected("colon")
		}
		r.next()
		t.SetField(key, r.value(stack+2))
	})
	return t.Value()
}

func (r *jsonReader) array(stack int) lua.Value {
	r.descend(stack, 2)
	t := lua.NewTable(0, 0)
	if r.cfg.arrayMeta {
		t.Meta = library(Entry{isArray, lua.True})
		t.Meta.Freeze()
	}
	n := 0
	r.elements(jsonArrayEnd, "comma or array end", func() {
		n++
		t.Set(lua.Int(n), r.value(stack+1))
	})
	return t.Value()
}

// elements calls read at the first token of each comma-separated element, until the end token.
func (r *jsonReader) elements(end jsonKind, wanted string, read func()) {
	if r.next(); r.kind != end {
		for read(); ; read() {
			if r.next(); r.kind == end {
				break
			}
			if r.kind != jsonComma {
				r.expected(wanted)
			}
			r.next()
		}
	}
	r.depth--
}
