package lualib

import (
	"encoding/binary"
	"math"
	"math/bits"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/node/script/internal/lua"
)

// layout parses a format of the struct library: letters for values, and control characters for endianness and alignment. Mirrors
// lua_struct.c.
type layout struct {
	th    *lua.Thread
	rest  string
	big   bool // endian
	align int
	at    int // bytes so far
}

const (
	maxInteger   = 32 // bytes
	defaultAlign = 8
)

func newLayout(th *lua.Thread) *layout {
	return &layout{th: th, rest: lua.CString(th.Str(1)), align: 1}
}

// next returns the next letter, the size of its value, and the padding before it. ok is false at the end.
func (f *layout) next() (letter byte, size, gap int, ok bool) {
	if f.rest == "" {
		return 0, 0, 0, false
	}
	letter = f.rest[0]
	f.rest = f.rest[1:]
	switch letter {
	case 'B', 'b', 'x':
		size = 1
	case 'H', 'h':
		size = 2
	case 'L', 'l', 'T', 'd':
		size = 8
	case 'f':
		size = 4
	case 'c':
		size = f.number(1)
	case 'i', 'I':
		if size = f.number(4); size > maxInteger {
			f.th.Errorf("integral size %d is larger than limit of %d", size, maxInteger)
		}
	}
	if size > 0 && letter != 'c' {
		unit := min(size, f.align)
		gap = (unit - f.at&(unit-1)) & (unit - 1)
		f.at += gap
	}
	return letter, size, gap, true
}

func (f *layout) number(def int) int {
	if f.rest == "" || !isDigit(f.rest[0]) {
		return def
	}
	n := 0
	for ; f.rest != "" && isDigit(f.rest[0]); f.rest = f.rest[1:] {
		if n = n*10 + int(f.rest[0]-'0'); n > math.MaxInt32 {
			f.th.Errorf("integral size overflow")
		}
	}
	return n
}

// control applies a format character that has no value.
func (f *layout) control(sign byte) {
	switch sign {
	case ' ':
	case '>':
		f.big = true
	case '<':
		f.big = false
	case '!':
		if f.align = f.number(defaultAlign); bits.OnesCount(uint(f.align)) != 1 {
			f.th.Errorf("alignment %d is not a power of 2", f.align)
		}
	default:
		f.th.ArgError(1, "invalid format option '"+string([]byte{sign})+"'")
	}
}

// ordered converts between little-endian bytes and the format's byte order.
func (f *layout) ordered(b []byte) []byte {
	if f.big {
		slices.Reverse(b)
	}
	return b
}

func structPack(th *lua.Thread) int {
	f := newLayout(th)
	th.Push(lua.Nil) // stands for a missing first argument
	var out []byte
	arg := 1
	for {
		letter, size, gap, ok := f.next()
		if !ok {
			return th.Return(lua.Bytes(out))
		}
		th.Work(1)
		out = append(out, make([]byte, gap)...)
		switch letter {
		case 'b', 'B', 'h', 'H', 'l', 'L', 'T', 'i', 'I':
			arg++
			b := binary.LittleEndian.AppendUint64(nil, toUint64(th.Num(arg)))
			out = append(out, f.ordered(append(b, make([]byte, maxInteger-8)...)[:size])...)
		case 'x':
			out = append(out, 0)
		case 'f':
			arg++
			out = append(out, f.ordered(binary.LittleEndian.AppendUint32(nil, math.Float32bits(float32(th.Num(arg)))))...)
		case 'd':
			arg++
			out = append(out, f.ordered(binary.LittleEndian.AppendUint64(nil, math.Float64bits(th.Num(arg))))...)
		case 'c', 's':
			arg++
			s := th.Str(arg)
			if size == 0 {
				size = len(s)
			}
			if len(s) < size {
				th.ArgError(arg+1, "string too short") // Redis names the argument after it
			}
			out = th.Append(out, s[:size])
			if letter == 's' {
				out = append(out, 0)
				size++
			}
		default:
			f.control(letter)
		}
		f.at += size
	}
}

func structUnpack(th *lua.Thread) int {
	f, data := newLayout(th), th.Str(2)
	start := th.OptInt64(3, 1)
	if start == 0 {
		th.ArgError(3, "offset must be 1 or greater")
	}
	if start < 0 || start > math.MaxInt32 {
		start = math.MaxInt32 // beyond any string
	}
	f.at = int(start) - 1
	var out []lua.Value
	room := func(size int) {
		if size > len(data) || f.at > len(data)-size {
			th.ArgError(2, "data string too short")
		}
	}
	for {
		letter, size, _, ok := f.next()
		if !ok {
			return th.Return(append(out, lua.Int(f.at+1))...)
		}
		th.Work(1)
		room(size)
		if len(out)+4 >= lua.MaxSlots {
			th.Errorf("stack overflow (too many results)")
		}
		raw := []byte(data[min(f.at, len(data)):min(f.at+size, len(data))])
		switch letter {
		case 'b', 'B', 'h', 'H', 'l', 'L', 'T', 'i', 'I':
			out = append(out, lua.Number(readInteger(f.ordered(raw), letter >= 'a')))
		case 'x':
		case 'f':
			out = append(out, lua.Number(float64(math.Float32frombits(binary.LittleEndian.Uint32(f.ordered(raw))))))
		case 'd':
			out = append(out, lua.Number(math.Float64frombits(binary.LittleEndian.Uint64(f.ordered(raw)))))
		case 'c':
			if size == 0 {
				if len(out) == 0 {
					th.Errorf("format 'c0' needs a previous size")
				}
				n, isNumber := out[len(out)-1].ToNumber()
				if !isNumber {
					th.Errorf("format 'c0' needs a previous size")
				}
				size = int(min(toUint64(n), uint64(len(data))+1))
				out = out[:len(out)-1]
				room(size)
			}
			out = append(out, lua.String(data[f.at:f.at+size]))
		case 's':
			size = strings.IndexByte(data[f.at:], 0) + 1
			if size == 0 {
				th.Errorf("unfinished string in data")
			}
			out = append(out, lua.String(data[f.at:f.at+size-1]))
		default:
			f.control(letter)
		}
		f.at += size
	}
}

// readInteger reads an integer, the lowest byte first.
func readInteger(b []byte, signed bool) float64 {
	var v uint64
	for i, x := range b[:min(len(b), 8)] {
		v |= uint64(x) << (8 * i)
	}
	if !signed {
		return float64(v)
	}
	if unused := 64 - 8*len(b); unused > 0 && unused < 64 {
		return float64(int64(v<<unused) >> unused)
	}
	return float64(int64(v))
}

func structSize(th *lua.Thread) int {
	f := newLayout(th)
	for {
		letter, size, _, ok := f.next()
		switch {
		case !ok:
			return th.ReturnNumber(float64(f.at))
		case letter == 's':
			th.ArgError(1, "option 's' has no fixed size")
		case letter == 'c' && size == 0:
			th.ArgError(1, "option 'c0' has no fixed size")
		case !isDigit(letter) && (letter|0x20 < 'a' || letter|0x20 > 'z'):
			f.control(letter)
		}
		f.at += size
	}
}
