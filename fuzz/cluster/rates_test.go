//go:build slow

package cluster

import (
	"context"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/cluster/live"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/sim"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/tests/ratetest"
)

func TestErrorRatesOfSchedules(t *testing.T) {
	for _, check := range []record.Check{record.Crash, record.Converges} {
		ratetest.Check(t, 200, func(t *testing.T, reference, target *ratetest.Build) bool {
			e := fakeEngine(0)
			e.oracle.Reference, e.opts.Schedule = true, &sim.Schedule{Nodes: 3}
			e.run = func(_ context.Context, _ *sim.Schedule, side live.Side, _ live.Options) (*record.Run, error) {
				if map[bool]*ratetest.Build{true: reference, false: target}[side.Reference].Fails() {
					return &record.Run{Violations: []*record.Violation{record.Violated(check, "gone", "")}}, nil
				}
				return &record.Run{Complete: true}, nil
			}
			_, found, err := e.Episode(t.Context(), 1)
			if err != nil {
				t.Fatal(err)
			}
			g, err := triage.New(triage.Options{ReferenceKind: refkind.OtherBuild}).Add(t.Context(), found[len(found)-1])
			if err != nil {
				t.Fatal(err)
			}
			return g.Outcome() == outcome.Different
		})
	}
}
