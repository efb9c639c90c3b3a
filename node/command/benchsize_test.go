package command

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/node/internal/stats"
)

// sizedCommands run on the keys of [fillSized]. MID stands for the number of the middle element, and ; joins commands that undo each other.
var sizedCommands = []string{
	"INCR {b}n", "APPEND {b}n 0;DEL {b}n", "SETRANGE {b}bits 5 x",
	"BITCOUNT {b}bits", "BITPOS {b}bits 1 6", "BITOP XOR {b}out {b}bits {b}bits", "BITOP ONE {b}out {b}bits {b}bits",
	"HGET {b}hash fMID", "HSET {b}hash fMID v", "HGETALL {b}hash", "HRANDFIELD {b}hash 5", "HSCAN {b}hash 0 COUNT 100",
	"HEXPIRE {b}hash 999 FIELDS 1 f7", "HGET {b}smallhash f7", "HSET {b}smallhash f7 v", "HGETALL {b}smallhash",
	"LRANGE {b}list 0 99", "LINDEX {b}list MID", "LSET {b}list MID mMID", "LPOS {b}list mMID", "LMOVE {b}list {b}list LEFT RIGHT",
	"LINSERT {b}list BEFORE mMID x;LREM {b}list 1 x", "SORT {b}list ALPHA LIMIT 0 10",
	"SISMEMBER {b}set mMID", "SRANDMEMBER {b}set 5", "SMEMBERS {b}set", "SINTERCARD 2 {b}set {b}even",
	"SUNIONSTORE {b}out {b}set {b}even", "SDIFFSTORE {b}out {b}set {b}even",
	"ZRANK {b}zset mMID", "ZRANGE {b}zset 0 99 WITHSCORES", "ZRANGEBYSCORE {b}zset -inf +inf LIMIT MID 10", "ZCOUNT {b}zset 5 MID",
	"ZINCRBY {b}zset 1 m7", "ZRANDMEMBER {b}zset 5", "ZUNIONSTORE {b}out 2 {b}zset {b}even",
	"ZINCRBY {b}smallzset 1 m7", "ZRANGE {b}smallzset 0 -1",
	"GEOSEARCH {b}geo FROMLONLAT 10 0.1 BYRADIUS 20 km", "GEOSEARCH {b}geo FROMLONLAT 10 0.1 BYRADIUS 20 km ASC",
	"XRANGE {b}stream MID + COUNT 100", "XPENDING {b}stream g", "XAUTOCLAIM {b}stream g d 0 MID COUNT 10", "XINFO STREAM {b}stream",
	"PFADD {b}hll e5", "PFCOUNT {b}hll {b}hll", "PFMERGE {b}merged {b}hll",
	"SINTER {b}ints {b}ints", "SORT {b}ints", "DUMP {b}ints", "COPY {b}list {b}out REPLACE", "COPY {b}bits {b}out REPLACE",
	"MEMORY USAGE {b}smallhash", "MEMORY STATS", "LATENCY HISTOGRAM",
	"COPY {b}zset {b}out REPLACE", "DUMP {b}zset", "DUMP {b}list", "MEMORY USAGE {b}hash",
	"SCAN 0 COUNT 100", "KEYS *k1*", "RANDOMKEY", "INFO", "INFO memory", "INFO stats",
	"CLUSTER SLOTS", "CLUSTER SHARDS", "CLUSTER NODES", "COMMAND", "CONFIG GET *", "CLIENT LIST", "PUBLISH c m",
}

// fillSized writes n strings, values of n elements, and small values of a hundredth of that.
func fillSized(r *rig, n int) {
	run := func(format string, args ...any) { r.eval(strings.Fields(fmt.Sprintf(format, args...))...) }
	for i := range n {
		run("SET {b%d}k1 v EX 9999", i) // half of the slots are the node's
		run("RPUSH {b}list m%d", i)
		run("SADD {b}set m%d", i)
		run("SADD {b}even m%d", 2*i)
		run("SADD {b}ints %d", i/20)
		run("HSET {b}hash f%d v", i)
		run("HSET {b}smallhash f%d v", i/100)
		run("ZADD {b}zset %d m%[1]d", i)
		run("ZADD {b}smallzset %d m%[1]d", i/100)
		run("XADD {b}stream %d-0 f v", i+1)
		run("PFADD {b}hll e%d", i)
		run("GEOADD {b}geo %g %g m%d", float64(i%360)/10, float64(i/360)/100, i)
	}
	run("SETBIT {b}bits %d 1", 80*n)
	run("XGROUP CREATE {b}stream g 0")
	run("XREADGROUP GROUP g c STREAMS {b}stream >")
}

// BenchmarkSized runs commands of every kind on a small keyspace and on one ten times larger.
func BenchmarkSized(b *testing.B) {
	for _, n := range []int{1000, 10_000} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			r := newRig(b)
			r.e.SetOwnHeap(true)
			fillSized(r, n)
			for _, text := range sizedCommands {
				b.Run(strings.ReplaceAll(text, "{b}", ""), func(b *testing.B) { r.repeat(b, strings.ReplaceAll(text, "MID", fmt.Sprint(n/2))) })
			}
		})
	}
}

func (r *rig) repeat(b *testing.B, text string) {
	var work [][][]byte
	for command := range strings.SplitSeq(text, ";") {
		work = append(work, bytesOf(strings.Fields(command)))
	}
	c := r.client("a")
	b.ReportAllocs()
	for b.Loop() {
		c.Out = c.Out[:0]
		for _, argv := range work {
			r.e.Execute(c, argv)
		}
		r.settle()
	}
	if len(c.Out) == 0 || c.Out[0] == '-' {
		b.Fatalf("answers %q", c.Out)
	}
}

// BenchmarkSmallValues writes keys of five elements and of fifty, and reports the heap that each keeps alive.
func BenchmarkSmallValues(b *testing.B) {
	const keys = 10_000
	for _, kind := range [][2]string{{"RPUSH", "m%d"}, {"SADD", "%d"}, {"HSET", "f%d v"}, {"ZADD", "%d m%[1]d"}} {
		for _, n := range []int{5, 50} {
			b.Run(fmt.Sprint(kind[0], "/", n), func(b *testing.B) {
				argv := []string{kind[0], "key"}
				for i := range n {
					argv = append(argv, strings.Fields(fmt.Sprintf(kind[1], i))...)
				}
				r := newRig(b)
				runtime.GC()
				before := stats.UsedMemory()
				for b.Loop() {
					r.eval("FLUSHALL")
					for i := range keys {
						argv[1] = fmt.Sprint("{b}", i)
						r.eval(argv...)
					}
				}
				runtime.GC()
				b.ReportMetric(float64(stats.UsedMemory()-before)/float64(r.e.DB.Len()), "B/key")
			})
		}
	}
}
