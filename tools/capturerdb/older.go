package main

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// This file writes the encodings that Redis still reads, but no longer produces.

// These are the types of values in rdb.h.
const (
	typeList        = 1
	typeSet         = 2
	typeZSetDecimal = 3
	typeHash        = 4
	typeZSetBinary  = 5
	typeHashZipmap  = 9
	typeListZiplist = 10
	typeZSetZiplist = 12
	typeHashZiplist = 13
	typeQuicklist   = 14
)

// These stand in the first byte of a length.
const (
	length14Bits  = 0x40
	scorePlusInf  = 254
	scoreMinusInf = 255
)

// These are the tags of ziplist.c. A zipmap ends with zipEnd too.
const (
	zipInt8  = 0xfe
	zipInt16 = 0xc0
	zipInt24 = 0xf0
	zipInt32 = 0xd0
	zipInt64 = 0xe0
	// A number up to maxImmediate is added to zipImmediate, and takes no further byte.
	zipImmediate = 0xf1
	maxImmediate = 12
	// zipLongPrevious says that the length of the previous element follows in four bytes.
	zipLongPrevious = 254
	zipEnd          = 255
)

// older returns values in the formats of versions before 7.0.
func older() []value {
	pair := []string{"f", "1", "g", "a value that is a little longer"}
	numbers := []string{
		"0", "12", "13", "-1", "127", "-128", "128", "32767", "-8388608", "70000", "2147483647", "-9223372036854775808",
		"text",
	}
	scores := []string{"a", "1", "b", "2.5"}
	long := strings.Repeat("L", 300) // the element after it needs zipLongPrevious
	plain := func(kind byte, count int, elements ...string) []byte {
		b := []byte{kind, byte(count)}
		for _, e := range elements {
			b = append(b, text(e)...)
		}
		return b
	}
	old := func(name string, body ...[]byte) value {
		// The footer is RDB version 6 and a zero checksum, which disables the check.
		return value{name: name, old: append(slices.Concat(body...), 6, 0, 0, 0, 0, 0, 0, 0, 0, 0)}
	}
	return []value{
		old("old_list", plain(typeList, 3, "a", "b", "1")),
		old("old_set", plain(typeSet, 3, "a", "b", "1")),
		old("old_zset_decimal", plain(typeZSetDecimal, 3, "a", "2.5", "b"), []byte{scorePlusInf}, text("c"), []byte{scoreMinusInf}),
		old("old_hash", plain(typeHash, 2, pair...)),
		old("old_zset_binary", plain(typeZSetBinary, 1, "a"), binary.LittleEndian.AppendUint64(nil, math.Float64bits(2.5))),
		old("old_hash_zipmap", []byte{typeHashZipmap}, text(zipmap(pair))),
		old("old_list_ziplist", []byte{typeListZiplist}, text(ziplist(numbers))),
		old("old_zset_ziplist", []byte{typeZSetZiplist}, text(ziplist(scores))),
		old("old_hash_ziplist", []byte{typeHashZiplist}, text(ziplist(pair))),
		old("old_quicklist", plain(typeQuicklist, 2, ziplist(numbers), ziplist([]string{long, "end"}))),
	}
}

// text encodes a length-prefixed string.
func text(s string) []byte {
	if len(s) < 1<<6 {
		return append([]byte{byte(len(s))}, s...)
	}
	return append([]byte{length14Bits | byte(len(s)>>8), byte(len(s))}, s...)
}

// ziplist encodes elements as ziplist.c of Redis 6.2 does.
func ziplist(elements []string) string {
	var header [4 + 4 + 2]byte // the size, the offset of the last element, and the count
	b, before, tail := header[:], 0, len(header)
	for _, e := range elements {
		tail = len(b)
		if before < zipLongPrevious {
			b = append(b, byte(before))
		} else {
			b = binary.LittleEndian.AppendUint32(append(b, zipLongPrevious), uint32(before))
		}
		b = append(b, ziplistElement(e)...)
		before = len(b) - tail
	}
	b = append(b, zipEnd)
	binary.LittleEndian.PutUint32(b, uint32(len(b)))
	binary.LittleEndian.PutUint32(b[4:], uint32(tail))
	binary.LittleEndian.PutUint16(b[8:], uint16(len(elements)))
	return string(b)
}

func ziplistElement(s string) []byte {
	if n, err := strconv.ParseInt(s, 10, 64); err == nil && fmt.Sprint(n) == s {
		le := binary.LittleEndian.AppendUint64(nil, uint64(n))
		switch {
		case n >= 0 && n <= maxImmediate:
			return []byte{zipImmediate + byte(n)}
		case n >= -1<<7 && n < 1<<7:
			return append([]byte{zipInt8}, le[:1]...)
		case n >= -1<<15 && n < 1<<15:
			return append([]byte{zipInt16}, le[:2]...)
		case n >= -1<<23 && n < 1<<23:
			return append([]byte{zipInt24}, le[:3]...)
		case n >= -1<<31 && n < 1<<31:
			return append([]byte{zipInt32}, le[:4]...)
		}
		return append([]byte{zipInt64}, le...)
	}
	return text(s)
}

// zipmap encodes pairs as zipmap.c does, with a free byte after the first value.
func zipmap(pairs []string) string {
	b := []byte{byte(len(pairs) / 2)}
	for i := 0; i < len(pairs); i += 2 {
		b = append(append(b, byte(len(pairs[i]))), pairs[i]...)
		free := 0
		if i == 0 {
			free = 1
		}
		b = append(append(b, byte(len(pairs[i+1])), byte(free)), pairs[i+1]...)
		b = append(b, make([]byte, free)...)
	}
	return string(append(b, zipEnd))
}
