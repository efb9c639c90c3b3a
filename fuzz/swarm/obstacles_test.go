package swarm

import (
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/swarm/internal/drive"
	"github.com/slotdiff/slotdiff/internal/fuzz/trace"
)

// crashingAt is a build whose master crashes at a command, which is then the open request of a client.
func crashingAt(command string) *pool {
	return &pool{run: func(t *trace.Trace, _ drive.Options) *drive.Result {
		at := slices.IndexFunc(t.Steps, func(s trace.Step) bool { return s.Is(command) })
		res := resultWith(t, at >= 0, &drive.Violation{Check: drive.Crash, Cause: "signal 11", Detail: "master ends"})
		res.Complete, res.Clients = at < 0, []drive.Client{{Node: trace.Master, Waiting: at + 1}}
		return res
	}}
}

// There is no time for a reduction. Only a crash of both builds thins the traces, and the steps that they lose are counted.
func TestSearchGetsPastOldCrashes(t *testing.T) {
	t.Parallel()
	crashes := map[bool]int{}
	for _, old := range []bool{false, true} {
		e := engineOf(sound, nil, true)
		e.target, e.ReduceBudget = crashingAt("MULTI"), 0
		e.table = nil // its traces with MULTI would give the trigger away
		if old {
			e.reference = crashingAt("MULTI")
		}
		sum := runCampaign(t, e, false)
		if held := sum.Totals.Held[heldAs]; (held > 0) != old {
			t.Errorf("the reference has it: %v; %d steps are held back", old, held)
		}
		crashes[old] = int(sum.Totals.Episodes) - e.obstacles.complete
	}
	if 2*crashes[true] > crashes[false] {
		t.Errorf("%d episodes crash, and %d if no trace is thinned", crashes[true], crashes[false])
	}
}

// This is what thinning misses: a new bug that needs a suspect is met in an eighth of the traces, until complete episodes clear that.
func TestSuspectsAreStillDrawn(t *testing.T) {
	var o obstacles
	wantKept := func(least, most int) {
		t.Helper()
		kept := 0
		for seed := range uint64(1000) {
			if !slices.Contains(o.draw(seed), "SORT") {
				kept++
			}
		}
		if kept < least || kept > most {
			t.Errorf("after %d ended and %d complete episodes, %d of 1000 traces keep it", o.ended, o.complete, kept)
		}
	}
	pass := func(n int) {
		for range n {
			o.pass(map[string]bool{"SORT": true})
		}
	}
	o.blame([]string{"SORT"})
	o.blame(nil)
	wantKept(1000, 1000)
	o.blame(nil)
	wantKept(95, 155)
	pass(6)
	wantKept(450, 550)
	pass(10)
	wantKept(1000, 1000)
}
