package cluster

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/cluster/live"
	"github.com/slotdiff/slotdiff/fuzz/cluster/plan"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/sim"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/faketest"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/tests/fuzztest"
)

// fakeEngine has a target that fails whenever n3 is upgraded. The oracle does so from its run number oracleFrom on.
func fakeEngine(oracleFrom int) *Engine {
	e := &Engine{opts: Options{Plan: plan.Options{Shards: 3, Replicas: 1, Upgrade: true}}, target: live.Side{New: &live.Server{}}}
	e.register, e.referenceKind = register.New(), refkind.Trusted
	e.room = semaphore.NewWeighted(12)
	e.Replay = func(path string) string { return "replay " + path }
	oracleRuns := make(chan struct{}, oracleFrom)
	e.run = func(_ context.Context, s *sim.Schedule, side live.Side, _ live.Options) (*record.Run, error) {
		run := &record.Run{Complete: true, Events: make([]record.Event, len(s.Events))}
		if side.New == nil {
			select {
			case oracleRuns <- struct{}{}:
				return run, nil
			default:
			}
		}
		if strings.Contains(string(marshal(s)), "upgrade host=n3") {
			v := record.Violated(record.Integrity, "broken", "<b>").When(1500 * time.Millisecond)
			v.Step = len(s.Events)
			run.Violations = append(run.Violations, v)
		}
		return run, nil
	}
	return e
}

func investigate(t *testing.T, e *Engine) *triage.Finding {
	t.Helper()
	return investigateWith(t, e, false)
}

func investigateWith(t *testing.T, e *Engine, onlyNew bool) *triage.Finding {
	t.Helper()
	_, found, err := e.Episode(t.Context(), 1)
	if err != nil || len(found) != 1 {
		t.Fatalf("%d candidates, %v", len(found), err)
	}
	t.Chdir(t.TempDir())
	g, err := triage.New(triage.Options{Dir: "relative", ReferenceKind: refkind.OfLive(onlyNew)}).Add(t.Context(), found[0])
	if err != nil {
		t.Fatal(err)
	}
	return g
}

func TestFindingIsReducedAndSaved(t *testing.T) {
	g := investigate(t, fakeEngine(100))
	if !g.Learnable() || g.Confirmed != 3 || g.Steps != 1 || g.Replay != "replay "+filepath.Join(os.Getenv("PWD"), g.Path) {
		t.Errorf("%+v", g)
	}
	for want, name := range map[string]string{
		"\ncluster engine=servers ": "repro.schedule", "cluster engine=servers ": "original.schedule",
		"upgrade host=n3": "repro.schedule", "&lt;b&gt;": "timeline.html", "at 1.50 s": "timeline.html", ">integrity fails<": "timeline.html",
	} {
		if text, err := os.ReadFile(filepath.Join(g.Dir, name)); !strings.Contains(string(text), want) {
			t.Errorf("%s lacks %q: %v", name, want, err)
		}
	}
}

func TestOracleIsTheJudge(t *testing.T) {
	if g := investigate(t, fakeEngine(0)); g.Verdict() != verdict.Known {
		t.Errorf("both fail: %+v", g)
	}
	if g := investigate(t, fakeEngine(1)); g.Noise == 0 || g.Learnable() {
		t.Errorf("the oracle fails in the reruns: %+v", g)
	}
}

// A known race of the reference excuses only that violation, only if it is rare, and only against a reference that has the race.
func TestKnownRace(t *testing.T) {
	const chained = bugs.ReplicaOfAReplica
	for _, c := range []struct {
		bug, reference string
		failures       int
		want           verdict.Verdict
	}{
		{chained, "redis 8.6.3", 1, verdict.Known},
		{chained, "redis 8.6.3", 100, verdict.Fail},
		{chained, "other 1.0", 1, verdict.Unknown},
		{"", "redis 8.6.3", 1, verdict.Unknown},
	} {
		e := fakeEngine(0)
		e.reference = bugs.Detect(oracle.ParseShort(c.reference))
		var runs atomic.Int32
		e.run = func(_ context.Context, _ *sim.Schedule, side live.Side, _ live.Options) (*record.Run, error) {
			run := &record.Run{Complete: true}
			if side.New != nil && int(runs.Add(1)) <= c.failures {
				run.Violations = append(run.Violations, record.Violated(record.Converges, "the views differ", "").Like(c.bug))
			}
			return run, nil
		}
		if g := investigate(t, e); g.Verdict() != c.want {
			t.Errorf("%+v: %+v", c, g)
		}
	}
}

func TestViolationOfACutOffEpisodeIsReported(t *testing.T) {
	e := fakeEngine(0)
	e.run = func(_ context.Context, _ *sim.Schedule, side live.Side, _ live.Options) (*record.Run, error) {
		if side.New == nil {
			return &record.Run{}, context.Canceled
		}
		return &record.Run{Violations: []*record.Violation{record.Violated(record.Crash, "gone", "")}}, nil
	}
	if _, found, err := e.Episode(t.Context(), 1); err == nil || len(found) != 1 {
		t.Errorf("%d candidates, %v", len(found), err)
	}
}

