//go:build slow

package triage_test

import (
	"context"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/baseline"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/faketest"
	"github.com/slotdiff/slotdiff/tests/fuzztest"
)

// switching returns a driver whose servers give the answers that a function returns for the number of their start.
func switching(answers func(n int) map[string]string) oracle.Driver {
	return fuzztest.StartWith(faketest.New(nil), func(ctx context.Context, spec oracle.NodeSpec, n int) (oracle.Node, error) {
		return faketest.New(answers(n)).Start(ctx, spec)
	})
}

// seenOnce returns a candidate with the result of a run on servers with these answers.
func seenOnce(t *testing.T, oracleAnswers, targetAnswers map[string]string) triage.Candidate {
	c, err := verb.Validate(steps("node a", "a GET foo"))
	if err != nil {
		t.Fatal(err)
	}
	res := runner.Run(t.Context(), c, runner.Config{Oracle: faketest.New(oracleAnswers), Target: faketest.New(targetAnswers), Explore: true})
	return triage.Candidate{Case: c, Kind: causekey.Divergence, Note: "GET", Result: res, Small: true}
}

// The side that changes its answer decides: the reference's variation is noise, and the target's is never a pass.
func TestWhichSideChanged(t *testing.T) {
	t.Parallel()
	if g := add(t, newTriage(t, nil, nil, nil), seenOnce(t, moved, nil)); g.Verdict() != verdict.Known || g.Noise == 0 {
		t.Errorf("the oracle has changed: %+v", g)
	}
	g := add(t, newTriage(t, nil, nil, func(o *triage.Options) { o.Times = 1 }), seenOnce(t, nil, moved))
	if g.Verdict() != verdict.Unknown || !strings.Contains(string(setuptest.Read(t, filepath.Join(g.Dir, "target.txt"))), "MOVED") {
		t.Errorf("the target has changed: %+v", g)
	}
}

func TestNoiseAbsorbsNoLaterHit(t *testing.T) {
	t.Parallel()
	broken := false
	target := switching(func(int) map[string]string { return map[bool]map[string]string{true: moved}[broken] })
	reference := switching(func(int) map[string]string { return map[bool]map[string]string{false: moved}[broken] })
	tri := newTriage(t, nil, nil, func(o *triage.Options) { o.Oracle, o.Target = reference, target })
	noise := add(t, tri, seenOnce(t, nil, moved))
	broken = true
	later := seenOnce(t, nil, moved)
	later.Again = true
	if found := add(t, tri, later); noise.Verdict() != verdict.Known || found.Verdict() != verdict.Fail || found.Dir == noise.Dir {
		t.Errorf("%+v\n%+v", noise, found)
	}
}

// A crash counts whenever it was seen, and its log is kept.
func TestCrashCountsOnce(t *testing.T) {
	t.Parallel()
	die := map[string]string{"GET FOO": "die"}
	for what, see := range map[string]func(*triage.Triage, oracle.Driver){
		"in an episode": func(tri *triage.Triage, _ oracle.Driver) {
			tri.Stop()
			add(t, tri, triage.Candidate{Case: steps("node a", "a PING"), Kind: causekey.TargetCrash, Note: "gone", Log: "fake log\n"})
		},
		"during a confirmation": func(tri *triage.Triage, _ oracle.Driver) { add(t, tri, seenOnce(t, moved, nil)) },
		"between episodes": func(_ *triage.Triage, target oracle.Driver) {
			runner.Run(t.Context(), seenOnce(t, nil, nil).Case, runner.Config{Oracle: faketest.New(nil), Target: target, Explore: true})
		},
	} {
		target := triage.Watch(switching(func(n int) map[string]string { return map[int]map[string]string{1: die}[n] }))
		tri := newTriage(t, nil, nil, func(o *triage.Options) { o.Target = target })
		see(tri, target)
		if err := tri.Close(); err != nil {
			t.Fatal(err)
		}
		crashes := slices.DeleteFunc(tri.Findings(), func(g *triage.Finding) bool { return g.Kind != causekey.TargetCrash })
		if len(crashes) != 1 || crashes[0].Verdict() != verdict.Fail {
			t.Errorf("%s: %+v", what, crashes)
			continue
		}
		logs, _ := filepath.Glob(filepath.Join(crashes[0].Dir, "*.log"))
		if len(logs) == 0 || !strings.Contains(string(setuptest.Read(t, logs[0])), "fake log") {
			t.Errorf("%s: logs %q", what, logs)
		}
	}
}

