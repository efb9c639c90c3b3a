package triage_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/fuzz/triage/confirm"
	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/scenario/contract"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/faketest"
	"github.com/slotdiff/slotdiff/tests/fuzztest"
)

// steps makes a case of steps alone, as an engine may.
func steps(lines ...string) *scenario.Case {
	var sec scenario.Section
	for _, l := range lines {
		words, _, err := scenario.ParseWords(l)
		if err != nil {
			panic(err)
		}
		sec.Steps = append(sec.Steps, scenario.Step{Actor: words[0].String(), Words: words[1:]})
	}
	return &scenario.Case{Sections: []scenario.Section{sec}}
}

func newTriage(t *testing.T, oracleAnswers, targetAnswers map[string]string, change func(*triage.Options)) *triage.Triage {
	t.Helper()
	o := triage.Options{
		Oracle: faketest.New(oracleAnswers), Target: faketest.New(targetAnswers),
		Dir: filepath.Join(t.TempDir(), "findings"), ReduceBudget: time.Minute,
	}
	if change != nil {
		change(&o)
	}
	return triage.New(o)
}

func add(t *testing.T, tri *triage.Triage, c triage.Candidate) *triage.Finding {
	t.Helper()
	g, err := tri.Add(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	return g
}

var moved = map[string]string{"GET FOO": "-MOVED 12182 127.0.0.1:7000\r\n"}

// A candidate becomes a reduced case with the oracle's answers, a directory and a replay command. A replay gives the same digest.
func TestFinding(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	var reported []triage.Finding
	tri := newTriage(t, nil, moved, func(o *triage.Options) {
		o.TargetFlag = "debian:redis@7.0"
		o.OnFinding = func(g triage.Finding, _ *verdict.Result) { reported = append(reported, g) }
	})
	g := add(t, tri, triage.Candidate{
		Case: steps("node a", "a SET key value", "a PING", "a GET foo", "a DBSIZE"),
		Kind: causekey.Divergence, Note: "GET: -MOVED 12182 127.0.0.1:7000, not $-1", Seed: 7, Episode: 3,
	})
	if g.Kind != causekey.Divergence || g.Cause != "divergence GET: -MOVED, not nil" || g.Confirmed != 3 || g.Noise != 0 || g.Steps != 2 ||
		g.Count != 1 {
		t.Errorf("%+v", g)
	}
	if want := "slotdiff replay " + g.Path + " --mode strict --seed 7 --target debian:redis@7.0"; g.Replay != want {
		t.Errorf("replay %q, want %q", g.Replay, want)
	}
	if len(reported) != 1 || reported[0].Path != g.Path {
		t.Errorf("reported %v", reported)
	}
	c, err := scenario.LoadFile(g.Path)
	if err != nil {
		t.Fatal(err)
	}
	var text []string
	for _, st := range c.Steps() {
		text = append(text, st.Text()+" => "+strings.Join(st.Expect, "\n"))
	}
	if got := strings.Join(text, "; "); got != "node a => ok; a GET foo => $-1" {
		t.Errorf("the case is %s", got)
	}
	res := runner.Run(t.Context(), c, runner.Config{Oracle: faketest.New(nil), Target: faketest.New(moved), Seed: 7, Mode: "strict"})
	if res.Verdict != verdict.Fail || res.OutputDigest != g.Digest {
		t.Errorf("replay: %s %s, digest %s, want %s", res.Verdict, res.Cause, res.OutputDigest, g.Digest)
	}
	for _, name := range []string{"original.case", "diff.txt", "oracle.txt", "target.txt", "finding.json", "oracle-a.log", "bus.pcapng"} {
		if st, err := os.Stat(filepath.Join(g.Dir, name)); err != nil || st.Size() == 0 {
			t.Errorf("%s: %v", name, err)
		}
	}
	var saved triage.Finding
	setuptest.Decode(t, setuptest.Read(t, filepath.Join(g.Dir, "finding.json")), &saved)
	if saved.Cause != g.Cause {
		t.Errorf("finding.json: %+v", saved)
	}
}

// A finding's case can be copied into the suite: it has a complete header and runs.
func TestPromotion(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	tri := newTriage(t, nil, moved, nil)
	g := add(t, tri, triage.Candidate{Case: steps("node a", "a GET foo"), Note: "GET"})
	text := setuptest.Read(t, g.Path)
	root := t.TempDir()
	setuptest.Write(t, filepath.Join(root, "regress", "get_of_nothing.case"), text)
	cases, err := scenario.Load(os.DirFS(root))
	if err != nil || len(cases) != 1 {
		t.Fatal(len(cases), err)
	}
	c := cases[0]
	h := c.Header
	s, known := contract.ScenarioByID(h.Scenario)
	if c.Name() != "regress/get_of_nothing" || !known || h.Contract != s.Row || h.Reason != s.Reason || len(h.Anchors) == 0 ||
		!h.Class.Valid() || h.Source == "" || h.Recorded != "redis 8.6.3" || len(c.Comments) == 0 {
		t.Errorf("header of %s: %+v", c.Name(), h)
	}
	if err := verb.Check(c); err != nil {
		t.Error(err)
	}
	if string(scenario.Format(c)) != string(text) {
		t.Error("the case is not in canonical form")
	}
	healthy := runner.Run(t.Context(), c, runner.Config{Oracle: faketest.New(nil), Target: faketest.New(nil), Mode: "strict"})
	if healthy.Verdict != verdict.Pass {
		t.Errorf("with the fault mended it is %s: %s", healthy.Verdict, healthy.Cause)
	}
}

// A thousand hits of one bug make one finding, and few of them are run.
func TestThousandHits(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	tri := newTriage(t, nil, moved, nil)
	for i := range 1000 {
		add(t, tri, triage.Candidate{
			Case: steps("node a", "a GET foo"), Kind: causekey.Divergence, Note: fmt.Sprintf("GET: -MOVED %d, not nil", i),
		})
	}
	if groups := tri.Findings(); len(groups) != 1 || groups[0].Count != 1000 {
		t.Errorf("%d groups, %+v", len(groups), groups[0])
	}
	if tri.Runs() > 40 {
		t.Errorf("%d runs", tri.Runs())
	}
}

// Candidates without notes are grouped by their causes, not by their input.
func TestTwoFaults(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	tri := newTriage(t, nil, map[string]string{"GET FOO": ":1\r\n", "GET BAR": ":2\r\n", "TIME": ":1\r\n"}, nil)
	first := add(t, tri, triage.Candidate{Case: steps("node a", "a GET foo")})
	second := add(t, tri, triage.Candidate{Case: steps("node a", "a TIME")})
	third := add(t, tri, triage.Candidate{Case: steps("node a", "a GET bar")})
	if first.Cause == second.Cause || third.Cause != first.Cause || third.Count != 2 {
		t.Errorf("%+v\n%+v\n%+v", first, second, third)
	}
}

// A failure of the oracle has its own kind, and the target must survive the same case.
func TestOracleFaults(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	crash, corrupt := map[string]string{"GET FOO": "die"}, map[string]string{"CLUSTER NODES": "$3\r\na b\r\n"}
	for _, tc := range []struct {
		what           string
		oracle, target map[string]string
		kind           cause.Kind
		survival       string
		groups         int
	}{
		{"a crash", crash, nil, causekey.OracleCrash, "lives", 1},
		{"a crash of both", crash, crash, causekey.OracleCrash, "target-crash", 2},
		{"the same corruption of both", corrupt, corrupt, causekey.OracleCorrupt, "shows the same", 1},
		{"a corruption", corrupt, nil, causekey.OracleCorrupt, "lives", 1},
	} {
		t.Run(tc.what, func(t *testing.T) {
			tri := newTriage(t, tc.oracle, tc.target, nil)
			g := add(t, tri, triage.Candidate{Case: steps("node a", "a PING", "a GET foo"), Note: tc.what})
			if g.Kind != tc.kind || !strings.HasPrefix(g.Survival, tc.survival) || g.Confirmed == 0 {
				t.Errorf("%+v", g)
			}
			groups := tri.Findings()
			if len(groups) != tc.groups {
				t.Fatalf("%d groups: %+v\n%+v", len(groups), groups[0], groups[len(groups)-1])
			}
			if tc.groups == 2 && (groups[0].Kind != causekey.TargetCrash && groups[1].Kind != causekey.TargetCrash) {
				t.Errorf("%+v, %+v", groups[0], groups[1])
			}
		})
	}
}

// A difference does not hide a later failure of the oracle, because the oracle is run alone first.
func TestOracleFaultBehindADifference(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	tri := newTriage(t, map[string]string{"GET FOO": "die"}, map[string]string{"GET BAR": "$1\r\nx\r\n"}, nil)
	g := add(t, tri, triage.Candidate{Case: steps("node a", "a GET bar", "a GET foo"), Kind: causekey.OracleCrash, Note: "oracle: crash"})
	if g.Kind != causekey.OracleCrash || g.Confirmed != 3 || g.Steps != 2 || g.Survival != "lives" {
		t.Errorf("%+v", g)
	}
	// If the oracle alone does not fail, the case may still show a difference.
	g = add(t, tri, triage.Candidate{Case: steps("node a", "a GET bar"), Kind: causekey.OracleHang, Note: "oracle: hang"})
	if g.Kind != causekey.Divergence || g.Confirmed != 3 {
		t.Errorf("%+v", g)
	}
	// That does not apply to undefined input.
	g = add(t, tri, triage.Candidate{
		Case: steps("node a", "a GET bar", "a PING"), Kind: causekey.OracleCrash, Note: "oracle: other", Undefined: true,
	})
	if g.Kind != causekey.OracleCrash || g.Confirmed != 0 || !strings.Contains(g.Title, "did not reproduce") {
		t.Errorf("%+v", g)
	}
}

// A case in which the oracle differs from itself says nothing of the target: it is marked as noise.
func TestNoise(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	five := map[string]string{"GET FOO": ":5\r\n"}
	tri := newTriage(t, nil, five, func(o *triage.Options) {
		alternating := []oracle.Driver{faketest.New(five), faketest.New(nil)}
		o.Oracle = fuzztest.StartWith(o.Oracle, func(ctx context.Context, spec oracle.NodeSpec, n int) (oracle.Node, error) {
			return alternating[n%2].Start(ctx, spec)
		})
		o.ReduceBudget = 5 * time.Second
		o.Parallel = 1
	})
	g := add(t, tri, triage.Candidate{Case: steps("node a", "a GET foo"), Note: "GET"})
	if g.Noise == 0 || g.Verdict() != verdict.Known {
		t.Errorf("%+v", g)
	}
	// That noise does not excuse another difference, in a place where the engine has found the oracle stable.
	g = add(t, tri, triage.Candidate{Case: steps("node a", "a GET foo", "a PING"), Kind: causekey.Divergence, Note: "PING", Stable: true})
	if g.Noise != 0 || g.Verdict() != verdict.Unknown {
		t.Errorf("%+v", g)
	}
}

// A candidate that does not reproduce is kept unreduced and marked as unconfirmed.
func TestUnconfirmed(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	tri := newTriage(t, nil, nil, nil)
	c := triage.Candidate{Case: steps("node a", "a GET foo"), Kind: causekey.TargetHang, Note: "GET foo hangs", Late: true}
	g := add(t, tri, c)
	if g.Confirmed != 0 || g.Kind != causekey.TargetHang || !strings.Contains(g.Title, "did not reproduce") {
		t.Errorf("%+v", g)
	}
	if again := add(t, tri, c); again.Count != 2 {
		t.Errorf("%+v", again)
	}
}

// A known difference is marked, and an invalid case is an error.
func TestKnownAndMalformed(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	tri := newTriage(t, nil, moved, func(o *triage.Options) {
		o.Known = func(c cause.Cause, id oracle.Identity) (string, bool) {
			return "by design of " + id.Short(), c.Key() == "divergence GET: -MOVED, not nil"
		}
	})
	if g := add(t, tri, triage.Candidate{Case: steps("node a", "a GET foo")}); g.Known != "by design of redis 8.6.3" {
		t.Errorf("%+v", g)
	}
	if _, err := tri.Add(t.Context(), triage.Candidate{Case: steps("a GET foo")}); err == nil || !strings.Contains(err.Error(), "triage") {
		t.Errorf("a case without node: %v", err)
	}
}

// Restored groups keep counting.
func TestRestore(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	first := newTriage(t, nil, moved, nil)
	c := triage.Candidate{Case: steps("node a", "a GET foo"), Kind: causekey.Divergence, Note: "GET: MOVED"}
	add(t, first, c)
	second := newTriage(t, nil, moved, nil)
	second.Restore(first.Findings())
	if g := add(t, second, c); g.Count != 2 || second.Runs() != 0 {
		t.Errorf("%+v after %d runs", g, second.Runs())
	}
}

// Hits that arrive while the first is being triaged are counted once each, whatever their notes.
func TestConcurrentHits(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	tri := newTriage(t, nil, moved, nil)
	var wg sync.WaitGroup
	const hits = 40
	for i := range hits {
		wg.Go(func() {
			note := []string{"GET: MOVED", "GET: another note", ""}[i%3]
			if _, err := tri.Add(t.Context(), triage.Candidate{Case: steps("node a", "a GET foo"), Note: note}); err != nil {
				t.Error(err)
			}
		})
	}
	wg.Wait()
	if groups := tri.Findings(); len(groups) != 1 || groups[0].Count != hits {
		t.Errorf("%d groups, the first with %d hits", len(groups), groups[0].Count)
	}
}

// A difference counts only if it always reproduces. A crash counts even once.
func TestReproducible(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		kind      cause.Kind
		confirmed int
		want      bool
	}{
		{causekey.Divergence, 0, false},
		{causekey.Divergence, 2, false},
		{causekey.Divergence, 3, true},
		{causekey.TargetCrash, 0, false},
		{causekey.TargetCrash, 1, true},
		{causekey.OracleHang, 2, true},
	} {
		if g := (&triage.Finding{Kind: tc.kind, Confirmed: tc.confirmed, Times: 3}); g.Reproducible() != tc.want {
			t.Errorf("%s, %d of 3: %v", tc.kind, tc.confirmed, !tc.want)
		}
	}
}

