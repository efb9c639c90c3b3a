package lualib

import (
	"math"

	"github.com/slotdiff/slotdiff/node/script/internal/lua"
)

// unary wraps a function of one number. A NaN argument is the result, and an argument outside the domain gives invalid, as in glibc.
func unary(f func(float64) float64, invalid float64) lua.Native {
	return func(th *lua.Thread) int {
		x := th.Num(1)
		if math.IsNaN(x) {
			return th.ReturnNumber(x)
		}
		if x = f(x); math.IsNaN(x) {
			x = invalid
		}
		return th.ReturnNumber(x)
	}
}

// twoNumbers returns the arguments. It checks the second one first, as Redis's build does.
func twoNumbers(th *lua.Thread) (x, y float64) {
	y = th.Num(2)
	return th.Num(1), y
}

func dyadic(f func(x, y float64) float64) lua.Native {
	return func(th *lua.Thread) int {
		x, y := twoNumbers(th)
		result := f(x, y)
		switch {
		case math.IsNaN(x):
			result = x
		case math.IsNaN(y):
			result = y
		case math.IsNaN(result):
			result = lua.Invalid
		}
		return th.ReturnNumber(result)
	}
}

func mathLibrary(state func() *uint64) *lua.Table {
	const degree = math.Pi / 180
	nan, invalid, fmod := math.NaN(), lua.Invalid, lua.NewNative(dyadic(math.Mod))
	return Add(library(
		Func("abs", func(th *lua.Thread) int { return th.ReturnNumber(math.Abs(th.Num(1))) }),
		Func("acos", unary(math.Acos, nan)),
		Func("asin", unary(math.Asin, nan)),
		Func("atan2", dyadic(math.Atan2)),
		Func("atan", unary(math.Atan, invalid)),
		Func("ceil", func(th *lua.Thread) int { return th.ReturnNumber(math.Ceil(th.Num(1))) }),
		Func("cosh", unary(math.Cosh, invalid)),
		Func("cos", unary(math.Cos, invalid)),
		Func("deg", unary(func(x float64) float64 { return x / degree }, invalid)),
		Func("exp", unary(lua.Exp, invalid)),
		Func("floor", func(th *lua.Thread) int { return th.ReturnNumber(math.Floor(th.Num(1))) }),
		Entry{"fmod", fmod},
		Func("frexp", frexp),
		Func("ldexp", func(th *lua.Thread) int { e := th.Int(2); return th.ReturnNumber(math.Ldexp(th.Num(1), e)) }),
		Func("log10", unary(lua.Log10, nan)),
		Func("log", unary(lua.Log, invalid)),
		Func("max", func(th *lua.Thread) int { return extreme(th, 1) }),
		Func("min", func(th *lua.Thread) int { return extreme(th, -1) }),
		Func("modf", modf),
		Func("pow", func(th *lua.Thread) int { return th.ReturnNumber(lua.Pow(twoNumbers(th))) }),
		Func("rad", unary(func(x float64) float64 { return x * degree }, invalid)),
		Func("random", func(th *lua.Thread) int { return random(th, state()) }),
		Func("randomseed", func(th *lua.Thread) int { *state() = uint64(uint32(th.Int(1)))<<16 | seedLow; return 0 }),
		Func("sinh", unary(math.Sinh, invalid)),
		Func("sin", unary(math.Sin, invalid)),
		Func("sqrt", unary(math.Sqrt, invalid)),
		Func("tanh", unary(math.Tanh, invalid)),
		Func("tan", unary(math.Tan, invalid)),
	), Entry{"pi", lua.Number(math.Pi)}, Entry{"huge", lua.Number(math.Inf(1))}, Entry{"mod", fmod})
}

func frexp(th *lua.Thread) int {
	m, e := math.Frexp(th.Num(1))
	return th.Return(lua.Number(m), lua.Int(e))
}

func modf(th *lua.Thread) int {
	f := th.Num(1)
	integer, fraction := math.Modf(f)
	if math.IsInf(f, 0) {
		fraction = math.Copysign(0, f)
	} else if math.IsNaN(f) {
		integer, fraction = f, f
	}
	return th.Return(lua.Number(integer), lua.Number(fraction))
}

// extreme is max for sign 1 and min for -1.
func extreme(th *lua.Thread, sign float64) int {
	best := th.Num(1)
	for i := 2; i <= th.Top(); i++ {
		if f := th.Num(i); sign*f > sign*best {
			best = f
		}
	}
	return th.ReturnNumber(best)
}

// The constants of POSIX's lrand48.
const (
	randomFactor = 0x5deece66d
	randomOffset = 0xb
	seedLow      = 0x330e
	// FirstRandom is the state of math.random in a Redis that has just started.
	FirstRandom = 0x1234abcd<<16 | seedLow
)

// random mirrors script_lua.c:redis_math_random.
func random(th *lua.Thread, state *uint64) int {
	*state = (*state*randomFactor + randomOffset) & (1<<48 - 1)
	r := float64(*state>>17%math.MaxInt32) / math.MaxInt32
	low, high := 1, 0
	switch th.Top() {
	case 0:
		return th.ReturnNumber(r)
	case 1:
		high = th.Int(1)
	case 2:
		low, high = th.Int(1), th.Int(2)
	default:
		th.Errorf("wrong number of arguments")
	}
	if low > high {
		th.ArgError(th.Top(), "interval is empty")
	}
	return th.ReturnNumber(math.Floor(r*float64(int32(high-low+1))) + float64(low))
}
