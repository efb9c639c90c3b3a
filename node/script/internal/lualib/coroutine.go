package lualib

import "github.com/slotdiff/slotdiff/node/script/internal/lua"

func coroutineLibrary() *lua.Table {
	return library(
		Func("create", func(th *lua.Thread) int { return th.Return(newCoroutine(th).Value()) }),
		Func("resume", resume),
		Func("running", running),
		Func("status", func(th *lua.Thread) int { return th.ReturnString(th.Status(coroutineArg(th))) }),
		Func("wrap", wrap),
		Func("yield", (*lua.Thread).Yield),
	)
}

func newCoroutine(th *lua.Thread) *lua.Thread {
	fn := th.Arg(1).Function()
	if fn == nil || fn.IsNative() {
		th.ArgError(1, "Lua function expected")
	}
	return th.NewCoroutine(fn)
}

func coroutineArg(th *lua.Thread) *lua.Thread {
	co := th.Arg(1).Thread()
	if co == nil {
		th.ArgError(1, "coroutine expected")
	}
	return co
}

func resume(th *lua.Thread) int {
	n, failure, ok := th.Resume(coroutineArg(th), th.Top()-1)
	if !ok {
		return th.Return(lua.False, failure)
	}
	th.Insert(2, lua.True)
	return 1 + n
}

func wrap(th *lua.Thread) int {
	co := newCoroutine(th)
	f := lua.NewNative(func(th *lua.Thread) int {
		n, failure, ok := th.Resume(co, th.Top())
		if !ok {
			raiseAt(th, failure, 1)
		}
		return n
	})
	f.Function().Bound = co.Value()
	return th.Return(f)
}

func running(th *lua.Thread) int {
	if th.IsMain() {
		return th.Return(lua.Nil)
	}
	return th.Return(th.Value())
}
