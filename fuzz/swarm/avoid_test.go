package swarm

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/input/avoid"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/input/subject"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/internal/longtest"
)

// crashingAt is a build whose master crashes at a command, which is then the open request of a client.
func crashingAt(command string) *pool {
	return &pool{run: func(t *trace.Trace, _ drive.Options) *drive.Result {
		at := slices.IndexFunc(t.Steps, func(s trace.Step) bool { return s.Is(command) })
		if len(t.Steps) <= subject.FewSteps { // the traces of the table would give the trigger away
			at = -1
		}
		res := resultWith(t, at >= 0, &record.Violation{Check: record.Crash, Cause: "signal 11", Detail: "master ends"})
		res.Complete, res.Clients = at < 0, []drive.Client{{Node: trace.Master, Waiting: at + 1}}
		return res
	}}
}

// There is no time for a reduction. Only a crash of both builds thins the traces, and the steps that they lose are counted.
func TestSearchGetsPastOldCrashes(t *testing.T) {
	longtest.Slow(t)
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
		if held := sum.Totals.Held[avoid.HeldAs]; (held > 0) != old {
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
	odd := func(tr *trace.Trace) *record.Violation {
		return map[bool]*record.Violation{true: crashIn("old")}[slices.ContainsFunc(tr.Steps, func(s trace.Step) bool { return s.Is("ZADD", "odd") })]
	}
	dir := t.TempDir()
	night(t, dir, 1, odd, traceOf("ZADD odd 1 a"))
	sum := night(t, dir, 2, either(odd, failsOn(crashIn("f"), "ZADD")), nil)
	wantNight(t, sum, "1 new, 0 fixed, 1 open", 1)
	var text strings.Builder
	if err := sum.WriteText(&text); err != nil || !strings.Contains(text.String(), "because of bugs that are documented or already found: ZADD") {
		t.Errorf("%v\n%s", err, &text)
	}
}

// A gate meets a regression of one episode in 90 beside an inherited crash of the same command, in one episode of 14.
func TestRegressionBesideAnInheritedCrash(t *testing.T) {
	longtest.Skip(t)
	isZADD := func(s trace.Step) bool { return s.Is("ZADD") }
	onKey := func(key string) model {
		return func(tr *trace.Trace) *record.Violation {
			return map[bool]*record.Violation{true: crashIn(key)}[slices.ContainsFunc(tr.Steps, func(s trace.Step) bool { return s.Is("ZADD", key) })]
		}
	}
	share, menu := 0.0, engineOf(nil, nil, false).menu
	for seed := range uint64(200) {
		if tr, _ := menu.Trace(seed); slices.ContainsFunc(tr.Steps, isZADD) {
			share += 1.0 / 200
		}
	}
	caught := 0
	for seed := range uint64(20) {
		e, random := engineOf(onKey("old"), nil, true), rand.New(rand.NewPCG(seed, 0))
		e.target = &pool{run: func(tr *trace.Trace, o drive.Options) *drive.Result {
			if at := slices.IndexFunc(tr.Steps, isZADD); o.Queued && at >= 0 {
				if x := random.Float64() * share; x < 1.0/90+1.0/14 {
					tr.Steps[at].Args = []string{"ZADD", map[bool]string{true: "new", false: "old"}[x < 1.0/90], "1", "a"}
				}
			}
			res, _ := either(onKey("old"), onKey("new")).Run(t.Context(), tr, o) // a model has no errors
			return res
		}}
		if runCampaign(t, e, false, func(o *campaign.Options) { o.Seed, o.Execs, o.UntilFinding = seed, 400, true }).ExitCode == 1 {
			caught++
		}
	}
	t.Logf("caught with %d of 20 seeds", caught)
	if caught < 18 {
		t.Fail()
	}
}
