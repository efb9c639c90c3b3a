package lualib

import "github.com/slotdiff/slotdiff/node/script/internal/lua"

// Scripts have these functions only with lua-enable-deprecated-api.

// functionArg returns the first argument if it is a function, or else the function that runs at that level.
func functionArg(th *lua.Thread, level func() int) *lua.Function {
	if fn := th.Arg(1).Function(); fn != nil {
		return fn
	}
	n := level()
	if n < 0 {
		th.ArgError(1, "level must be non-negative")
	}
	place, ok := th.Caller(n)
	if !ok {
		th.ArgError(1, "invalid level")
	}
	if place.Function == nil {
		th.Errorf("no function environment for tail call at level %d", n)
	}
	return place.Function
}

func getEnvironment(th *lua.Thread) int {
	fn := functionArg(th, func() int { return th.OptInt(1, 1) })
	if fn.IsNative() {
		return th.Return(th.Globals.Value())
	}
	return th.Return(fn.Env.Value())
}

func setEnvironment(th *lua.Thread) int {
	env := th.Table(2)
	fn := functionArg(th, func() int { return th.Int(1) })
	if level, ok := th.Arg(1).ToNumber(); ok && level == 0 {
		th.Globals = env
		return 0
	}
	if fn.IsNative() {
		th.Errorf("'setfenv' cannot change environment of given object")
	}
	fn.Env = env
	return th.Return(fn.Value())
}

func newProxy(th *lua.Thread) int {
	var meta *lua.Table
	if model := th.Arg(1); model == lua.True {
		meta = lua.NewTable(0, 0)
	} else if model.Truthy() {
		if meta = th.Metatable(model); meta == nil || model.Type() != lua.TypeUserdata {
			th.ArgError(1, "boolean or proxy expected")
		}
	}
	return th.Return(lua.NewUserdata(meta))
}
