// Package listpack reads and writes listpacks, the byte strings in which Redis stores small collections and stream
// entries. Mirrors listpack.c.
//
// It does not interpret the elements.
package listpack

import (
	"encoding/binary"
	"strconv"

	"github.com/slotdiff/slotdiff/wire/resp"
)

// Head is the length of the header: four bytes for the total size and two for the number of elements.
const Head = 6

const (
	end     = 0xff
	uncount = 0xffff // this count in the header means that the elements must be counted
)

// New returns a listpack of the given elements.
func New(elements [][]byte) []byte {
	b := Open(nil)
	for _, el := range elements {
		b = Append(b, el)
	}
	return Close(b, len(elements))
}

// Open removes the terminator of b, so that elements can be appended. If b is nil, it starts a new listpack. Close must follow.
func Open(b []byte) []byte {
	if b == nil {
		return make([]byte, Head, 64)
	}
	return b[:len(b)-1]
}

// Reopen starts a new listpack in the memory of buf, which may be nil. Close must follow.
func Reopen(buf []byte) []byte { return append(buf[:0], make([]byte, Head)...) }

// Close terminates a listpack and updates its header. added is the number of elements appended since Open.
func Close(b []byte, added int) []byte {
	b = append(b, end)
	binary.LittleEndian.PutUint32(b, uint32(len(b)))
	n := int(binary.LittleEndian.Uint16(b[4:])) + added
	binary.LittleEndian.PutUint16(b[4:], uint16(min(n, uncount)))
	return b
}

// Append adds an element to an open listpack. Mirrors listpack.c:lpEncodeGetType.
func Append(b, el []byte) []byte {
	if mayBeInt(el) {
		if n, ok := resp.ParseInt(el); ok {
			return AppendInt(b, n)
		}
	}
	at := len(b)
	switch n := len(el); {
	case n < 64:
		return append(append(append(b, 0x80|byte(n)), el...), byte(n+1))
	case n < 4096:
		b = append(b, 0xe0|byte(n>>8), byte(n))
	default:
		b = binary.LittleEndian.AppendUint32(append(b, 0xf0), uint32(n))
	}
	b = append(b, el...)
	return appendBack(b, len(b)-at)
}

// mayBeInt rules out most strings without parsing them.
func mayBeInt(el []byte) bool { return len(el) > 0 && el[0] <= '9' }

// AppendScore adds the score of a sorted set's member to an open listpack. Mirrors t_zset.c:zzlInsertAt.
func AppendScore(b []byte, score float64) []byte {
	if n := int32(score); float64(n) == score && n != 0 { // zero may be negative
		return AppendInt(b, int64(n))
	}
	var buf [32]byte
	return Append(b, resp.FormatDouble(buf[:0], score))
}

// AppendInt adds an integer to an open listpack. Mirrors listpack.c:lpEncodeIntegerGetType.
func AppendInt(b []byte, n int64) []byte {
	at := len(b)
	switch {
	case n >= 0 && n <= 127:
		b = append(b, byte(n))
	case n >= -4096 && n <= 4095:
		b = append(b, 0xc0|byte(n>>8)&0x1f, byte(n))
	case n >= -1<<15 && n < 1<<15:
		b = binary.LittleEndian.AppendUint16(append(b, 0xf1), uint16(n))
	case n >= -1<<23 && n < 1<<23:
		b = append(b, 0xf2, byte(n), byte(n>>8), byte(n>>16))
	case n >= -1<<31 && n < 1<<31:
		b = binary.LittleEndian.AppendUint32(append(b, 0xf3), uint32(n))
	default:
		b = binary.LittleEndian.AppendUint64(append(b, 0xf4), uint64(n))
	}
	return append(b, byte(len(b)-at))
}

// appendBack appends the size of the preceding element, so that the listpack can be read backward. Mirrors listpack.c:lpEncodeBacklen,
// including its limits, which are one too low from the second on.
func appendBack(b []byte, n int) []byte {
	size := backSize(n)
	for i := size - 1; i >= 0; i-- {
		c := byte(n>>(7*i)) & 127
		if i < size-1 {
			c |= 128
		}
		b = append(b, c)
	}
	return b
}

func backSize(n int) int {
	switch {
	case n <= 127:
		return 1
	case n < 16383:
		return 2
	case n < 2097151:
		return 3
	case n < 268435455:
		return 4
	}
	return 5
}

// Element is a stored element: an integer, or a string that points into the listpack.
type Element struct {
	Text []byte // nil for an integer
	Int  int64
}

