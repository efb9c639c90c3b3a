package evidence

import (
	"testing"

	"github.com/slotdiff/slotdiff/harness/evidence/overview"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

func TestMergeNeedsTheRestOfBothFuzzers(t *testing.T) {
	swarm, bus := overview.Episodes{Next: 4, End: 10}, overview.Episodes{Fuzzer: "bus", Next: 1, End: 2}
	stopped := &Summary{Interrupted: true, ExitCode: outcome.ExitNothing, Episodes: &swarm, BusEpisodes: &bus}
	stopped.LeftOut = []string{swarm.Shortfall(), bus.Shortfall()}
	rest := &Summary{Episodes: &overview.Episodes{First: 4, Next: 10, End: 10}}
	for _, left := range []int{1, 0} {
		var merged Summary
		sumUp(&merged, []*shard{{Summary: rest}, {Summary: stopped}}, nil)
		if merged.Interrupted != (left > 0) || len(merged.LeftOut) != left {
			t.Errorf("exit code %d, left out: %q", merged.ExitCode, merged.LeftOut)
		}
		rest.BusEpisodes = &overview.Episodes{Fuzzer: "bus", First: 1, Next: 2, End: 2}
	}
}

func TestMergeCompletesARunThatWasInterruptedInItsSwarm(t *testing.T) {
	stopped := &Summary{Interrupted: true, ExitCode: outcome.ExitNothing, Episodes: &overview.Episodes{Next: 4, End: 10, Later: []uint64{6}}}
	stopped.LeftOut = []string{stopped.Episodes.Shortfall()}
	for rest, complete := range map[*overview.Episodes]bool{
		{First: 4, Next: 10, End: 10}: true, {First: 5, Next: 10, End: 10}: false, {First: 10, Next: 20, End: 20}: false,
		{First: 4, Next: 10, End: 10, TakenOver: []uint64{6}}: true, {First: 4, Next: 10, End: 10, TakenOver: []uint64{6, 7}}: false,
	} {
		var merged Summary
		sumUp(&merged, []*shard{{Summary: &Summary{Episodes: rest}}, {Summary: stopped}}, nil)
		if merged.Interrupted == complete || (merged.ExitCode == outcome.ExitOK) != complete || (len(merged.LeftOut) == 0) != complete {
			t.Errorf("%+v: exit code %d, left out: %q", rest, merged.ExitCode, merged.LeftOut)
		}
	}
}
