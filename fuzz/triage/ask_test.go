//go:build slow

package triage_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/fuzz/triage/confirm"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/oracle/faketest"
)

func outcomesOf(tri *triage.Triage) (all []outcome.Outcome) {
	for _, g := range tri.Findings() {
		all = append(all, g.Outcome())
	}
	slices.Sort(all)
	return all
}

// An input that only the target gets goes to the reference if the target fails. An inherited crash is not reduced or run again.
func TestInheritedCrashCostsOneRun(t *testing.T) {
	t.Parallel()
	die := map[string]string{"GET FOO": "die"}
	c := triage.Candidate{Case: steps("node a", "a PING", "a GET foo"), Kind: causekey.TargetCrash, Note: "gone"}
	c.Case.Header.TargetOnly = true
	tri := newTriage(t, die, die, nil)
	if g := add(t, tri, c); g.Outcome() != outcome.InheritedUnsafe || g.Steps != 3 || tri.Runs() != 2 {
		t.Errorf("%d runs: %+v", tri.Runs(), g)
	}
}

// The target runs the rest of a case in which the reference has crashed.
func TestFixedCrashHidesNoNewOne(t *testing.T) {
	t.Parallel()
	tri := newTriage(t, map[string]string{"GET FOO": "die"}, map[string]string{"CLUSTER NODES": "$3\r\na b\r\n"},
		func(o *triage.Options) { o.ReferenceKind = refkind.OtherBuild })
	add(t, tri, triage.Candidate{Case: steps("node a", "a GET foo", "a PING"), Kind: causekey.OracleCrash, Note: "gone"})
	if got := outcomesOf(tri); !slices.Equal(got, []outcome.Outcome{outcome.Different, outcome.Fixed}) {
		t.Errorf("the outcomes are %v", got)
	}
}

// A report that no episode has noticed is inherited if a server of the reference has logged it too.
func TestReferenceIsWatched(t *testing.T) {
	t.Parallel()
	const overflow = "t_list.c:12:3: runtime error: signed integer overflow\n"
	for log, want := range map[string]outcome.Outcome{overflow: outcome.InheritedUnsafe, "": outcome.Different} {
		reference, target := faketest.New(nil), faketest.New(nil)
		reference.Log, target.Log = log, overflow
		o := triage.Options{Oracle: triage.Watch(reference), Target: triage.Watch(target)}
		runner.Run(t.Context(), seenOnce(t, nil, nil).Case, runner.Config{Oracle: o.Oracle, Target: o.Target, Explore: true})
		tri := triage.New(o)
		if err := tri.Close(); err != nil || !slices.Equal(outcomesOf(tri), []outcome.Outcome{want}) {
			t.Errorf("the reference logs %q: %v, %v", log, outcomesOf(tri), err)
		}
	}
}

// A hang that both sides have now and then may have spared the reference in the engine's few runs.
func TestReferenceIsAskedAgainAboutAHang(t *testing.T) {
	t.Parallel()
	hang := map[string]string{"PING": "hang"}
	c := triage.Candidate{Case: steps("node a", "a PING"), Kind: causekey.TargetHang, Note: "no answer", Asked: &triage.Answer{}}
	c.Case.Header.TargetOnly = true
	if g := add(t, newTriage(t, hang, hang, nil), c); g.Outcome() != outcome.InheritedUnsafe {
		t.Errorf("%+v", g)
	}
}

// An input that corrupts memory may crash one build and hang the other, every time. Two crashes at one step are the same. A hang
// excuses only a memory error.
func TestCorruptionOfBothBuilds(t *testing.T) {
	t.Parallel()
	for sides, want := range map[[2]string]outcome.Outcome{
		{"hang", "segv"}: outcome.InheritedUnsafe, {"segv", "die"}: outcome.InheritedUnsafe, {"die", "segv"}: outcome.InheritedUnsafe,
		{"hang", "die"}: outcome.Different,
	} {
		t.Run(sides[0]+","+sides[1], func(t *testing.T) {
			t.Parallel()
			c := triage.Candidate{Case: steps("node a", "a PING"), Kind: causekey.TargetCrash, Note: "gone"}
			c.Case.Header.TargetOnly = true
			tri := newTriage(t, map[string]string{"PING": sides[0]}, map[string]string{"PING": sides[1]}, func(o *triage.Options) { o.ReferenceKind = refkind.OtherBuild })
			if g := add(t, tri, c); g.Outcome() != want {
				t.Errorf("%+v", g)
			}
		})
	}
}

// Only the reduction can separate a new crash from a step that corrupts the reference. Without it, the crash is neither blamed nor excused.
func TestNewCrashBesideOldCorruption(t *testing.T) {
	t.Parallel()
	for reduces, want := range map[bool]outcome.Outcome{true: outcome.Different, false: outcome.Unconfirmed} {
		t.Run(fmt.Sprint("reduces=", reduces), func(t *testing.T) {
			t.Parallel()
			c := triage.Candidate{Case: steps("node a", "a GET foo", "a GET bar"), Kind: causekey.TargetCrash, Note: "gone"}
			c.Case.Header.TargetOnly = true
			tri := newTriage(t, map[string]string{"GET FOO": "segv"}, map[string]string{"GET BAR": "die"}, func(o *triage.Options) { o.ReferenceKind = refkind.OtherBuild })
			if !reduces {
				tri.StopReducing()
			}
			if g := add(t, tri, c); g.Outcome() != want || reduces && g.Steps != 2 {
				t.Errorf("%+v", g)
			}
		})
	}
}

// A crash under another name is reduced once. Each later hit costs one round of reruns on each side, and is not saved again.
func TestRenamedCrashIsReducedOnce(t *testing.T) {
	t.Parallel()
	tri := newTriage(t, map[string]string{"GET FOO": "die"}, map[string]string{"GET FOO": "segv"}, func(o *triage.Options) { o.ReferenceKind = refkind.OtherBuild })
	for i, before := range []string{"a PING", "a CLUSTER RESET", "a CLUSTER BUMPEPOCH"} {
		c, runs := triage.Candidate{Case: steps("node a", before, "a GET foo"), Kind: causekey.TargetCrash, Note: "gone"}, tri.Runs()
		c.Case.Header.TargetOnly = true
		if g := add(t, tri, c); g.Outcome() != outcome.InheritedUnsafe || len(tri.Findings()) != 1 || i > 0 && tri.Runs()-runs > 1+2*confirm.UsualRound {
			t.Errorf("%d runs, %d groups: %+v", tri.Runs()-runs, len(tri.Findings()), g)
		}
	}
}