// Append appends the text of the element to b.
func (e Element) Append(b []byte) []byte {
	if e.Text == nil {
		return strconv.AppendInt(b, e.Int, 10)
	}
	return append(b, e.Text...)
}

// Bytes returns the text of the element, without copying if it is a string.
func (e Element) Bytes() []byte {
	if e.Text == nil {
		return strconv.AppendInt(nil, e.Int, 10)
	}
	return e.Text
}

// Last reports whether an offset in a valid listpack is at the terminator.
func Last(b []byte, at int) bool { return b[at] == end }

// At returns the element at an offset in a valid listpack, and the offset of the next.
func At(b []byte, at int) (el Element, next int) {
	el, size := decode(b[at:])
	return el, at + size + backSize(size)
}

// Before returns the offset of the element before the given offset in a valid listpack.
func Before(b []byte, at int) int {
	size, shift := 0, 0
	for i := at - 1; ; i-- {
		size |= int(b[i]&127) << shift
		shift += 7
		if b[i]&128 == 0 {
			return i - size
		}
	}
}

// Tail returns the offset of a listpack's terminator.
func Tail(b []byte) int { return len(b) - 1 }

// decode reads the element at b[0]. size excludes the trailing length, and is 0 if the element is invalid.
func decode(b []byte) (el Element, size int) {
	number := func(bits int) (Element, int) {
		n := bits / 8
		if len(b) < 1+n {
			return Element{}, 0
		}
		v := uint64(0)
		for i := range n {
			v |= uint64(b[1+i]) << (8 * i)
		}
		return Element{Int: int64(v<<(64-bits)) >> (64 - bits)}, 1 + n
	}
	text := func(head, n int) (Element, int) {
		if n > len(b)-head {
			return Element{}, 0
		}
		return Element{Text: b[head : head+n : head+n]}, head + n
	}
	if len(b) == 0 {
		return Element{}, 0
	}
	switch c := b[0]; {
	case c < 0x80:
		return Element{Int: int64(c)}, 1
	case c < 0xc0:
		return text(1, int(c&63))
	case c < 0xe0 && len(b) >= 2:
		return Element{Int: int64(uint64(c&31)<<8|uint64(b[1])) << 51 >> 51}, 2
	case c >= 0xe0 && c < 0xf0 && len(b) >= 2:
		return text(2, int(c&15)<<8|int(b[1]))
	case c == 0xf0 && len(b) >= 5:
		return text(5, int(binary.LittleEndian.Uint32(b[1:])))
	case c == 0xf1:
		return number(16)
	case c == 0xf2:
		return number(24)
	case c == 0xf3:
		return number(32)
	case c == 0xf4:
		return number(64)
	}
	return Element{}, 0
}

// Size returns the encoded size of an element, in bytes.
func Size(el []byte) int {
	if n, ok := resp.ParseInt(el); ok {
		var buf [16]byte
		return len(AppendInt(buf[:0], n))
	}
	n := len(el)
	switch {
	case n < 64:
		n++
	case n < 4096:
		n += 2
	default:
		n += 5
	}
	return n + backSize(n)
}

// Parse validates a listpack and returns its elements, which point into b, or a description of the defect. Mirrors
// listpack.c:lpValidateIntegrity.
func Parse(b []byte) (elements []Element, wrong string) {
	if len(b) < Head+1 || uint64(binary.LittleEndian.Uint32(b)) != uint64(len(b)) {
		return nil, "a listpack whose size does not match its header"
	}
	count := int(binary.LittleEndian.Uint16(b[4:]))
	elements = make([]Element, 0, min(count, len(b)/2))
	for b = b[Head:]; b[0] != end; {
		el, n := decode(b)
		if n == 0 {
			return nil, "a listpack with an invalid or truncated element"
		}
		var buf [5]byte
		back := appendBack(buf[:0], n)
		if len(b) <= n+len(back) || string(b[n:n+len(back)]) != string(back) {
			return nil, "a listpack with an element whose trailing length is wrong"
		}
		elements = append(elements, el)
		b = b[n+len(back):]
	}
	if len(b) != 1 || count != uncount && count != len(elements) {
		return nil, "a listpack whose element count does not match its header"
	}
	return elements, ""
}

// Resized updates the size in the header after an element has been replaced.
func Resized(b []byte) []byte {
	binary.LittleEndian.PutUint32(b, uint32(len(b)))
	return b
}
