package lualib

import (
	"math"
	"math/bits"
	"strings"

	"github.com/slotdiff/slotdiff/node/script/internal/lua"
)

var (
	keyErr       = lua.Key("err")
	keyMetatable = lua.Key("__metatable")
	keyToString  = lua.Key("__tostring")
)

func openBase(globals *lua.Table, deprecated bool) {
	// The names that Redis withholds still take their slots.
	withheld := func(name string) Entry { return Entry{Name: name} }
	optional := func(name string, f lua.Native) Entry {
		if deprecated {
			return Func(name, f)
		}
		return withheld(name)
	}
	nextEntry, nextItem := lua.NewNext(), lua.NewNextItem()
	Add(globals,
		Entry{"_G", globals.Value()},
		Func("assert", assert),
		Func("collectgarbage", newCollector()),
		withheld("dofile"),
		Func("error", raise),
		Func("gcinfo", func(th *lua.Thread) int { return th.Return(lua.Int(th.Size() / 1024)) }),
		optional("getfenv", getEnvironment),
		Func("getmetatable", getMetatable),
		withheld("loadfile"),
		Func("load", load),
		Func("loadstring", loadString),
		Entry{"next", lua.NewNext()},
		Func("pcall", pcall),
		withheld("print"),
		Func("rawequal", func(th *lua.Thread) int { return th.Return(lua.Bool(lua.RawEqual(th.Any(1), th.Any(2)))) }),
		Func("rawget", func(th *lua.Thread) int { return th.Return(th.Table(1).Get(th.Any(2))) }),
		Func("rawset", func(th *lua.Thread) int { th.RawSet(th.Table(1), th.Any(2), th.Any(3)); return th.Return(th.Arg(1)) }),
		Func("select", selectArgs),
		optional("setfenv", setEnvironment),
		Func("setmetatable", setMetatable),
		Func("tonumber", toNumber),
		Func("tostring", func(th *lua.Thread) int { return th.Return(ToString(th, th.Any(1))) }),
		Func("type", func(th *lua.Thread) int { return th.ReturnString(th.Any(1).Type().String()) }),
		Func("unpack", unpack),
		Func("xpcall", xpcall),
		Entry{"_VERSION", lua.String("Lua 5.1")},
		Func("ipairs", func(th *lua.Thread) int { return th.Return(nextItem, th.Table(1).Value(), lua.Int(0)) }),
		Func("pairs", func(th *lua.Thread) int { return th.Return(nextEntry, th.Table(1).Value(), lua.Nil) }),
		optional("newproxy", newProxy),
	)
}

// newCollector returns collectgarbage. There is no incremental collector, so its parameters are only remembered.
func newCollector() lua.Native {
	options := []string{"stop", "restart", "collect", "count", "step", "setpause", "setstepmul"}
	parameters := map[string]int{"setpause": 200, "setstepmul": 200}
	return func(th *lua.Thread) int {
		option, n := options[th.Option(1, "collect", options...)], th.OptInt(2, 0)
		switch option {
		case "count":
			return th.ReturnNumber(float64(th.Size()) / 1024)
		case "collect":
			th.Collect()
		case "step":
			th.Collect()
			return th.Return(lua.True)
		case "setpause", "setstepmul":
			n, parameters[option] = parameters[option], n
			return th.Return(lua.Int(n))
		}
		return th.ReturnNumber(0)
	}
}

func assert(th *lua.Thread) int {
	if !th.Any(1).Truthy() {
		th.Errorf("%s", th.OptStr(2, "assertion failed!"))
	}
	return th.Top()
}

func raise(th *lua.Thread) int {
	raiseAt(th, th.Arg(1), th.OptInt(2, 1))
	return 0
}

// raiseAt raises a value. A string or a number gets the position of a level, if that is positive.
func raiseAt(th *lua.Thread, v lua.Value, level int) {
	if s, ok := v.ToString(); ok && level > 0 {
		th.Reserve(len(s))
		v = lua.String(th.Where(level) + s)
	}
	th.Raise(v)
}

// pcall mirrors script_lua.c:luaRedisPcall: of an error table the caller gets only the text.
func pcall(th *lua.Thread) int {
	if th.Top() == 0 { // Redis calls the placeholder for its result
		return th.Return(lua.False, lua.String("attempt to call a nil value"))
	}
	failure, ok := th.PCall(th.Top()-1, lua.Many, nil)
	if ok {
		th.Insert(1, lua.True)
		return th.Top()
	}
	if failure.Table() == nil {
		return th.Return(lua.False, failure)
	}
	text := th.Index(failure, keyErr)
	if t := text.Type(); t == lua.TypeString || t == lua.TypeNumber {
		return th.Return(lua.False, text)
	}
	return th.Return(lua.False, failure, text) // Redis leaves the field on the stack
}

