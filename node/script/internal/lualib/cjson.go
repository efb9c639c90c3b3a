package lualib

import (
	"fmt"
	"math"
	"strconv"

	"github.com/slotdiff/slotdiff/node/script/internal/lua"
)

// jsonConfig holds the settings of one cjson table (lua_cjson.c:json_config_t).
type jsonConfig struct {
	sparseConvert, keepBuffer, decodeInvalid, arrayMeta bool
	sparseRatio, sparseSafe, encodeDepth, decodeDepth   int
	precision                                           int
	encodeInvalid                                       int // 0: an error, 1: as they are, 2: null
}

// isArray marks the metatable of a table that is an array even when it is empty.
const isArray = "__is_cjson_array"

func (cfg *jsonConfig) reset() {
	*cfg = jsonConfig{
		keepBuffer: true, decodeInvalid: true, sparseRatio: 2, sparseSafe: 10, encodeDepth: 1000, decodeDepth: 1000, precision: 14,
	}
}

// library returns a cjson table whose functions use cfg. Mirrors lua_cjson.c:lua_cjson_new.
func (cfg *jsonConfig) library() *lua.Table {
	toggle := func(setting *bool) lua.Native {
		return func(th *lua.Thread) int { atMost(th, 1); return switchSetting(th, setting) }
	}
	number := func(setting *int, high int) lua.Native {
		return func(th *lua.Thread) int { atMost(th, 1); return numberSetting(th, 1, setting, 1, high) }
	}
	return Add(lua.NewTable(0, 0),
		Func("encode", func(th *lua.Thread) int { return jsonEncode(th, cfg) }),
		Func("decode", func(th *lua.Thread) int { return jsonDecode(th, cfg) }),
		Func("decode_array_with_array_mt", toggle(&cfg.arrayMeta)),
		Func("encode_sparse_array", func(th *lua.Thread) int {
			atMost(th, 3)
			return switchSetting(th, &cfg.sparseConvert) + numberSetting(th, 2, &cfg.sparseRatio, 0, math.MaxInt32) +
				numberSetting(th, 3, &cfg.sparseSafe, 0, math.MaxInt32)
		}),
		Func("encode_max_depth", number(&cfg.encodeDepth, math.MaxInt32)),
		Func("decode_max_depth", number(&cfg.decodeDepth, math.MaxInt32)),
		Func("encode_number_precision", number(&cfg.precision, 14)),
		Func("encode_keep_buffer", toggle(&cfg.keepBuffer)),
		Func("encode_invalid_numbers", func(th *lua.Thread) int { atMost(th, 1); return invalidSetting(th, &cfg.encodeInvalid) }),
		Func("decode_invalid_numbers", toggle(&cfg.decodeInvalid)),
		Func("new", func(th *lua.Thread) int {
			own := new(jsonConfig)
			own.reset()
			return th.Return(own.library().Value())
		}),
		Entry{"null", lua.Null},
		Entry{"_NAME", lua.String("cjson")},
		Entry{"_VERSION", lua.String("2.1.0")},
	)
}

// atMost rejects more than n arguments, and pads fewer with nil.
func atMost(th *lua.Thread, n int) {
	if th.Top() > n {
		th.ArgError(n+1, "found too many arguments")
	}
	th.SetTop(n)
}

// numberSetting changes a setting if argument n is given, and returns it.
func numberSetting(th *lua.Thread, n int, setting *int, low, high int) int {
	if !th.Arg(n).IsNil() {
		v := th.Int(n)
		if v < low || v > high {
			th.ArgError(1, fmt.Sprintf("expected integer between %d and %d", low, high))
		}
		*setting = v
	}
	return th.ReturnNumber(float64(*setting))
}

func switchSetting(th *lua.Thread, setting *bool) int {
	if v := th.Arg(1); v.Type() == lua.TypeBoolean {
		*setting = v.Truthy()
	} else if !v.IsNil() {
		*setting = th.Option(1, "", "off", "on") == 1
	}
	return th.Return(lua.Bool(*setting))
}

func invalidSetting(th *lua.Thread, setting *int) int {
	switch th.Arg(1) {
	case lua.Nil:
	case lua.False:
		*setting = 0
	case lua.True:
		*setting = 1
	default:
		*setting = th.Option(1, "", "off", "on", "null")
	}
	if *setting == 2 {
		return th.ReturnString("null")
	}
	return th.Return(lua.Bool(*setting == 1))
}

func jsonEncode(th *lua.Thread, cfg *jsonConfig) int {
	if th.Top() != 1 {
		th.ArgError(1, "expected 1 argument")
	}
	w := &jsonWriter{th: th, cfg: cfg}
	w.value(th.Arg(1), 0, 1)
	return th.Return(lua.Bytes(w.out))
}

