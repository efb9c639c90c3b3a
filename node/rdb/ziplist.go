package rdb

import (
	"encoding/binary"
	"strconv"
)

// ziplist returns the elements of a ziplist, the format before Redis 7.0, or a description of its defect. The elements point into b.
// Mirrors ziplist.c:ziplistValidateIntegrity.
func ziplist(b []byte) (elements [][]byte, wrong string) {
	if len(b) < 11 || uint64(binary.LittleEndian.Uint32(b)) != uint64(len(b)) {
		return nil, "a ziplist whose size does not match its header"
	}
	count := int(binary.LittleEndian.Uint16(b[8:]))
	size, tail := len(b), int(binary.LittleEndian.Uint32(b[4:]))
	before := 0 // size of the element before
	for b = b[10:]; b[0] != 0xff; {
		head, said := 1, int(b[0])
		if b[0] == 0xfe {
			if len(b) < 5 {
				return nil, "a truncated ziplist"
			}
			head, said = 5, int(binary.LittleEndian.Uint32(b[1:]))
		}
		if said != before {
			return nil, "a ziplist with a wrong previous-element length"
		}
		el, n := ziplistElement(b[head:])
		if n == 0 || head+n >= len(b) {
			return nil, "a ziplist with an invalid or truncated element"
		}
		elements = append(elements, el)
		before = head + n
		b = b[before:]
	}
	if len(b) != 1 || count != 0xffff && count != len(elements) {
		return nil, "a ziplist whose element count does not match its header"
	}
	if len(elements) > 0 && tail != size-1-before {
		return nil, "a ziplist with a wrong tail offset"
	}
	return elements, ""
}

// ziplistElement decodes the element at b[0]. size is 0 if the element is invalid.
func ziplistElement(b []byte) (el []byte, size int) {
	text := func(head, n int) ([]byte, int) {
		if n > len(b)-head {
			return nil, 0
		}
		return b[head : head+n : head+n], head + n
	}
	number := func(size int) ([]byte, int) {
		if len(b) < 1+size {
			return nil, 0
		}
		v := uint64(0)
		for i := range size {
			v |= uint64(b[1+i]) << (8 * i)
		}
		shift := 64 - 8*size
		return strconv.AppendInt(nil, int64(v<<shift)>>shift, 10), 1 + size
	}
	if len(b) == 0 {
		return nil, 0
	}
	switch c := b[0]; {
	case c>>6 == 0:
		return text(1, int(c))
	case c>>6 == 1 && len(b) >= 2:
		return text(2, int(c&63)<<8|int(b[1]))
	case c == 0x80 && len(b) >= 5:
		return text(5, int(binary.BigEndian.Uint32(b[1:])))
	case c == 0xc0:
		return number(2)
	case c == 0xd0:
		return number(4)
	case c == 0xe0:
		return number(8)
	case c == 0xf0:
		return number(3)
	case c == 0xfe:
		return number(1)
	case c >= 0xf1 && c <= 0xfd:
		return strconv.AppendInt(nil, int64(c&15)-1, 10), 1
	}
	return nil, 0
}

// zipmap returns the fields and values of a zipmap, the format up to Redis 2.4, or a description of its defect. They point into b. Mirrors
// zipmap.c:zipmapValidateIntegrity.
func zipmap(b []byte) (elements [][]byte, wrong string) {
	if len(b) < 2 {
		return nil, "a zipmap with a missing or invalid header"
	}
	count := int(b[0])
	for b = b[1:]; len(b) > 0 && b[0] != 0xff; {
		size, head := int(b[0]), 1
		if size == 0xfe {
			if len(b) < 5 {
				return nil, "a truncated zipmap"
			}
			if size, head = int(binary.LittleEndian.Uint32(b[1:])), 5; size < 0xfe {
				return nil, "a zipmap with a short length in the long encoding"
			}
		}
		free := 0
		if len(elements)%2 == 1 { // a value may be followed by free bytes
			if len(b) <= head {
				return nil, "a truncated zipmap"
			}
			free = int(b[head])
			head++
		}
		if size+free > len(b)-head {
			return nil, "a zipmap with a truncated element"
		}
		elements = append(elements, b[head:head+size:head+size])
		b = b[head+size+free:]
	}
	if len(b) != 1 || len(elements)%2 != 0 || count < 0xfe && count != len(elements)/2 {
		return nil, "a zipmap whose field count does not match its header"
	}
	return elements, ""
}
