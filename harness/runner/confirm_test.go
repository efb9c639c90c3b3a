//go:build slow

package runner_test

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/slotdiff/slotdiff/harness/answer/noise"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/runner/suite"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/faketest"
	"github.com/slotdiff/slotdiff/tests/casetest"
)

// lives starts each server with the next answers, and all later ones with the last. With cycle, it begins again instead.
type lives struct {
	*faketest.Driver
	answers []map[string]string
	cycle   bool
	starts  atomic.Int64
}

func (d *lives) Start(ctx context.Context, spec oracle.NodeSpec) (oracle.Node, error) {
	n := int(d.starts.Load())
	if spec.Files == nil { // else it proves a nodes.conf
		n = int(d.starts.Add(1)) - 1
	}
	if d.cycle {
		n %= len(d.answers)
	}
	life := faketest.New(d.answers[min(n, len(d.answers)-1)])
	life.Log = cmp.Or(life.Answers["(log)"], life.Log)
	return life.Start(ctx, spec)
}

// Identity is that of a release without a recording.
func (*lives) Identity() oracle.Identity {
	return oracle.Identity{Product: "redis", Version: "7.2.6", How: oracle.Process}
}

func living(answers ...map[string]string) *lives {
	return &lives{Driver: faketest.New(nil), answers: answers}
}

const twoGets = "# Two reads.\n\nscenario: FR-P2C-007-E003\nrecorded: redis 8.6.3\n\nnode a\n----\nok\n\na GET x\n----\n$-1\n\na GET y\n----\n$-1\n"

func dies(of, why string) map[string]string {
	return map[string]string{of: "die", "(log)": "panic: " + why + "\n\ngoroutine 1 [running]:\nmain." + why + "()\n\t/src/main.go:1 +0x1\n"}
}

func TestRulings(t *testing.T) {
	t.Parallel()
	var healthy map[string]string
	other := map[string]string{"GET X": "+other\r\n"}
	tosses := func(answers ...map[string]string) *lives {
		return &lives{Driver: faketest.New(nil), answers: answers, cycle: true}
	}
	for _, tc := range []struct {
		what              string
		reference, target *lives
		targetOnly        bool
		want              outcome.Outcome
		plain, onlyNew    int
	}{
		{"a new crash", living(healthy), living(dies("GET X", "one")), false, outcome.Different, 1, 1},
		{"an inherited one", living(dies("GET X", "one")), living(dies("GET X", "one")), false, outcome.Inherited, 2, 0},
		{"a fixed one", living(dies("GET X", "one")), living(healthy), false, outcome.Fixed, 2, 0},
		{
			"one that is rare on the reference", living(append(make([]map[string]string, 12), dies("GET X", "one"))...),
			living(dies("GET X", "one"), healthy), false, outcome.Inherited, 2, 0,
		},
		{"another crash beside it", living(dies("GET X", "one")), living(dies("GET X", "two")), false, outcome.Different, 1, 1},
		{"another crash behind it", living(dies("GET X", "one")), living(dies("GET Y", "two")), false, outcome.Different, 1, 1},
		{"the same crash on less input", living(dies("GET Y", "one")), living(dies("GET X", "one")), false, outcome.Different, 1, 1},
		{"an unsafe input that breaks both", living(dies("GET X", "one")), living(dies("GET X", "one")), true, outcome.InheritedUnsafe, 1, 0},
		{"one that breaks only the target", living(healthy), living(dies("GET X", "one")), true, outcome.Different, 1, 1},
		{"no reply to it", living(healthy), living(map[string]string{"GET X": "hang"}), true, outcome.Different, 1, 1},
		{"a wrong answer", living(healthy), living(other), false, outcome.Different, 1, 1},
		{"one that the reference gives too", tosses(healthy, healthy, healthy, other), living(other), false, outcome.Varies, 0, 0},
		{"a wrong answer behind that", tosses(healthy, other), living(map[string]string{"GET X": "+other\r\n", "GET Y": "+other\r\n"}), false, outcome.Different, 1, 1},
		{"a target that is wrong once", living(healthy), living(other, healthy), false, outcome.Unconfirmed, 2, 2},
	} {
		t.Run(tc.what, func(t *testing.T) {
			t.Parallel()
			c := casetest.Parse(t, "x.case", twoGets)
			c.Header.TargetOnly = tc.targetOnly
			cfg := runner.Config{Oracle: tc.reference, Target: tc.target, Mode: verdict.Strict, Again: &suite.Retry{Plays: 3}}
			res := runner.RunAll(t.Context(), []*scenario.Case{c}, cfg, 1, runner.Events{})[0]
			counts := res.Counts()
			if !counts.Has(tc.want) || counts.ExitCode(outcome.Policy{}) != tc.plain || counts.ExitCode(outcome.Policy{ReferenceKind: refkind.OtherBuild}) != tc.onlyNew {
				t.Errorf("%s: %s; %+v, want %s and exit codes %d and %d", res.Verdict, res.Cause, counts, tc.want, tc.plain, tc.onlyNew)
			}
			if counts.Steps.Total() != 3 || counts.Ends.Total() != 1 {
				t.Errorf("%+v does not add up to three steps and one final state", counts)
			}
		})
	}
}

