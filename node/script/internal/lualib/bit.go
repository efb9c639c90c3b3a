package lualib

import (
	"math"
	"math/bits"

	"github.com/slotdiff/slotdiff/node/script/internal/lua"
)

func bitLibrary() *lua.Table {
	return library(
		Func("tobit", func(th *lua.Thread) int { return returnBits(th, bitsArg(th, 1)) }),
		Func("bnot", func(th *lua.Thread) int { return returnBits(th, ^bitsArg(th, 1)) }),
		Func("band", bitwise(func(a, b uint32) uint32 { return a & b })),
		Func("bor", bitwise(func(a, b uint32) uint32 { return a | b })),
		Func("bxor", bitwise(func(a, b uint32) uint32 { return a ^ b })),
		Func("lshift", shift(func(a uint32, n int) uint32 { return a << n })),
		Func("rshift", shift(func(a uint32, n int) uint32 { return a >> n })),
		Func("arshift", shift(func(a uint32, n int) uint32 { return uint32(int32(a) >> n) })),
		Func("rol", shift(bits.RotateLeft32)),
		Func("ror", shift(func(a uint32, n int) uint32 { return bits.RotateLeft32(a, -n) })),
		Func("bswap", func(th *lua.Thread) int { return returnBits(th, bits.ReverseBytes32(bitsArg(th, 1))) }),
		Func("tohex", toHex),
	)
}

// bitsArg converts an argument as LuaBitOp does: the sum has the rounded integer in its low bits.
func bitsArg(th *lua.Thread, n int) uint32 {
	return uint32(math.Float64bits(th.Num(n) + (1<<52 + 1<<51)))
}

func returnBits(th *lua.Thread, b uint32) int { return th.ReturnNumber(float64(int32(b))) }

func bitwise(f func(a, b uint32) uint32) lua.Native {
	return func(th *lua.Thread) int {
		result := bitsArg(th, 1)
		for i := th.Top(); i > 1; i-- {
			result = f(result, bitsArg(th, i))
		}
		return returnBits(th, result)
	}
}

func shift(f func(a uint32, n int) uint32) lua.Native {
	return func(th *lua.Thread) int { return returnBits(th, f(bitsArg(th, 1), int(bitsArg(th, 2)&31))) }
}

func toHex(th *lua.Thread) int {
	v, n, digits := bitsArg(th, 1), int64(8), "0123456789abcdef"
	if th.Top() >= 2 {
		n = int64(int32(bitsArg(th, 2)))
	}
	if n < 0 {
		n, digits = -n, "0123456789ABCDEF"
	}
	b := make([]byte, min(n, 8))
	for i := len(b) - 1; i >= 0; i, v = i-1, v>>4 {
		b[i] = digits[v&15]
	}
	return th.Return(lua.Bytes(b))
}
