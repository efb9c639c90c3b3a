package evidence

import (
	"testing"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/harness/overview"
)

func TestMergeCompletesARunThatWasInterruptedInItsSwarm(t *testing.T) {
	stopped := &Summary{Interrupted: true, ExitCode: verdict.ExitUsage, Episodes: &overview.Episodes{Next: 4, End: 10}}
	stopped.LeftOut = []string{stopped.Episodes.Shortfall()}
	for rest, complete := range map[overview.Episodes]bool{
		{First: 4, Next: 10, End: 10}: true, {First: 5, Next: 10, End: 10}: false, {First: 10, Next: 20, End: 20}: false,
	} {
		var merged Summary
		sumUp(&merged, []*shard{{Summary: &Summary{Episodes: &rest}}, {Summary: stopped}})
		if merged.Interrupted == complete || (merged.ExitCode == verdict.ExitOK) != complete || (len(merged.LeftOut) == 0) != complete {
			t.Errorf("%+v: exit code %d, left out: %q", rest, merged.ExitCode, merged.LeftOut)
		}
	}
}