// An input that makes both builds read out of bounds crashes them in changing places, and a function may have been renamed. Only a crash
// at another step is new.
func TestCrashInChangingPlaces(t *testing.T) {
	t.Parallel()
	crashes := func(places ...string) *lives {
		d := &lives{Driver: faketest.New(nil), cycle: true}
		for _, place := range places {
			d.answers = append(d.answers, dies("GET X", place))
		}
		return d
	}
	for _, tc := range []struct {
		reference, target *lives
		exit              int
	}{
		{crashes("one"), living(dies("GET X", "two"), dies("GET X", "one")), 0},
		{crashes("one", "two"), crashes("three"), 0},
		{crashes("one"), crashes("two"), 0},
		{living(dies("GET Y", "one")), crashes("one", "two"), 1},
	} {
		cfg := runner.Config{Oracle: tc.reference, Target: tc.target, Mode: verdict.Strict, ReferenceKind: refkind.OtherBuild, Again: &suite.Retry{Plays: 3}}
		res := runner.RunAll(t.Context(), []*scenario.Case{casetest.Parse(t, "x.case", twoGets)}, cfg, 1, runner.Events{})[0]
		if counts := res.Counts(); counts.ExitCode(outcome.Policy{ReferenceKind: refkind.OtherBuild}) != tc.exit {
			t.Errorf("%s: %s; %+v, want exit code %d", res.Verdict, res.Cause, counts, tc.exit)
		}
	}
}

// An update writes what comes again. A difference that does not, and that has cut the first run short, hides nothing and is not a pass.
func TestUpdateRepeatsACase(t *testing.T) {
	t.Parallel()
	target := living(map[string]string{"GET X": "+once\r\n"}, map[string]string{"GET Y": "+always\r\n"})
	cfg := runner.Config{Target: target, Mode: verdict.Strict, Causes: func(_ *scenario.Case, _ *verdict.Result, st *verdict.Step) []verdict.Cause {
		return []verdict.Cause{{Key: st.Text, Line: st.Line, Known: "new", New: true, Ends: st.Text == "a GET x"}}
	}}
	res := runner.RunAll(t.Context(), []*scenario.Case{casetest.Parse(t, "x.case", twoGets)}, cfg, 1, runner.Events{})[0]
	if len(res.Causes) != 1 || res.Causes[0].Key != "a GET y" || !res.Causes[0].New || res.Causes[0].Varies {
		t.Errorf("to be written: %+v", res.Causes)
	}
	if counts := res.Counts(); counts.ExitCode(outcome.Policy{}) != outcome.ExitInconclusive || res.Flaky() == "" {
		t.Errorf("%+v, flaky: %q", counts, res.Flaky())
	}
}

// Each case gets its round of reruns for a crash of both builds. At last they stop trying to get past it, which is counted.
func TestFrequentInheritedCrash(t *testing.T) {
	t.Parallel()
	const n, repeated = 60, 50
	target := living(dies("GET X", "renamed"))
	cfg := runner.Config{Oracle: living(dies("GET X", "one")), Target: target, Mode: verdict.Strict, ReferenceKind: refkind.OtherBuild, Again: &suite.Retry{Plays: 3}}
	cfg.Target = register.New().Target.Watch(target)
	var counts outcome.Counts
	for _, res := range runner.RunAll(t.Context(), slices.Repeat([]*scenario.Case{casetest.Parse(t, "x.case", twoGets)}, n), cfg, 1, runner.Events{}) {
		counts.Merge(res.Counts())
	}
	if starts := target.starts.Load(); starts != 4*n+repeated || counts.Steps[outcome.Inherited] != n || counts.Steps[outcome.ReferenceStops] != n-repeated {
		t.Errorf("%d starts of the target; %+v", starts, counts)
	}
}

// Nothing pings a node between the steps of a case with "probe: end". It has hung all the same, unless the case may have paused it.
func TestFrozenServerHasHung(t *testing.T) {
	t.Parallel()
	for later, hangs := range map[string]bool{"DBSIZE": true, "CLIENT PAUSE 1 WRITE": true, "CLIENT PAUSE 1": false} {
		t.Run(later, func(t *testing.T) {
			t.Parallel()
			c := casetest.Parse(t, "x.case", "probe: end\n\nnode a\n----\nok\n\na GET x\n----\n$-1\n\na "+later+"\n----\n")
			res := runner.Run(t.Context(), c, runner.Config{Target: living(map[string]string{"GET X": "hang", "PING": "hang"}), Mode: verdict.Strict})
			if len(res.Steps) != 2 || res.Verdict != verdict.Fail || strings.Contains(res.Cause, "hang of a") != hangs {
				t.Errorf("%s: %s", res.Verdict, res.Cause)
			}
		})
	}
}

// A crash in a run that was made for another reason is not dropped.
func TestCrashDuringTheTrialOfAField(t *testing.T) {
	t.Parallel()
	stats := func(n string) map[string]string {
		return map[string]string{"INFO STATS": "$10\r\na:1\r\nb:" + n + "\r\n\r\n"}
	}
	cfg := runner.Config{
		Oracle: living(stats("1")), Target: living(stats("2"), dies("INFO STATS", "one"), stats("1")), Mode: verdict.Strict, ReferenceKind: refkind.OtherBuild,
		Probed: &runner.Probed{Reference: new(runner.Probed), Fields: new(noise.Fields)}, Again: &suite.Retry{Plays: 3},
	}
	c := casetest.Parse(t, "x.case", "node a\n----\nok\n\na INFO stats | a\n----\na:1\n")
	res := runner.RunAll(t.Context(), []*scenario.Case{c}, cfg, 1, runner.Events{})[0]
	if !res.Counts().Has(outcome.Unconfirmed) || !strings.Contains(res.Flaky(), "crash of a") {
		t.Errorf("%s: %s; %+v; flaky: %s", res.Verdict, res.Cause, res.Counts(), res.Flaky())
	}
}