func xpcall(th *lua.Thread) int {
	handler := th.Any(2)
	th.SetTop(2)
	th.Push(th.Arg(1))
	if failure, ok := th.PCall(0, lua.Many, &handler); !ok {
		return th.Return(lua.False, failure)
	}
	th.Insert(3, lua.True)
	return th.Top() - 2
}

func getMetatable(th *lua.Thread) int {
	meta := th.Metatable(th.Any(1))
	if meta == nil {
		return th.Return(lua.Nil)
	}
	if shown := meta.Get(keyMetatable); !shown.IsNil() {
		return th.Return(shown)
	}
	return th.Return(meta.Value())
}

func setMetatable(th *lua.Thread) int {
	t, meta := th.Table(1), th.Arg(2)
	if th.Top() < 2 || !meta.IsNil() && meta.Table() == nil {
		th.ArgError(2, "nil or table expected")
	}
	if !th.MetaField(t.Value(), keyMetatable).IsNil() {
		th.Errorf("cannot change a protected metatable")
	}
	th.CheckWritable(t)
	t.Meta = meta.Table()
	return th.Return(t.Value())
}

func selectArgs(th *lua.Thread) int {
	n := th.Top()
	if s, _ := th.Arg(1).Str(); strings.HasPrefix(s, "#") {
		return th.Return(lua.Int(n - 1))
	}
	i := min(th.Int(1), n)
	if i < 0 {
		i += n
	}
	if i < 1 {
		th.ArgError(1, "index out of range")
	}
	return n - i
}

func toNumber(th *lua.Thread) int {
	var f float64
	var ok bool
	if base := th.OptInt(2, 10); base == 10 {
		f, ok = th.Any(1).ToNumber()
	} else {
		s := th.Str(1)
		if base < 2 || base > 36 {
			th.ArgError(2, "base out of range")
		}
		f, ok = parseBase(s, base)
	}
	if !ok {
		return th.Return(lua.Nil)
	}
	return th.ReturnNumber(f)
}

// parseBase is strtoul of a whole string, with spaces around it.
func parseBase(s string, base int) (float64, bool) {
	s = strings.Trim(lua.CString(s), lua.Spaces)
	negative := strings.HasPrefix(s, "-")
	if negative || strings.HasPrefix(s, "+") {
		s = s[1:]
	}
	if base == 16 && len(s) > 2 && s[0] == '0' && s[1]|0x20 == 'x' {
		s = s[2:]
	}
	var v uint64
	overflow := false
	for _, c := range []byte(s) {
		digit := base
		if isDigit(c) {
			digit = int(c - '0')
		} else if isAlpha(c) {
			digit = int(c|0x20-'a') + 10
		}
		if digit >= base {
			return 0, false
		}
		high, low := bits.Mul64(v, uint64(base))
		v = low + uint64(digit)
		overflow = overflow || high != 0 || v < low
	}
	if overflow {
		v = math.MaxUint64
	} else if negative {
		v = -v
	}
	return float64(v), s != ""
}

// ToString is tostring. A metamethod may return any value.
func ToString(th *lua.Thread, v lua.Value) lua.Value {
	if m := th.MetaField(v, keyToString); !m.IsNil() {
		return th.Apply(m, v)
	}
	return lua.String(v.String())
}

func unpack(th *lua.Thread) int {
	t := th.Table(1)
	from, to := th.OptInt(2, 1), th.OptInt(3, t.Len())
	if from > to {
		return 0
	}
	if int64(to)-int64(from) >= lua.MaxSlots || !th.HasRoom(to-from+1) {
		th.Errorf("too many results to unpack")
	}
	n := to - from + 1
	th.Work(n)
	for i := range n {
		th.Push(t.GetInt(from + i))
	}
	return n
}

func loadString(th *lua.Thread) int {
	text := th.Str(1)
	return loadChunk(th, text, th.OptStr(2, text))
}

// load collects a chunk from the pieces that a function returns.
func load(th *lua.Thread) int {
	name, reader := th.OptStr(2, "=(load)"), th.Function(1).Value()
	var text []byte
	for {
		th.Push(reader)
		if failure, ok := th.PCall(0, 1, th.Handler()); !ok {
			return th.Return(lua.Nil, failure)
		}
		v := th.Pop()
		piece, ok := v.ToString()
		if !ok && !v.IsNil() {
			return th.Return(lua.Nil, th.Handle(lua.String(th.Where(1)+"reader function must return a string")))
		}
		if piece == "" {
			return loadChunk(th, string(text), name)
		}
		text = th.Append(text, piece)
	}
}

func loadChunk(th *lua.Thread, text, name string) int {
	result, ok := th.Load(text, name)
	if !ok {
		return th.Return(lua.Nil, result)
	}
	return th.Return(result)
}
