package command

import (
	"fmt"
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/node/asm"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// BenchmarkCommand runs what `slotdiff bench node` sends, without sockets.
func BenchmarkCommand(b *testing.B) {
	const keys = 100_000
	for _, bm := range []struct {
		name string
		argv func(i int) []string
	}{
		{"SET", func(i int) []string { return []string{"SET", fmt.Sprintf("{b}%012d", i), "xxx"} }},
		{"GET", func(i int) []string { return []string{"GET", fmt.Sprintf("{b}%012d", i)} }},
		{"LPUSH", func(int) []string { return []string{"LPUSH", "{b}list", "xxx"} }},
		{"RPUSH", func(int) []string { return []string{"RPUSH", "{b}tail", "xxx"} }},
		{"ZADD", func(i int) []string {
			return []string{"ZADD", "{b}zset", fmt.Sprint(i * 7919 % 1000), fmt.Sprint("element:", i*7919%keys)}
		}},
		{"XADD", func(int) []string { return []string{"XADD", "{b}stream", "*", "myfield", "xxx"} }},
	} {
		b.Run(bm.name, func(b *testing.B) {
			r := newRig(b)
			c := r.client("a")
			work := make([][][]byte, keys)
			for i := range work {
				work[i] = bytesOf(bm.argv(i))
			}
			b.ReportAllocs()
			for i := 0; b.Loop(); i++ {
				if c.Out = c.Out[:0]; i%64 == 0 { // a new event loop iteration
					r.e.TakeDirty()
				}
				r.e.Execute(c, work[i%keys])
			}
			if len(c.Out) == 0 || c.Out[0] == '-' {
				b.Fatalf("answers %q", c.Out)
			}
		})
	}
}

// BenchmarkImport applies a source's stream of small keys.
func BenchmarkImport(b *testing.B) {
	const keys = 10_000
	var stream []byte
	for i := range keys {
		stream = resp.AppendCommandStrings(stream, "SET", fmt.Sprintf("{a}:%d", i), "0123456789")
	}
	for range b.N {
		b.StopTimer()
		r := migrationRig(b)
		r.importing("a", asm.AccumulateBuffer)
		b.StartTimer()
		for part := range slices.Chunk(stream, 256<<10) {
			r.e.applySource(asm.Snapshot, part)
		}
		if r.e.DB.Len() != keys {
			b.Fatalf("%d keys", r.e.DB.Len())
		}
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/keys, "ns/key")
}
