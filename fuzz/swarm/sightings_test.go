package swarm

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle"
)

const noBug, oneNewBug, oneOpenBug = "0 new, 0 fixed, 0 open", "1 new, 0 fixed, 0 open", "0 new, 0 fixed, 1 open"

// onceOn has a violation in the first run of a trace with a command, and never again.
func onceOn(v *record.Violation, command string) model { return oneIn(1000, failsOn(v, command)) }

func TestSightingOnAnotherInputConfirms(t *testing.T) {
	t.Parallel()
	notText := &record.Violation{Check: record.Replies, Cause: "it says \xe9t\xe9"}
	for name, row := range map[string]struct {
		first, second *record.Violation
		quietNights   int
		want          string
		exit          int
	}{
		"in the next night":   {differs, differs, 0, oneNewBug, 1},
		"after it has lapsed": {differs, differs, 2, oneNewBug, 1},
		"not UTF-8":           {notText, notText, 0, oneNewBug, 1},
		"another failure":     {differs, lost, 0, noBug, 0},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			wantNight(t, night(t, dir, 1, onceOn(row.first, "LPOS"), traceOf("LPOS k a", "PING")), noBug, 0)
			for range row.quietNights {
				wantNight(t, night(t, dir, 2, sound, traceOf("PING")), noBug, 0)
			}
			wantNight(t, night(t, dir, 3, onceOn(row.second, "LREM"), traceOf("LREM k 0 a", "PING")), row.want, row.exit)
			if last := night(t, dir, 4, sound, traceOf("PING")); last.ExitCode != 0 {
				t.Errorf("a quiet night exits with %d", last.ExitCode)
			}
		})
	}
}

// The reference's rerun may show a race that both sides have.
func TestSecondSightingThatTheReferenceHasIsNoBug(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	nightOf(t, dir, 1, engineOf(sound, onceOn(differs, "LPOS"), true), traceOf("LPOS k a", "PING"))
	if sum := nightOf(t, dir, 2, engineOf(failsOn(differs, "LREM"), onceOn(differs, "LREM"), true), traceOf("LREM k 0 a", "PING")); sum.ExitCode != 0 {
		t.Errorf("exit code %d, %v", sum.ExitCode, sum.Outcomes)
	}
}

func TestSightingsOfTwoShardsConfirmEachOther(t *testing.T) {
	t.Parallel()
	dir, shard := t.TempDir(), t.TempDir()
	wantNight(t, night(t, dir, 1, onceOn(differs, "LPOS"), traceOf("LPOS k a", "PING")), noBug, 0)
	wantNight(t, night(t, shard, 1, onceOn(differs, "LREM"), traceOf("LREM k 0 a", "PING")), noBug, 0)
	merged, err := tracker.Load(dir)
	if err == nil {
		_, err = merged.Merge(shard)
	}
	if err != nil {
		t.Fatal(err)
	}
	wantNight(t, night(t, dir, 2, sound, traceOf("PING")), oneNewBug, 1)
	wantNight(t, night(t, dir, 3, sound, traceOf("PING")), oneOpenBug, 0)
}

func TestAnotherBugInTheTraceDoesNotEndAWait(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	wantNight(t, night(t, dir, 1, onceOn(differs, "LPOS"), traceOf("LREM k 0 a", "LPOS k a")), noBug, 0)
	wantNight(t, night(t, dir, 2, failsOn(report, "LREM"), traceOf("PING")), oneNewBug, 1)
	third := night(t, dir, 3, failsOn(report, "LREM"), traceOf("PING"))
	if wantNight(t, third, oneOpenBug, 0); third.Outcomes.Steps[outcome.Unconfirmed] != 1 {
		t.Errorf("the failure does not wait: %v", third.Outcomes)
	}
	wantNight(t, night(t, dir, 4, failsOn(differs, "LPOS"), traceOf("PING")), "1 new, 1 fixed, 0 open", 1)
}

// killedAtFirstRerun runs a night in which a violation shows once. It returns a copy of the directory of bugs as a kill would have left it when the
// trial began.
func killedAtFirstRerun(t *testing.T, dir string, v *record.Violation) string {
	t.Helper()
	left := t.TempDir()
	var runs atomic.Int32
	night(t, dir, 1, func(tr *trace.Trace) *record.Violation {
		if !tr.Steps[0].Is("LREM") {
			return nil
		}
		switch runs.Add(1) {
		case 1:
			return v
		case 2:
			if err := os.CopyFS(left, os.DirFS(dir)); err != nil {
				t.Error(err)
			}
		}
		return nil
	}, traceOf("LREM k 0 a", "PING"))
	return left
}

