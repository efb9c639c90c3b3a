package swarm

import (
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/swarm/internal/drive"
	"github.com/slotdiff/slotdiff/internal/fuzz/trace"
)

// crashingAt is a build whose master crashes at a command, which is then the open request of a client.
func crashingAt(command string) *pool {
	return &pool{run: func(t *trace.Trace, _ drive.Options) *drive.Result {
		at := slices.IndexFunc(t.Steps, func(s trace.Step) bool { return s.Is(command) })
		if len(t.Steps) <= fewCommands { // the traces of the table would give the trigger away
			at = -1
		}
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
		e.target = &pool{run: func(tr *trace.Trace, o drive.Options) *drive.Result {
			res := crashingAt("MULTI").run(tr, o)
			if o.Queued && !res.Complete {
				crashes[old]++
			}
			return res
		}}
		if old {
			e.reference = crashingAt("MULTI")
		}
		sum := runCampaign(t, e, false, func(o *campaign.Options) { o.Triage.ReduceBudget = -1 })
		if held := sum.Totals.Held[heldAs]; (held > 0) != old {
			t.Errorf("the reference has it: %v; %d steps are held back", old, held)
		}
	}
	if 2*crashes[true] > crashes[false] {
		t.Errorf("%d episodes crash, and %d if no trace is thinned", crashes[true], crashes[false])
	}
}

// Both builds crash on one odd ZADD, and the target on every ZADD.
func TestOpenBugDoesNotHideItsCommand(t *testing.T) {
	t.Parallel()
	odd := func(tr *trace.Trace) *drive.Violation {
		return map[bool]*drive.Violation{true: crashIn("old")}[slices.ContainsFunc(tr.Steps, func(s trace.Step) bool { return s.Is("ZADD", "odd") })]
	}
	dir := t.TempDir()
	night(t, dir, 1, odd, traceOf("ZADD odd 1 a"))
	sum := night(t, dir, 2, either(odd, failsOn(crashIn("f"), "ZADD")), nil)
	wantNight(t, sum, "1 new, 0 fixed, 1 open", 1)
	var text strings.Builder
	if err := sum.WriteText(&text); err != nil || !strings.Contains(text.String(), "because of known bugs: ZADD") {
		t.Errorf("%v\n%s", err, &text)
	}
}
