package lualib

import (
	"encoding/binary"
	"math"

	"github.com/slotdiff/slotdiff/node/script/internal/lua"
)

func msgpackLibrary() *lua.Table {
	return Add(lua.NewTable(0, 0),
		Func("pack", msgpackPack),
		Func("unpack", func(th *lua.Thread) int { return msgpackUnpack(th, 0, 0) }),
		Func("unpack_one", func(th *lua.Thread) int { return msgpackUnpack(th, 1, th.OptInt64(2, 0)) }),
		Func("unpack_limit", func(th *lua.Thread) int { return msgpackUnpack(th, th.Int64(2), th.OptInt64(3, 0)) }),
		Entry{"_NAME", lua.String("cmsgpack")},
		Entry{"_VERSION", lua.String("lua-cmsgpack 0.4.0")},
		Entry{"_COPYRIGHT", lua.String("Copyright (C) 2012, Salvatore Sanfilippo")},
		Entry{"_DESCRIPTION", lua.String("MessagePack C implementation for Lua")},
	)
}

// maxNesting is the depth from which tables are packed as nil.
const maxNesting = 16

func msgpackPack(th *lua.Thread) int {
	if th.Top() == 0 {
		th.ArgError(0, "MessagePack pack needs input.")
	}
	if !th.HasRoom(th.Top()) {
		th.ArgError(0, "Too many arguments for MessagePack pack.")
	}
	w := packer{th: th}
	for i := 1; i <= th.Top(); i++ {
		w.value(th.Arg(i), 0)
	}
	return th.Return(lua.Bytes(w.out))
}

// packer writes values as MessagePack. Mirrors lua_cmsgpack.c:mp_encode_lua_type.
type packer struct {
	th  *lua.Thread
	out []byte
}

func (w *packer) value(v lua.Value, level int) {
	w.th.Work(1)
	w.out = w.th.Grow(w.out, 9)
	switch kind := v.Type(); {
	case kind == lua.TypeString:
		s := v.String()
		w.head(len(s), 0xa0, 32, 0xd9)
		w.out = w.th.Append(w.out, s)
	case v == lua.True:
		w.out = append(w.out, 0xc3)
	case v == lua.False:
		w.out = append(w.out, 0xc2)
	case kind == lua.TypeNumber:
		f, _ := v.Number()
		if n := lua.ToInt64(f); float64(n) == f {
			w.integer(n)
		} else {
			w.float(f)
		}
	case kind == lua.TypeTable && level < maxNesting:
		w.table(v.Table(), level)
	default:
		w.out = append(w.out, 0xc0)
	}
}

// head writes a length. One below few is packed into the type byte; a larger one follows a code for its size. Only strings have a code for
// a one-byte length.
func (w *packer) head(n int, short byte, few int, code byte) {
	switch {
	case n < few:
		w.out = append(w.out, short|byte(n))
	case n <= math.MaxUint8 && code == 0xd9:
		w.out = append(w.out, code, byte(n))
	case n <= math.MaxUint16:
		w.out = binary.BigEndian.AppendUint16(append(w.out, wider(code)), uint16(n))
	default:
		w.out = binary.BigEndian.AppendUint32(append(w.out, wider(code)+1), uint32(n))
	}
}

// wider returns the code for a two-byte length.
func wider(code byte) byte {
	if code == 0xd9 {
		return 0xda
	}
	return code
}

func (w *packer) integer(n int64) {
	b := w.out
	switch {
	case n >= -32 && n <= math.MaxInt8:
		b = append(b, byte(n))
	case n >= 0 && n <= math.MaxUint8:
		b = append(b, 0xcc, byte(n))
	case n >= 0 && n <= math.MaxUint16:
		b = binary.BigEndian.AppendUint16(append(b, 0xcd), uint16(n))
	case n >= 0 && n <= math.MaxUint32:
		b = binary.BigEndian.AppendUint32(append(b, 0xce), uint32(n))
	case n >= 0:
		b = binary.BigEndian.AppendUint64(append(b, 0xcf), uint64(n))
	case n >= math.MinInt8:
		b = append(b, 0xd0, byte(n))
	case n >= math.MinInt16:
		b = binary.BigEndian.AppendUint16(append(b, 0xd1), uint16(n))
	case n >= math.MinInt32:
		b = binary.BigEndian.AppendUint32(append(b, 0xd2), uint32(n))
	default:
		b = binary.BigEndian.AppendUint64(append(b, 0xd3), uint64(n))
	}
	w.out = b
}

func (w *packer) float(f float64) {
	if f == float64(float32(f)) {
		w.out = binary.BigEndian.AppendUint32(append(w.out, 0xca), math.Float32bits(float32(f)))
	} else {
		w.out = binary.BigEndian.AppendUint64(append(w.out, 0xcb), math.Float64bits(f))
	}
}

