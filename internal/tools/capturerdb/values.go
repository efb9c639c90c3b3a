package main

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// value is a key to record. It is created by commands, which get the key as their first argument, or restored from an old payload.
type value struct {
	name     string
	commands [][]string
	old      []byte
}

func words(s string) []string { return strings.Fields(s) }

// numbered returns a command with n elements, in which # is replaced by the index.
func numbered(command, format string, n int) []string {
	out := []string{command}
	for i := range n {
		out = append(out, words(strings.ReplaceAll(format, "#", fmt.Sprint(i)))...)
	}
	return out
}

func values() []value {
	long := strings.Repeat("x", 70)
	of := func(name string, commands ...[]string) value { return value{name: name, commands: commands} }
	list := []value{
		of("empty", []string{"SET", ""}),
		of("int8", words("SET -128")),
		of("int16", words("SET 32767")),
		of("int32", words("SET -2147483648")),
		of("int64", words("SET 9223372036854775807")),
		of("no_int", words("SET 007")),
		of("raw", []string{"SET", "a short text"}),
		of("repeated", []string{"SET", strings.Repeat("abc", 100)}),
		of("english", []string{"SET", strings.Repeat("It was the best of times, it was the worst of times, ",
			3) + "it was the age of wisdom."}),
		of("incompressible", []string{"SET", "the quick brown fox jumps over a lazy dog"}),
		of("list", words("RPUSH a 1 -1 127 128 -4096 4095 -4097 32767 -32768 32768 8388607 -8388608 8388608 2147483647 2147483648 "+
			"-9223372036854775808 01"),
			[]string{"RPUSH", long, strings.Repeat("y", 63), strings.Repeat("z", 64), strings.Repeat("w", 5000)}),
		of("quicklist", numbered("RPUSH", "item-number-#-of-a-long-list", 500), []string{"RPUSH", strings.Repeat("big", 4000)},
			words("RPUSH tail")),
		of("intset16", words("SADD 3 1 2 -32768")),
		of("intset32", words("SADD 3 1 32768")),
		of("intset64", words("SADD 3 1 -2147483649")),
		of("set", words("SADD b a 1 300")),
		of("set_hashtable", []string{"SADD", long, "a"}),
		of("hash", words("HSET f 1 g two h -70000")),
		of("hash_hashtable", []string{"HSET", "f", long, "g", "2"}),
		of("hash_field_ttl", words("HSET f 1 g 2"), words("HPEXPIREAT 33000000000000 FIELDS 1 f")),
		of("hash_field_ttl_hashtable", []string{"HSET", "f", long, "g", "2"}, words("HPEXPIREAT 33000000000000 FIELDS 1 g")),
		of("zset", words("ZADD 1 a 1.5 b -inf c +inf d 3e100 e 0.1 f -7 g 4611686018427387904 h")),
		of("zset_skiplist", []string{"ZADD", "1", long, "2.25", "b", "-inf", "c", "-0", "zero"}),
		of("stream", words("XADD 1-1 f v g w"), words("XADD 2-1 f v2 g w2"), words("XADD 3-0 other 1"), words("XDEL 2-1")),
		of("stream_group", words("XADD 1-1 f v"), words("XADD 1-2 f v"), words("XADD IDMP p1 i1 * f idempotent")),
	}
	return append(list, older()...)
}

// older returns values in the formats of versions before 7.0.
func older() []value {
	pair := []string{"f", "1", "g", "a value that is a little longer"}
	numbers := []string{
		"0", "12", "13", "-1", "127", "-128", "128", "32767", "-8388608", "70000", "2147483647", "-9223372036854775808",
		"text",
	}
	scores := []string{"a", "1", "b", "2.5"}
	long := strings.Repeat("L", 300)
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
		old("old_list", plain(1, 3, "a", "b", "1")),
		old("old_set", plain(2, 3, "a", "b", "1")),
		old("old_zset_decimal", plain(3, 3, "a", "2.5", "b"), []byte{254}, text("c"), []byte{255}), // 254 is +inf, 255 is -inf
		old("old_hash", plain(4, 2, pair...)),
		old("old_zset_binary", plain(5, 1, "a"), binary.LittleEndian.AppendUint64(nil, math.Float64bits(2.5))),
		old("old_hash_zipmap", []byte{9}, text(zipmap(pair))),
		old("old_list_ziplist", []byte{10}, text(ziplist(numbers))),
		old("old_zset_ziplist", []byte{12}, text(ziplist(scores))),
		old("old_hash_ziplist", []byte{13}, text(ziplist(pair))),
		old("old_quicklist", plain(14, 2, ziplist(numbers), ziplist([]string{long, "end"}))),
	}
}

// text encodes a length-prefixed string.
func text(s string) []byte {
	if len(s) < 64 {
		return append([]byte{byte(len(s))}, s...)
	}
	return append([]byte{0x40 | byte(len(s)>>8), byte(len(s))}, s...)
}

// ziplist encodes elements as ziplist.c of Redis 6.2 does.
func ziplist(elements []string) string {
	var header [10]byte
	b, before, tail := header[:], 0, len(header)
	for _, e := range elements {
		tail = len(b)
		if before < 254 {
			b = append(b, byte(before))
		} else {
			b = binary.LittleEndian.AppendUint32(append(b, 254), uint32(before))
		}
		b = append(b, ziplistElement(e)...)
		before = len(b) - tail
	}
	b = append(b, 255)
	binary.LittleEndian.PutUint32(b, uint32(len(b)))
	binary.LittleEndian.PutUint32(b[4:], uint32(tail))
	binary.LittleEndian.PutUint16(b[8:], uint16(len(elements)))
	return string(b)
}

func ziplistElement(s string) []byte {
	if n, err := strconv.ParseInt(s, 10, 64); err == nil && fmt.Sprint(n) == s {
		le := binary.LittleEndian.AppendUint64(nil, uint64(n))
		switch {
		case n >= 0 && n <= 12:
			return []byte{0xf1 + byte(n)}
		case n >= -1<<7 && n < 1<<7:
			return append([]byte{0xfe}, le[:1]...)
		case n >= -1<<15 && n < 1<<15:
			return append([]byte{0xc0}, le[:2]...)
		case n >= -1<<23 && n < 1<<23:
			return append([]byte{0xf0}, le[:3]...)
		case n >= -1<<31 && n < 1<<31:
			return append([]byte{0xd0}, le[:4]...)
		}
		return append([]byte{0xe0}, le...)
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
	return string(append(b, 255))
}
