package runner

import (
	"testing"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/test/casetest"
	"github.com/slotdiff/slotdiff/oracle/faketest"
)

// BenchmarkLockstep measures one command on both sides: sent, read, folded, masked and compared, with every invariant checked. The servers
// are in-process fakes, so it measures only the harness.
func BenchmarkLockstep(b *testing.B) {
	c := casetest.Parse(b, "bench/step.case", header+setGet)
	steps := Read(c)
	for _, mode := range []struct {
		name  string
		sides int
	}{{"one-side", 1}, {"two-sides", 2}} {
		b.Run(mode.name, func(b *testing.B) {
			r := &run{c: c, res: &verdict.Result{}}
			for _, w := range []verdict.Source{verdict.Target, verdict.Oracle}[:mode.sides] {
				s := newSide(w, &faketest.Driver{Product: "redis"}, Config{Seed: 1}, nil, nil)
				s.trace = nil // otherwise the trace of a million steps would be measured too
				r.sides = append(r.sides, s)
				defer s.close()
			}
			for i := range steps[:2] {
				r.lockstep(b.Context(), "", steps[i])
			}
			b.ReportAllocs()
			for b.Loop() {
				step := r.lockstep(b.Context(), "", steps[2])
				if v := judgeStep(step); step.Target.Fault != nil || v != verdict.Pass {
					b.Fatalf("%s: %+v", v, step.Target)
				}
			}
		})
	}
}