// However early the time ends, the candidate is saved with what is known of it by then, and no run outlasts the end.
func TestStop(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	const shown, confirmed = 1, 1 + confirm.UsualRound // starts of the target
	for _, tc := range []struct {
		what               string
		answer             string
		stop               func(*triage.Triage)
		after              int
		late, reproducible bool
		steps              int
	}{
		{"before the first run", moved["GET FOO"], (*triage.Triage).Stop, 0, true, false, 4},
		{"during the confirmation", moved["GET FOO"], (*triage.Triage).Stop, shown, true, false, 3},
		{"during the confirmation of a crash", "die", (*triage.Triage).Stop, shown, false, true, 3},
		{"during the reduction", moved["GET FOO"], (*triage.Triage).Stop, confirmed, false, true, 3},
		{"only the reduction", moved["GET FOO"], (*triage.Triage).StopReducing, confirmed, false, true, 3},
	} {
		t.Run(tc.what, func(t *testing.T) {
			var tri *triage.Triage
			target := fuzztest.BeforeStart(faketest.New(map[string]string{"GET FOO": tc.answer}), func(ctx context.Context, n int) {
				if n == tc.after+1 {
					tc.stop(tri)
					<-ctx.Done()
				}
			})
			tri = newTriage(t, nil, nil, func(o *triage.Options) { o.Target, o.Parallel = target, 1 })
			c := triage.Candidate{Case: steps("node a", "a PING", "a GET foo", "a DBSIZE"), Kind: causekey.Divergence, Note: "GET"}
			g := add(t, tri, c)
			if g.OutOfTime != tc.late || g.Reproducible() != tc.reproducible || g.Steps != tc.steps {
				t.Errorf("%+v", g)
			}
			if _, err := scenario.LoadFile(g.Path); err != nil {
				t.Error(err)
			}
			if kept := tri.Checkpoint(1); (len(kept) == 0) != tc.late {
				t.Errorf("a resumed campaign would start with %d groups", len(kept))
			}
		})
	}
}

