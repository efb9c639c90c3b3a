package main

import (
	"fmt"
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

// values has each encoding of each type. The numbers and lengths are those at which an encoding needs another byte.
func values() []value {
	long := strings.Repeat("x", 70) // an element over 64 bytes turns a listpack into a hash table or a skip list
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
