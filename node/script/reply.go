package script

import (
	"strings"

	"github.com/slotdiff/slotdiff/node/script/internal/lua"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// writer converts what a script returned into the reply to its caller.
type writer struct {
	th       *lua.Thread
	out      []byte
	protocol int // of the caller
	script   int // the protocol that the script chose
	counted  bool
	nested   []Reply
}

// Redis converts a table that contains itself until Lua's stack is full. A level of an array takes one slot, a level of a map or set three.
const (
	maxReplyDepth = lua.MaxSlots - 5
	pairDepth     = 3
)

// value mirrors script_lua.c:luaReplyToRedisReply.
func (w *writer) value(v lua.Value, depth int) {
	const header = 24 // room for a number or a length
	s, _ := v.Str()
	w.out = w.th.Grow(w.out, len(s)+header)
	switch kind := v.Type(); {
	case depth >= maxReplyDepth:
		w.error("ERR reached lua stack limit", false, depth)
	case kind == lua.TypeString:
		w.out = resp.AppendBulkString(w.out, s)
	case kind == lua.TypeNumber:
		f, _ := v.Number()
		w.out = resp.AppendInt(w.out, lua.ToInt64(f))
	case kind == lua.TypeTable:
		w.table(v.Table(), depth)
	case kind == lua.TypeBoolean && w.script == 3 && w.protocol == 3:
		w.out = resp.AppendBool(w.out, v.Truthy())
	case v == lua.True:
		w.out = resp.AppendInt(w.out, 1)
	case v == lua.False && w.script == 3:
		w.out = resp.AppendInt(w.out, 0)
	case w.protocol == 3:
		w.out = resp.AppendNull(w.out)
	default:
		w.out = resp.AppendNilBulk(w.out)
	}
}

func (w *writer) table(t *lua.Table, depth int) {
	if w.special(t, depth) {
		return
	}
	n := 0
	for !t.GetInt(n + 1).IsNil() {
		n++
	}
	w.out = resp.AppendArray(w.out, n)
	for i := range n {
		w.value(t.GetInt(i+1), depth+1)
	}
}

// special writes a table that stands for another type of reply. It looks for the fields in Redis's order.
func (w *writer) special(t *lua.Table, depth int) bool {
	if s, ok := t.Get(keyErr).Str(); ok {
		w.error(strings.TrimRight(lua.CString(s), "\r\n"), t.Get(keyCounted) == lua.True, depth)
	} else if s, ok := t.Get(keyOK).Str(); ok {
		w.out = resp.AppendSimple(w.out, oneLine(lua.CString(s)))
	} else if f, ok := t.Get(keyDouble).Number(); ok {
		w.double(f)
	} else if s, ok := t.Get(keyBigNumber).Str(); ok {
		w.bigNumber(oneLine(s))
	} else if format, text, ok := verbatimParts(t.Get(keyVerbatim).Table()); ok {
		w.verbatim(format, text)
	} else if m := t.Get(keyMap).Table(); m != nil {
		w.pairs(m, depth, true)
	} else if s := t.Get(keySet).Table(); s != nil {
		w.pairs(s, depth, false)
	} else {
		return false
	}
	return true
}

func (w *writer) error(text string, counted bool, depth int) {
	line := errorLine(text)
	if w.out = append(w.th.Grow(w.out, len(line)), line...); depth == 0 {
		w.counted = counted
	} else {
		w.nested = append(w.nested, Reply{Bytes: line, Counted: counted})
	}
}

func (w *writer) double(f float64) {
	if w.protocol == 3 {
		w.out = resp.AppendDouble(w.out, f)
	} else {
		w.out = resp.AppendBulk(w.out, resp.FormatDouble(nil, f))
	}
}

func (w *writer) bigNumber(digits string) {
	if w.protocol == 3 {
		w.out = append(append(append(w.out, '('), digits...), '\r', '\n')
	} else {
		w.out = resp.AppendBulkString(w.out, digits)
	}
}

func verbatimParts(t *lua.Table) (format, text string, ok bool) {
	if t == nil {
		return "", "", false
	}
	format, hasFormat := t.Get(keyFormat).Str()
	text, hasText := t.Get(keyString).Str()
	return format, text, hasFormat && hasText
}

// verbatim pads or cuts the format to three bytes, as networking.c:addReplyVerbatim does.
func (w *writer) verbatim(format, text string) {
	if w.protocol != 3 {
		w.out = resp.AppendBulkString(w.out, text)
		return
	}
	f := [3]byte{' ', ' ', ' '}
	copy(f[:], lua.CString(format))
	w.out = resp.AppendVerbatim(w.out, f, []byte(text))
}

// pairs writes a map, or its keys as a set.
func (w *writer) pairs(t *lua.Table, depth int, isMap bool) {
	n := 0
	for range t.All {
		n++
	}
	switch {
	case isMap && w.protocol == 3:
		w.out = resp.AppendMap(w.out, n)
	case isMap:
		w.out = resp.AppendArray(w.out, 2*n)
	case w.protocol == 3:
		w.out = resp.AppendSet(w.out, n)
	default:
		w.out = resp.AppendArray(w.out, n)
	}
	for key, v := range t.All {
		if w.value(key, depth+pairDepth); isMap {
			w.value(v, depth+pairDepth)
		}
	}
}

// errorLine encodes an error whose text may hold anything.
func errorLine(text string) []byte { return []byte("-" + oneLine(text) + "\r\n") }

var lineBreaks = strings.NewReplacer("\r", " ", "\n", " ")

// oneLine replaces line breaks by spaces, as every reply of one line must.
func oneLine(s string) string { return lineBreaks.Replace(s) }