// jsonWriter writes values as JSON.
type jsonWriter struct {
	th  *lua.Thread
	cfg *jsonConfig
	out []byte
}

func (w *jsonWriter) fail(v lua.Value, reason string) {
	w.th.Errorf("Cannot serialise %s: %s", v.Type(), reason)
}

// value writes v. depth is the table nesting, and stack the number of slots that Redis would be using. Mirrors
// lua_cjson.c:json_append_data.
func (w *jsonWriter) value(v lua.Value, depth, stack int) {
	w.th.Work(1)
	w.out = w.th.Grow(w.out, 32)
	switch kind := v.Type(); {
	case kind == lua.TypeString:
		w.text(v.String())
	case kind == lua.TypeNumber:
		f, _ := v.Number()
		w.number(f)
	case kind == lua.TypeBoolean:
		w.out = strconv.AppendBool(w.out, v.Truthy())
	case kind == lua.TypeTable:
		if depth++; depth > w.cfg.encodeDepth || stack+3 > lua.MaxSlots {
			w.th.Errorf("Cannot serialise, excessive nesting (%d)", depth)
		}
		w.table(v.Table(), depth, stack)
	case v.IsNil() || v == lua.Null:
		w.out = append(w.out, "null"...)
	default:
		w.fail(v, "type not supported")
	}
}

func (w *jsonWriter) table(t *lua.Table, depth, stack int) {
	var n int
	if t.Meta != nil && t.Meta.Get(lua.String(isArray)).Truthy() { // a metamethod here could nest deep encodings beyond the Go stack
		n = t.Len()
	} else if n = w.length(t); n <= 0 {
		w.object(t, depth, stack)
		return
	}
	w.out = append(w.out, '[')
	for i := 1; i <= n; i++ {
		if i > 1 {
			w.out = append(w.out, ',')
		}
		w.value(t.GetInt(i), depth, stack+1)
	}
	w.out = append(w.out, ']')
}

// length returns the length of an array, or -1 for any other table. Mirrors lua_cjson.c:lua_array_length.
func (w *jsonWriter) length(t *lua.Table) int {
	var most, items int32 // they overflow as in C
	for key := range t.All {
		n, ok := key.Number()
		if !ok || n != math.Floor(n) || n < 1 {
			return -1
		}
		if items++; n > float64(most) {
			most = lua.ToInt32(n)
		}
	}
	if w.cfg.sparseRatio > 0 && most > items*int32(w.cfg.sparseRatio) && int(most) > w.cfg.sparseSafe {
		if !w.cfg.sparseConvert {
			w.fail(t.Value(), "excessively sparse array")
		}
		return -1
	}
	return int(most)
}

func (w *jsonWriter) object(t *lua.Table, depth, stack int) {
	w.out = append(w.out, '{')
	first := true
	for k, v := range t.All {
		if !first {
			w.out = append(w.out, ',')
		}
		first = false
		switch f, isNumber := k.Number(); {
		case isNumber:
			w.out = append(w.out, '"')
			w.number(f)
			w.out = append(w.out, '"')
		case k.Type() == lua.TypeString:
			w.text(k.String())
		default:
			w.fail(k, "table key must be a number or string")
		}
		w.out = append(w.out, ':')
		w.value(v, depth, stack+2)
	}
	w.out = append(w.out, '}')
}

func (w *jsonWriter) number(f float64) {
	if text, ok := lua.NotFinite(f); ok {
		switch {
		case w.cfg.encodeInvalid == 0:
			w.fail(lua.Number(f), "must not be NaN or Inf")
		case w.cfg.encodeInvalid == 2:
			text = "null"
		case math.IsNaN(f):
			text = "nan"
		}
		w.out = append(w.out, text...)
		return
	}
	w.out = strconv.AppendFloat(w.out, f, 'g', w.cfg.precision, 64)
}

func (w *jsonWriter) text(s string) {
	w.out = append(w.out, '"')
	for i := range len(s) {
		w.out = w.th.Grow(w.out, 8)
		switch ch := s[i]; ch {
		case '"', '\\', '/':
			w.out = append(w.out, '\\', ch)
		case '\b':
			w.out = append(w.out, `\b`...)
		case '\t':
			w.out = append(w.out, `\t`...)
		case '\n':
			w.out = append(w.out, `\n`...)
		case '\f':
			w.out = append(w.out, `\f`...)
		case '\r':
			w.out = append(w.out, `\r`...)
		default:
			if ch < ' ' || ch == 0x7f {
				w.out = fmt.Appendf(w.out, `\u%04x`, ch)
			} else {
				w.out = append(w.out, ch)
			}
		}
	}
	w.out = append(w.out, '"')
}