func TestReportOfAStoppedServerCounts(t *testing.T) {
	t.Parallel()
	d := faketest.New(nil)
	d.Log = "t_list.c:12:3: runtime error: signed integer overflow\n"
	target := triage.Watch(d)
	runner.Run(t.Context(), seenOnce(t, nil, nil).Case, runner.Config{Oracle: faketest.New(nil), Target: target, Explore: true})
	tri := triage.New(triage.Options{Target: target})
	if err := tri.Close(); err != nil || len(tri.Findings()) != 1 || tri.Findings()[0].Verdict() != verdict.Fail {
		t.Errorf("%+v, %v", tri.Findings(), err)
	}
}

// A hang that does not come again is a finding, also if the reference was slow at the same step.
func TestSlowReferenceExcusesNoHang(t *testing.T) {
	t.Parallel()
	for _, took := range []time.Duration{time.Millisecond, 2 * time.Second} {
		c := seenOnce(t, nil, moved)
		step := &c.Result.Steps[1]
		step.Oracle.Duration, step.Target.Fault = took, &verdict.Fault{Kind: verdict.FaultHang, Node: "a"}
		if g := add(t, newTriage(t, nil, nil, nil), c); g.Kind != causekey.TargetHang || g.Verdict() != verdict.Fail {
			t.Errorf("the oracle took %v: %+v", took, g)
		}
	}
}

// A hang that an engine has seen once counts with or without a reference. An overdue reply must reproduce.
func TestHangCountsOnce(t *testing.T) {
	t.Parallel()
	for what, reference := range map[string]oracle.Driver{"with a reference": faketest.New(nil), "alone": nil} {
		for late, want := range map[bool]verdict.Verdict{false: verdict.Fail, true: verdict.Unknown} {
			tri := newTriage(t, nil, nil, func(o *triage.Options) { o.Oracle = reference })
			c := triage.Candidate{Case: steps("node a", "a PING"), Kind: causekey.TargetHang, Note: "target: no answer to PING", Late: late}
			c.Case.Header.TargetOnly = true
			if g := add(t, tri, c); g.Verdict() != want {
				t.Errorf("%s, late is %t: %+v", what, late, g)
			}
		}
	}
}

// An accepted difference early in a case does not excuse what the engine saw after it.
func TestExcuseCoversOneAnswer(t *testing.T) {
	t.Parallel()
	file := setuptest.Write(t, filepath.Join(t.TempDir(), "b.txt"), "ok case=fuzz | divergence GET: -MOVED, not nil | by design\n")
	b, err := baseline.Load([]string{file}, false)
	if err != nil {
		t.Fatal(err)
	}
	b.BindForFuzzing(faketest.New(nil).Identity())
	for key, want := range map[string]verdict.Verdict{
		"divergence GET: -MOVED, not nil": verdict.Known, "divergence DBSIZE: integer of another value": verdict.Unknown,
	} {
		tri := newTriage(t, nil, moved, func(o *triage.Options) { o.Baseline = b })
		if g := add(t, tri, triage.Candidate{Case: steps("node a", "a GET foo", "a DBSIZE"), Kind: causekey.Divergence, Key: key}); g.Verdict() != want {
			t.Errorf("%s: %+v", key, g)
		}
	}
}

// A difference that moves from step to step is not reproduced by its other occurrences.
func TestHitAtAnotherStep(t *testing.T) {
	t.Parallel()
	c, err := verb.Validate(steps("node a", "a GET bar", "a GET foo"))
	if err != nil {
		t.Fatal(err)
	}
	res := runner.Run(t.Context(), c, runner.Config{Oracle: faketest.New(nil), Target: faketest.New(moved), Explore: true})
	tri := newTriage(t, nil, map[string]string{"GET BAR": moved["GET FOO"]}, func(o *triage.Options) { o.Times = 1 })
	if g := add(t, tri, triage.Candidate{Case: c, Result: res}); g.Verdict() != verdict.Unknown {
		t.Errorf("%+v", g)
	}
}
