package swarm

import (
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/input/subject"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/draw"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
)

// This file tests what a gate spends on reruns.

func TestGateReducesOnlyWhatItCanAvoid(t *testing.T) {
	t.Parallel()
	for clocks, want := range map[draw.Clocks]bool{draw.MostlyVirtual: false, draw.OnlyReal: true} {
		old, long := failsOn(crashIn("f"), "LPOS"), padded("LPOS k a")
		var reduces atomic.Bool
		e := engineOf(old, func(tr *trace.Trace) *record.Violation {
			if len(tr.Steps) < len(long.Steps) && old(tr) != nil {
				reduces.Store(true)
			}
			return old(tr)
		}, true)
		e.opts.Seeded, e.menu.Clocks = true, clocks
		tri := triageOf(e)
		for range 4 {
			g, err := tri.Add(t.Context(), triage.Candidate{Failure: e.failureOf(sighting{resultWith(long, true, crashIn("f")), crashIn("f")})})
			if err != nil || g.Outcome() != outcome.Inherited {
				t.Fatalf("%+v, %v", g, err)
			}
		}
		if reduces.Load() != want {
			t.Errorf("clocks %v: the fourth hit is reduced: %v", clocks, !want)
		}
	}
}

// The crash comes in no rerun of its own trace. The last row is what the shorter look at the cluster's history misses.
func TestHistoryReopensAnInheritedFailureOnlyByAHit(t *testing.T) {
	t.Parallel()
	crash := crashIn("f")
	withHistory := failsOn(crash, "HSET", "LPOS")
	late := func() model {
		var runs atomic.Int32
		return func(tr *trace.Trace) *record.Violation {
			return map[bool]*record.Violation{true: crash}[withHistory(tr) != nil && runs.Add(1) > 6]
		}
	}
	for name, row := range map[string]struct {
		target     model
		isOldStack bool
		want       outcome.Outcome
	}{
		"an old stack that stays away":      {sound, true, outcome.Inherited},
		"an old stack that the history has": {withHistory, true, outcome.Different},
		"a new stack that comes late":       {late(), false, outcome.Different},
		"an old stack that comes late":      {late(), true, outcome.Inherited},
	} {
		var referenceRuns atomic.Int32
		e := engineOf(func(*trace.Trace) *record.Violation {
			referenceRuns.Add(1)
			return nil
		}, row.target, true)
		if row.isOldStack {
			e.register.Reference.Add(t.Context(), crash.Signature(), "")
		}
		res := resultWith(traceOf(slices.Repeat([]string{"LPOS k a"}, 20)...), true, crash)
		res.History = []*trace.Trace{traceOf("HSET k a b")}
		g, err := triageOf(e).Add(t.Context(), triage.Candidate{Failure: e.failureOf(sighting{res, crash})})
		if err != nil || g.Outcome() != row.want {
			t.Fatalf("%s: %+v, %v", name, g, err)
		}
		if row.want == outcome.Inherited && referenceRuns.Load() >= 2*judge.LoneReruns { // those of two trials
			t.Errorf("%s: %d runs of the reference", name, referenceRuns.Load())
		}
	}
}

func TestRerunsOfAGateHaveFewServers(t *testing.T) {
	t.Parallel()
	for name, row := range map[string]struct {
		setup trace.Setup
		want  int32
	}{
		"one node":     {trace.Setup{Nodes: trace.Shapes[0]}, 24},
		"two nodes":    {trace.Setup{Nodes: trace.Shapes[1]}, 24},
		"with threads": {trace.Setup{Nodes: trace.Shapes[1], Start: [][2]string{{"io-threads", "4"}}}, 12},
	} {
		synctest.Test(t, func(t *testing.T) {
			var servers atomic.Int32
			ended := make(chan struct{})
			defer close(ended)
			waiting := func(tr *trace.Trace) *record.Violation {
				servers.Add(int32(len(tr.Nodes)))
				<-ended
				return nil
			}
			e := engineOf(waiting, waiting, true)
			e.Parallel = 4
			e.Adjust(&campaign.Options{KeepSearching: true})
			for range 30 {
				go func() { // a model has no errors
					_, _, _ = e.asInput(&trace.Trace{Setup: row.setup}).Run(t.Context(), subject.Request{Target: true, Reference: true})
				}()
			}
			synctest.Wait()
			if got := servers.Load(); got != row.want {
				t.Errorf("%s: %d servers at once, want %d", name, got, row.want)
			}
		})
	}
}

func TestChangeIsRerunOnBothBuildsAtOnce(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var reruns atomic.Int32
		goOn := make(chan struct{})
		answering := func(reply string) *store {
			return &store{patches: map[string]patch{"GET": func(c call) string {
				if c.seed != 1 {
					reruns.Add(1)
					<-goOn
				}
				return reply
			}}}
		}
		e := gateOf(answering(":1"), answering(":2"), nil)
		c, _ := e.runBoth(t.Context(), traceOf("GET {b}k").InVirtualTime(1)) // a store has no errors
		m, _ := e.compare(t.Context(), c.target, c.reference, new(campaign.Stats))
		m.Done = func() {}
		go func() {
			synctest.Wait()
			if got := reruns.Load(); got != 2 {
				t.Errorf("%d reruns at once, want one of each build", got)
			}
			close(goOn)
		}()
		if g, err := triage.New(triage.Options{ReferenceKind: refkind.OtherBuild}).Add(t.Context(), triage.Candidate{Mismatch: m}); err != nil || g == nil {
			t.Errorf("the change is not filed: %v", err)
		}
	})
}
