package command

import (
	"fmt"
	"testing"

	"github.com/slotdiff/slotdiff/node/asm"
	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// BenchmarkImport applies a source's stream of small keys.
func BenchmarkImport(b *testing.B) {
	const keys = 10_000
	var stream []byte
	for i := range keys {
		stream = resp.AppendCommandStrings(stream, "SET", fmt.Sprintf("{a}:%d", i), "0123456789")
	}
	for range b.N {
		b.StopTimer()
		r := newRig(b)
		r.run(`x CLUSTER SETSLOT 866 STABLE => +OK`)
		r.run(`x CLUSTER SETSLOT 12182 STABLE => +OK`)
		var slots slot.Set
		slots.Add(slot.Of([]byte("a")))
		if _, reason := r.e.migration.Import(r.e.clock.Mono.Ms(), &slots); reason != "" {
			b.Fatal(reason)
		}
		r.e.migration.Tasks()[0].State = asm.AccumulateBuffer
		b.StartTimer()
		for part := stream; len(part) > 0; {
			n := min(len(part), 256<<10)
			r.e.applySource(asm.Snapshot, part[:n])
			part = part[n:]
		}
		if r.e.DB.Len() != keys {
			b.Fatalf("%d keys", r.e.DB.Len())
		}
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/keys, "ns/key")
}