func TestKilledNightLeavesWhatItHasSeen(t *testing.T) {
	t.Parallel()
	for name, row := range map[string]struct {
		seen *record.Violation
		next model
		want string
		exit int
	}{
		"a steady failure":           {differs, failsOn(differs, "LREM"), oneNewBug, 1},
		"a report that never recurs": {report, sound, oneNewBug, 1},
		"a check that never recurs":  {differs, sound, noBug, 0},
	} {
		t.Run(name, func(t *testing.T) {
			dir := killedAtFirstRerun(t, t.TempDir(), row.seen)
			wantNight(t, night(t, dir, 2, row.next, traceOf("PING")), row.want, row.exit)
			wantNight(t, night(t, dir, 3, row.next, traceOf("PING")), map[int]string{0: noBug, 1: oneOpenBug}[row.exit], 0)
		})
	}
}

func TestSecondSightingCountsEvenIfItsNightIsKilled(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	unclearNight(t, dir)
	wantNight(t, night(t, killedAtFirstRerun(t, dir, differs), 3, sound, traceOf("PING")), oneNewBug, 1)
}

// oneEpisode is for a campaign whose error is the caller's to check.
func oneEpisode(t *testing.T, e *Engine) campaign.Options {
	return campaign.Options{Execs: 1, Dir: t.TempDir(), Serial: true, Target: oracle.Identity{How: oracle.Bundled}, Triage: triage.Options{Bugs: e.env.Bugs}}
}

// The first campaign is still trying its failure, so the one beside it must not take that for the remains of a killed one.
func TestNightBesideATrialLeavesItAlone(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	var runs atomic.Int32
	var beside *campaign.Summary
	first := night(t, dir, 1, func(tr *trace.Trace) *record.Violation {
		if runs.Add(1) == 2 {
			e := engineOf(nil, sound, false)
			e.env.Bugs, _ = tracker.Load(dir)
			e.opts.Trace = traceOf("PING")
			beside, _ = campaign.Run(t.Context(), e, oneEpisode(t, e))
		}
		return report
	}, traceOf("LREM k 0 a", "PING"))
	wantNight(t, first, oneNewBug, 1)
	if beside == nil || beside.Outcomes.Has(outcome.Lapsed) || len(beside.Findings) > 0 {
		t.Errorf("%+v", beside)
	}
	if left, _ := filepath.Glob(filepath.Join(dir, ".unclear*")); left != nil {
		t.Errorf("a failure that has been filed leaves %q", left)
	}
}

func TestDamagedWaitingFailurePassesNoNight(t *testing.T) {
	t.Parallel()
	write := func(text string) func(string) error {
		return func(file string) error { return os.WriteFile(file, []byte(text), 0o644) }
	}
	for _, name := range []string{"finding.json", "repro.trace"} {
		for how, damage := range map[string]func(string) error{
			"deleted": os.Remove, "empty": write(""), "cut short": write("{"), "garbled": write("swarm 1\nnodes master\nmaster/c PING\n"),
		} {
			dir := t.TempDir()
			unclearNight(t, dir)
			files, _ := filepath.Glob(filepath.Join(dir, ".unclear", "*", "*", name))
			if err := damage(files[0]); err != nil {
				t.Fatal(err)
			}
			for range 2 {
				sum := night(t, dir, 2, sound, traceOf("PING"))
				if sum.ExitCode != outcome.ExitNothing || !strings.Contains(fmt.Sprint(sum.Bugs.Problems), name) {
					t.Errorf("%s is %s: exit code %d, %q", name, how, sum.ExitCode, sum.Bugs.Problems)
				}
			}
		}
	}
}

func TestFailureThatCannotBeKeptDoesNotPass(t *testing.T) {
	t.Parallel()
	dir, e := t.TempDir(), engineOf(nil, onceOn(differs, "LPOS"), false)
	e.env.Bugs, _ = tracker.Load(dir)
	setuptest.Write(t, filepath.Join(dir, ".unclear"), "in the way")
	e.opts.Trace = traceOf("LPOS k a", "PING")
	if sum, err := campaign.Run(t.Context(), e, oneEpisode(t, e)); err == nil || sum.ExitCode == outcome.ExitOK {
		t.Errorf("exit code %d, %v", sum.ExitCode, err)
	}
}