func TestUndecidedHistoryIsMentioned(t *testing.T) {
	for undecided := range 2 {
		e := fakeEngine(0)
		e.run = func(context.Context, *sim.Schedule, live.Side, live.Options) (*record.Run, error) {
			return &record.Run{Complete: true, Undecided: undecided}, nil
		}
		if stats, _, err := e.Episode(t.Context(), 1); err != nil || len(stats.Remarks) != undecided {
			t.Errorf("%d keys undecided: remarks %q, %v", undecided, stats.Remarks, err)
		}
	}
}

// Where invariants decide, the oracle runs only for a violation or a replay, and the summary says what that leaves out.
func TestOracleOnlyConfirms(t *testing.T) {
	const churn = 3
	for _, c := range []struct {
		targetFails, oracleFails, replay bool
		want                             verdict.Verdict
	}{{}, {replay: true}, {targetFails: true, want: verdict.Fail}, {targetFails: true, oracleFails: true, want: verdict.Known}} {
		e := fakeEngine(0)
		e.opts.Plan = plan.Options{Shards: 3, Replicas: 1, Faults: plan.All}
		if c.replay {
			e.opts.Schedule = plan.Generate(churn, e.opts.Plan, plan.Means{})
		}
		var asked atomic.Bool
		e.run = func(_ context.Context, _ *sim.Schedule, side live.Side, _ live.Options) (*record.Run, error) {
			run := &record.Run{Complete: true, Rounds: []record.Round{{Failovers: 1}, {Failovers: 2, Manual: 2}}}
			asked.CompareAndSwap(false, side.New == nil)
			if side.New == nil && c.oracleFails || side.New != nil && c.targetFails {
				run.Violations = append(run.Violations, record.Violated(record.Integrity, "broken", ""))
			}
			return run, nil
		}
		stats, found, err := e.Episode(t.Context(), churn)
		if err != nil || asked.Load() != c.replay || (stats.Facts[outcome.InvariantsOnly] == 4) == c.replay || (len(found) == 1) != c.targetFails {
			t.Fatalf("%+v: the oracle ran: %t; facts %s, %d candidates, %v", c, asked.Load(), stats.Facts, len(found), err)
		}
		if m := stats.Measures; m["checked failovers, automatic or forced"] != 1 || m["checked failovers, manual"] != 2 {
			t.Errorf("%+v: %v", c, m)
		}
		for _, candidate := range found {
			if g, err := triage.New(triage.Options{}).Add(t.Context(), candidate); err != nil || g.Verdict() != c.want {
				t.Errorf("%+v: %+v, %v", c, g, err)
			}
		}
	}
}

func TestLostKindOfFaultIsALack(t *testing.T) {
	longtest.Slow(t)
	d := faketest.New(nil)
	d.Caps &^= oracle.CapPause
	e := &Engine{opts: Options{Plan: plan.Options{Faults: plan.Kill | plan.Pause}}}
	if _, err := e.probe(t.Context(), d, &feature.Server{}); err != nil {
		t.Fatal(err)
	}
	if lacks := e.Lacks(); len(lacks) != 1 || lacks[0].Cause != "lacks pause faults" || lacks[0].Known != "" {
		t.Errorf("%+v", lacks)
	}
}

// The campaign's description of the target leaves out what both builds lack. The engine puts that back, and nothing else.
func TestFailoverThatBothBuildsLack(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	without := func() oracle.Driver {
		return fuzztest.Configured(oracletest.Redis(t), [2]string{"user", "default on nopass ~* &* +@all -cluster|failover"})
	}
	for _, both := range []bool{true, false} {
		env := campaign.Env{Oracle: oracletest.Redis(t), Target: without(), ReferenceKind: refkind.OtherBuild}
		if both {
			env.Oracle = without()
		}
		e, err := New(t.Context(), env, Options{Plan: plan.Options{Shards: 3, Faults: plan.Kill}})
		if err != nil {
			t.Fatal(err)
		}
		if got := e.target.Lacks().Has(feature.Failover); got != both {
			t.Errorf("both lack failover: %t; the target is released from it: %t", both, got)
		}
	}
}

// A measurement that is bad once is an outlier. One that is bad now and then is inconclusive.
func TestSlowRecovery(t *testing.T) {
	for slowRuns, want := range map[int32]verdict.Verdict{1: verdict.Known, 2: verdict.Unknown, 1000: verdict.Fail} {
		e := fakeEngine(0)
		var runs atomic.Int32
		e.run = func(_ context.Context, _ *sim.Schedule, side live.Side, _ live.Options) (*record.Run, error) {
			round := record.Round{Recovery: time.Second, Replaced: true}
			if side.New != nil && runs.Add(1) <= slowRuns {
				round.Recovery *= 5
			}
			return &record.Run{Complete: true, Rounds: []record.Round{round}}, nil
		}
		if g := investigate(t, e); g.Verdict() != want {
			t.Errorf("slow in %d runs: %+v", slowRuns, g)
		}
	}
}

