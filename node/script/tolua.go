package script

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/node/script/internal/lua"
)

// The fields that give a table a special meaning.
var (
	keyErr       = lua.Key("err")
	keyCounted   = lua.Key("ignore_error_stats_update")
	keySource    = lua.Key("source")
	keyLine      = lua.Key("line")
	keyOK        = lua.Key("ok")
	keyDouble    = lua.Key("double")
	keyBigNumber = lua.Key("big_number")
	keyVerbatim  = lua.Key("verbatim_string")
	keyString    = lua.Key("string")
	keyFormat    = lua.Key("format")
	keyMap       = lua.Key("map")
	keySet       = lua.Key("set")
)

// single returns a table with one field.
func single(key, v lua.Value) *lua.Table {
	t := lua.NewTable(0, 1)
	t.Set(key, v)
	return t
}

// errorTable is a Redis error as scripts see it. A text that starts with "-" has its own code. Mirrors script_lua.c:luaPushErrorBuff.
func errorTable(text string) *lua.Table {
	code := "ERR"
	text, coded := strings.CutPrefix(lua.CString(text), "-")
	if before, after, found := strings.Cut(text, " "); coded && found {
		code, text = before, after
	}
	return single(keyErr, lua.String(code+" "+strings.Trim(text, "\r\n")))
}

// countedError is an error that the statistics already include.
func countedError(text string) lua.Value {
	t := errorTable(text)
	t.Set(keyCounted, lua.True)
	return t.Value()
}

// list returns KEYS or ARGV.
func list(args [][]byte) lua.Value {
	return fillList(new(lua.Table), args, make([]byte, 0, totalSize(args)), lua.ListRoom(len(args)))
}

func totalSize(args [][]byte) (size int) {
	for _, a := range args {
		size += len(a)
	}
	return size
}

func fillList(t *lua.Table, args [][]byte, b []byte, items []lua.Value) lua.Value {
	for _, a := range args {
		b = append(b, a...)
		items = append(items, lua.Bytes(b[len(b)-len(a):]))
	}
	return t.SetList(items).Value()
}

// listRoom is memory for a short list that nothing refers to once its run is over.
type listRoom struct {
	table lua.Table
	items [16]lua.Value
	bytes [512]byte
}

func (r *listRoom) list(args [][]byte) lua.Value {
	if len(args) > len(r.items) || totalSize(args) > len(r.bytes) {
		return list(args)
	}
	return fillList(&r.table, args, r.bytes[:0], r.items[:0])
}

func (r *listRoom) release() {
	r.table = lua.Table{}
	clear(r.items[:])
}

// toLua converts the reply at the start of b, and returns the bytes after it. The host made the reply, so no limits apply, and a malformed
// one is a bug. Mirrors script_lua.c:redisProtocolToLuaType.
func toLua(b []byte) (v lua.Value, rest []byte) {
	end := bytes.IndexByte(b, '\r')
	kind, line, rest := b[0], b[1:end], b[end+2:]
	switch kind {
	case '+':
		return single(keyOK, lua.String(string(line))).Value(), rest
	case '-':
		return countedError(string(b[:end])), rest
	case '_':
		return lua.Nil, rest
	case '#':
		return lua.Bool(line[0] == 't'), rest
	case ',':
		f, _ := lua.ParsePrefix(string(line))
		return single(keyDouble, lua.Number(f)).Value(), rest
	case '(':
		return single(keyBigNumber, lua.String(string(line))).Value(), rest
	}
	n, err := strconv.ParseInt(string(line), 10, 64)
	switch {
	case err != nil:
		panic(fmt.Sprintf("node/script: the host replied %q", b[:end]))
	case kind == ':':
		return lua.Number(float64(n)), rest
	case n < 0:
		return lua.False, rest
	case kind == '$':
		return lua.String(string(rest[:n])), rest[n+2:]
	case kind == '!':
		return countedError("-" + string(rest[:n])), rest[n+2:]
	case kind == '=':
		t := single(keyString, lua.String(string(rest[len("txt:"):n])))
		t.Set(keyFormat, lua.String(string(rest[:len("txt")])))
		return single(keyVerbatim, t.Value()).Value(), rest[n+2:]
	}
	return aggregateToLua(kind, int(n), rest)
}

func aggregateToLua(kind byte, n int, b []byte) (v lua.Value, rest []byte) {
	if kind == '*' || kind == '>' {
		items := lua.ListRoom(n)[:n]
		for i := range items {
			items[i], b = toLua(b)
		}
		return new(lua.Table).SetList(items).Value(), b
	}
	t := lua.NewTable(0, 0)
	for range n {
		var key lua.Value
		key, b = toLua(b)
		if v = lua.True; kind != '~' {
			v, b = toLua(b)
		}
		if !key.IsNil() {
			t.Set(key, v)
		}
	}
	switch kind {
	case '|': // attributes are dropped
		return toLua(b)
	case '~':
		return single(keySet, t.Value()).Value(), b
	}
	return single(keyMap, t.Value()).Value(), b
}