// An engine's result replaces the first run, although the saved case has other line numbers.
func TestResultOfTheEngine(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	c, err := verb.Validate(steps("node a", "a PING", "a GET foo", "a DBSIZE"))
	if err != nil {
		t.Fatal(err)
	}
	res := runner.Run(t.Context(), c, runner.Config{Oracle: faketest.New(nil), Target: faketest.New(moved), Explore: true})
	tri := newTriage(t, nil, moved, nil)
	g := add(t, tri, triage.Candidate{Case: c, Result: res, Small: true})
	if g.Cause != "divergence GET: -MOVED, not nil" || !g.Reproducible() || g.Steps != 3 || tri.Runs() != confirm.UsualRound {
		t.Errorf("%+v after %d runs", g, tri.Runs())
	}
}

// A trusted reference needs no rerun to blame the target for a crash, so the bug is filed at once. Between two builds it waits for the next campaign.
func TestCrashWithoutTimeForRerunsInACollection(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	for onlyNew, want := range map[bool]struct{ exit, filed int }{false: {outcome.ExitDifferent, 1}, true: {outcome.ExitOK, 0}} {
		bugs, err := tracker.Load(t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		var tri *triage.Triage
		target := fuzztest.BeforeStart(faketest.New(map[string]string{"GET FOO": "die"}), func(ctx context.Context, n int) {
			if n == 2 {
				tri.Stop()
				<-ctx.Done()
			}
		})
		tri = newTriage(t, nil, nil, func(o *triage.Options) {
			o.Target, o.Parallel, o.ReferenceKind, o.Bugs = target, 1, refkind.OfLive(onlyNew), bugs
		})
		g := add(t, tri, triage.Candidate{Case: steps("node a", "a GET foo"), Kind: causekey.TargetCrash, Note: "GET"})
		exit := outcome.Policy{ReferenceKind: refkind.OfLive(onlyNew), KeepsUnclear: true}.Exit(g.Outcome())
		if news := bugs.News(); exit != want.exit || !strings.HasPrefix(news.Headline(), fmt.Sprint(want.filed, " new")) {
			t.Errorf("only new is %t: exit code %d, %s: %+v", onlyNew, exit, news.Headline(), g)
		}
	}
}
