package execute

import (
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/harness/step/plan"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/oracle/faketest"
	"github.com/slotdiff/slotdiff/tests/casetest"
)

// BenchmarkLockstep measures one command on both sides: sent, read, folded, masked and compared, with every invariant checked. The servers
// are in-process fakes, so it measures only the harness.
func BenchmarkLockstep(b *testing.B) {
	c := verb.Parse(casetest.Parse(b, "bench/step.case", "node a\n----\nok\n\na SET foo bar\n----\n+OK\n\na GET foo\n----\n\"bar\"\n"))
	oracle := SideConfig{Role: verdict.Oracle, Driver: &faketest.Driver{Product: "redis"}}
	target := SideConfig{Role: verdict.Target, Driver: &faketest.Driver{Product: "redis"}}
	for _, mode := range []struct {
		name  string
		sides []SideConfig
	}{{"one-side", []SideConfig{target}}, {"two-sides", []SideConfig{oracle, target}}} {
		b.Run(mode.name, func(b *testing.B) {
			l := New(c, plan.TraitsOf(c), Config{Sides: mode.sides, Seed: 1})
			defer l.Close(b.Context(), Ending{})
			for _, s := range l.sides {
				s.trace = nil // otherwise the trace of a million steps would be measured too
			}
			for _, st := range c.Steps[:2] {
				l.Step(b.Context(), "", st)
			}
			b.ReportAllocs()
			for b.Loop() {
				if step, _ := l.Step(b.Context(), "", c.Steps[2]); step.Faulty() || !slices.Equal(step.Target.Lines, step.Want) {
					b.Fatalf("%+v", step.Target)
				}
			}
		})
	}
}