// A crash is inherited if the oracle has it under the same schedule, or if it is a race that the oracle has shown under another.
func TestCrashIsLaidToTheTargetAlone(t *testing.T) {
	const always = 1000
	for _, c := range []struct {
		what           string
		target, oracle int32 // in how many of its first runs each side crashes
		elsewhere      bool
		want           outcome.Outcome
	}{
		{"only the target", always, 0, false, outcome.Different},
		{"once", 1, 0, false, outcome.Different},
		{"both", always, always, false, outcome.InheritedUnsafe},
		{"a race of both", 1, 0, true, outcome.InheritedUnsafe},
		{"as a rule, where the oracle has a race", always, 0, true, outcome.Different},
		{"only the oracle", 0, always, false, outcome.Fixed},
	} {
		e, crash := fakeEngine(0), record.Violated(record.Crash, "gone", "")
		if c.elsewhere {
			e.register.Reference.Add(t.Context(), crash.Signature(), "")
		}
		var targetRuns, oracleRuns atomic.Int32
		e.run = func(_ context.Context, _ *sim.Schedule, side live.Side, _ live.Options) (*record.Run, error) {
			if side.New != nil && targetRuns.Add(1) <= c.target || side.New == nil && oracleRuns.Add(1) <= c.oracle {
				return &record.Run{Violations: []*record.Violation{crash}}, nil
			}
			return &record.Run{Complete: true}, nil
		}
		_, found, err := e.Episode(t.Context(), 1)
		if err != nil {
			t.Fatal(err)
		}
		if g, err := triage.New(triage.Options{}).Add(t.Context(), found[len(found)-1]); err != nil || g.Outcome() != c.want {
			t.Errorf("%s: %+v, %v", c.what, g, err)
		}
	}
}

// A target cannot escape a check by taking all the processor time.
func TestWhoOverloadsTheMachine(t *testing.T) {
	const always = 1000
	for _, c := range []struct {
		target, oracle int32 // how many of the first runs of each side are given up
		blamed         bool
		givenUp        uint64
	}{{always, always, false, 1}, {1, 1, false, 0}, {3, 3, false, 1}, {always, 1, true, 0}, {always, 0, true, 0}} {
		e := fakeEngine(0)
		var targetRuns, oracleRuns atomic.Int32
		e.run = func(_ context.Context, _ *sim.Schedule, side live.Side, _ live.Options) (*record.Run, error) {
			if side.New != nil && targetRuns.Add(1) <= c.target || side.New == nil && oracleRuns.Add(1) <= c.oracle {
				return &record.Run{Starved: true, Awaited: record.Violated(record.Converges, "slots are not served", "")}, nil
			}
			return &record.Run{Complete: true}, nil
		}
		stats, found, err := e.Episode(t.Context(), 1)
		if err != nil || (len(found) == 1) != c.blamed || stats.Abandoned != c.givenUp || stats.Facts[outcome.Busy] == 0 {
			t.Errorf("%+v: %d candidates, %d given up, %v", c, len(found), stats.Abandoned, err)
		}
		if remarks := strings.Join(stats.Remarks, "\n"); !strings.Contains(remarks, "slots are not served") {
			t.Errorf("%+v: the remarks do not name the check that was set aside: %q", c, remarks)
		}
		for _, candidate := range found {
			if g, err := triage.New(triage.Options{}).Add(t.Context(), candidate); err != nil || g.Outcome() != outcome.Unconfirmed {
				t.Errorf("%+v: %+v, %v", c, g, err)
			}
		}
	}
}

// Between two builds, a violation that no rerun shows is rare. One that comes twice more is not, and neither is any against another server.
func TestRareViolation(t *testing.T) {
	for _, c := range []struct {
		check    record.Check
		failures int32
		onlyNew  bool
		want     outcome.Outcome
	}{
		{record.Converges, 1, true, outcome.Rare},
		{record.Converges, 3, true, outcome.Unconfirmed},
		{record.Converges, 1, false, outcome.Unconfirmed},
		{record.Integrity, 1, true, outcome.Unconfirmed},
	} {
		e := fakeEngine(0)
		var runs atomic.Int32
		e.run = func(_ context.Context, _ *sim.Schedule, side live.Side, _ live.Options) (*record.Run, error) {
			run := &record.Run{Complete: true}
			if side.New != nil && runs.Add(1) <= c.failures {
				run.Violations = append(run.Violations, record.Violated(c.check, "broken", ""))
			}
			return run, nil
		}
		if g := investigateWith(t, e, c.onlyNew); g.Outcome() != c.want {
			t.Errorf("%+v: %s, %+v", c, g.Outcome(), g)
		}
	}
}
