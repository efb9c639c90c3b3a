package load

import (
	"crypto/sha1"
	"fmt"

	"github.com/slotdiff/slotdiff/wire/resp"
)

// Keys is the size of the keyspace for commands that pick a key.
const Keys = 100_000

// Command is a request that clients send repeatedly. All its replies have the same first byte and number of lines.
type Command struct {
	Name  string
	args  func(i uint64) []string // i is any number
	first byte
	lines int
}

// Commands are the commands that can be measured.
var Commands = []Command{
	{"SET", func(i uint64) []string { return []string{"SET", Key(i), Value} }, '+', 1},
	{"GET", func(i uint64) []string { return []string{"GET", Key(i)} }, '$', 2},
	{"MSET", mset, '+', 1},
	{"LPUSH", func(uint64) []string { return []string{"LPUSH", "mylist", Value} }, ':', 1},
	{"ZADD", func(i uint64) []string {
		return []string{"ZADD", "myzset", fmt.Sprint(i % 1000), fmt.Sprint("element:", i%Keys)}
	}, ':', 1},
	{"XADD", func(uint64) []string { return []string{"XADD", "mystream", "*", "myfield", Value} }, '$', 2},
	{"EVALSHA-LIMITER", func(i uint64) []string { return []string{"EVALSHA", limiter.sha, "1", "rate:" + Key(i), "100", "60"} }, ':', 1},
	{"EVALSHA-LOOP", func(uint64) []string { return []string{"EVALSHA", loop.sha, "0", "1000"} }, ':', 1},
}

// script is what an EVALSHA of Commands runs. Reset loads it.
type script struct{ text, sha string }

func newScript(text string) script { return script{text, fmt.Sprintf("%x", sha1.Sum([]byte(text)))} }

var (
	// limiter allows ARGV[1] requests in a window of ARGV[2] seconds, and returns how many are left.
	limiter = newScript(`local limit, window = tonumber(ARGV[1]), tonumber(ARGV[2])
local count = redis.call('INCR', KEYS[1])
if count == 1 then redis.call('EXPIRE', KEYS[1], window) end
if count > limit then return -redis.call('TTL', KEYS[1]) end
return limit - count`)

	// loop only computes, for ARGV[1] rounds.
	loop = newScript(`local sum, seen = 0, {}
for i = 1, tonumber(ARGV[1]) do
  local k = i % 16 + 1
  seen[k] = (seen[k] or 0) + 1
  if i % 3 == 0 then sum = sum + i * seen[k] else sum = sum - math.floor(i / 2) end
end
return sum`)
)

// Key is a key of 16 bytes.
func Key(i uint64) string { return fmt.Sprintf("key:%012d", i%Keys) }

// Value is the value of every key.
const Value = "xxx"

// mset sets ten keys of one slot.
func mset(i uint64) []string {
	args := []string{"MSET"}
	for k := range 10 {
		args = append(args, fmt.Sprintf("{%06d}:%d", i%(Keys/10), k), Value)
	}
	return args
}

// batch returns one pipeline of commands in RESP.
func (c *Command) batch(pipeline int, next func() uint64) (b []byte) {
	for range pipeline {
		b = resp.AppendCommandStrings(b, c.args(next())...)
	}
	return b
}