// table writes an array if the keys are 1 to n, and otherwise a map.
func (w *packer) table(t *lua.Table, level int) {
	count, most, numbers := 0, 0.0, true
	for key := range t.All {
		n, ok := key.Number()
		numbers = numbers && ok && n > 0 && n == float64(lua.ToInt32(n))
		most = max(most, n)
		count++
	}
	if numbers && most == float64(count) {
		w.head(count, 0x90, 16, 0xdc)
		for i := 1; i <= count; i++ {
			w.value(t.GetInt(i), level+1)
		}
		return
	}
	w.head(count, 0x80, 16, 0xde)
	for key, v := range t.All {
		w.value(key, level+1)
		w.value(v, level+1)
	}
}

// msgpackUnpack returns up to limit values of a string, starting at offset. If either is given, the first result is the next offset, or -1
// at the end. Mirrors lua_cmsgpack.c:mp_unpack_full.
func msgpackUnpack(th *lua.Thread, limit, offset int64) int {
	s := th.Str(1)
	switch {
	case limit < 0 || offset < 0:
		th.Errorf("Invalid request to unpack with offset of %d and limit of %d.", int32(offset), len(s))
	case offset > int64(len(s)):
		th.Errorf("Start offset %d greater than input length %d.", int32(offset), len(s))
	}
	r := unpacker{th: th, in: s[offset:]}
	all := limit == 0 && offset == 0
	var out []lua.Value
	for len(r.in) > 0 && (all || int64(len(out)) < limit) {
		out = append(out, r.value(len(out)))
	}
	if all {
		return th.Return(out...)
	}
	next := len(s) - len(r.in)
	if len(r.in) == 0 {
		next = -1
	}
	return th.Return(lua.Int(next)) + th.Return(out...)
}

// unpacker reads MessagePack. Mirrors lua_cmsgpack.c:mp_decode_to_lua_type.
type unpacker struct {
	th *lua.Thread
	in string
}

// take returns the next n bytes.
func (r *unpacker) take(n int) string {
	if n > len(r.in) {
		r.th.Errorf("Missing bytes in input.")
	}
	b := r.in[:n]
	r.in = r.in[n:]
	return b
}

// number reads an unsigned integer of size bytes.
func (r *unpacker) number(size int) (v uint64) {
	for _, b := range []byte(r.take(size)) {
		v = v<<8 | uint64(b)
	}
	return v
}

// value reads one value. stack is the number of slots that Redis would be using.
func (r *unpacker) value(stack int) lua.Value {
	r.th.Work(1)
	if stack >= lua.MaxSlots-1 {
		r.th.Errorf("stack overflow (too many return values at once; use unpack_one or unpack_limit instead.)")
	}
	switch code := r.take(1)[0]; {
	case code < 0x80 || code >= 0xe0:
		return lua.Int(int(int8(code)))
	case code < 0x90:
		return r.table(int(code&0xf), stack, true)
	case code < 0xa0:
		return r.table(int(code&0xf), stack, false)
	case code < 0xc0:
		return r.text(int(code & 0x1f))
	case code == 0xc0:
		return lua.Nil
	case code == 0xc2 || code == 0xc3:
		return lua.Bool(code == 0xc3)
	case code == 0xca:
		return lua.Number(float64(math.Float32frombits(uint32(r.number(4)))))
	case code == 0xcb:
		return lua.Number(math.Float64frombits(r.number(8)))
	case code >= 0xcc && code <= 0xcf:
		return lua.Number(float64(int64(r.number(1 << (code - 0xcc)))))
	case code >= 0xd0 && code <= 0xd3:
		size := 1 << (code - 0xd0)
		unused := 64 - 8*size
		return lua.Number(float64(int64(r.number(size)<<unused) >> unused))
	case code >= 0xd9 && code <= 0xdb:
		return r.text(int(r.number(1 << (code - 0xd9))))
	case code == 0xdc || code == 0xdd:
		return r.table(int(r.number(2<<(code-0xdc))), stack, false)
	case code == 0xde || code == 0xdf:
		return r.table(int(r.number(2<<(code-0xde))), stack, true)
	}
	r.th.Errorf("Bad data format in input.")
	return lua.Nil
}

func (r *unpacker) text(n int) lua.Value { return lua.String(r.take(n)) }

func (r *unpacker) table(n, stack int, pairs bool) lua.Value {
	if !pairs && stack >= lua.MaxSlots-2 {
		r.th.Errorf("stack overflow (in function mp_decode_to_lua_array)")
	}
	t := lua.NewTable(0, 0)
	for i := 1; i <= n; i++ {
		if !pairs {
			t.Set(lua.Int(i), r.value(stack+2))
			continue
		}
		k := r.value(stack + 1)
		v := r.value(stack + 2)
		r.th.RawSet(t, k, v)
	}
	return t.Value()
}
