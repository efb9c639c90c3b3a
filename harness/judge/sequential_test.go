package judge_test

import (
	"context"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
)

// nth returns what a side shows in a run. It shows the words before a semicolon once each, and then the others in a cycle. # is a number
// that never repeats.
func nth(script string, n, side int) string {
	once, cycle, ok := strings.Cut(script, ";")
	if !ok {
		once, cycle = "", once
	}
	words := strings.Fields(once)
	for len(words) <= n {
		words = append(words, strings.Fields(cycle)...)
	}
	return strings.ReplaceAll(words[n], "#", strconv.Itoa(100+2*n+side))
}

// checkSaved fails unless the saved table of a trial gives its ruling.
func checkSaved(t *testing.T, trial judge.Trial) {
	t.Helper()
	var saved judge.Trial
	if err := json.Unmarshal(trial.Saved().Text(false), &saved); err != nil {
		t.Fatal(err)
	}
	if again, more := judge.Rule(saved.Table, saved.Policy); again != trial.Tally || again != saved.Tally || more != (judge.Request{}) {
		t.Errorf("the saved table gives %+v and %+v, want %+v", again, more, trial.Tally)
	}
}

func TestAnswersOfTwoBuilds(t *testing.T) {
	for _, tc := range []struct {
		what, reference, target string
		want                    judge.Ruling
		reruns                  int
	}{
		{"always", ":1", ":2", judge.Confirmed, 6},
		{"one in five", ":1", ":2 :1 :1 :1 :1", judge.Confirmed, 48},
		{"once", ":1", ":2; :1", judge.Rare, 24},
		{"twice", ":1", ":2 :2; :1", judge.Rare, 60},
		{"three times", ":1", ":2 :2 :2; :1", judge.Unconfirmed, 300},
		{"the reference once", ":2; :1", ":1", judge.Noise, 3},
		{"a race of both", ":1 :1 :1 :1 :2", ":2 :1 :1 :1 :1", judge.Noise, 6},
		{"from a fifth to always", ":1 :1 :1 :1 :2", ":2", judge.Confirmed, 12},
		{"from a fifth to two fifths, which is missed", ":1 :1 :1 :1 :2", ":2 :1 :2 :1 :1", judge.Noise, 6},
		{"a random number", ":#", ":#", judge.Noise, 3},
		{"only the target varies", ":0", ":#", judge.Confirmed, 6},
		{"it stops varying", ":#", ":0", judge.Confirmed, 12},
		{"one of two fields stops varying", "$,a:#,b:#", "$,a:#,b:0", judge.Confirmed, 12},
		{"a race with a noisy field", "$,a:#,ok", "$,a:#,bad $,a:#,ok $,a:#,ok", judge.Confirmed, 24},
		{"one that only a rerun shows", "$,a:#,ok", "$,a:#,ok $,a:#,ok $,a:#,bad", judge.Confirmed, 30},
		{"another type with a noisy field", ":#", "-ERR", judge.Confirmed, 6},
		{"no rerun gets there", ":1; none", ":2; none", judge.Unconfirmed, 24},
	} {
		t.Run(tc.what, func(t *testing.T) {
			run := func(n int) judge.Sample {
				if nth(tc.target, n, 1) == "none" {
					return judge.Sample{}
				}
				return answers(strings.Split(nth(tc.reference, n, 0), ","), strings.Split(nth(tc.target, n, 1), ","))
			}
			got := fill(judge.Observation{Class: judge.Difference, Seen: run(0)}, twoBuilds, run)
			if got.Ruling != tc.want || got.Runs != tc.reruns {
				t.Errorf("%+v, want %s after %d reruns", got.Tally, tc.want, tc.reruns)
			}
			checkSaved(t, got)
		})
	}
}

// f2 is a crash in the function f at step 2.
func TestFailuresOfTwoBuilds(t *testing.T) {
	for _, tc := range []struct {
		what, reference, target string
		about                   judge.Observation
		want                    judge.Ruling
		rates                   [3]int // of the target, of the reference, and the runs
	}{
		{"always", "-", "f1", judge.Observation{}, judge.Confirmed, [3]int{7, 0, 7}},
		{"one in five", "-", "f1 - - - -", judge.Observation{}, judge.Confirmed, [3]int{10, 0, 49}},
		{"once", "-", "f1; -", judge.Observation{}, judge.Unconfirmed, [3]int{1, 0, 61}},
		{"both", "f1", "f1", judge.Observation{}, judge.Inherited, [3]int{4, 4, 4}},
		{"from a fifth to always", "f1 - - - -", "f1", judge.Observation{}, judge.Confirmed, [3]int{13, 3, 13}},
		{"renamed", "g1", "f1", judge.Observation{Reduced: true}, judge.Inherited, [3]int{4, 4, 4}},
		{"another name before the reduction", "g1", "f1", judge.Observation{}, judge.Confirmed, [3]int{7, 0, 7}},
		{"another name at another step", "g1", "f2", judge.Observation{Reduced: true}, judge.Confirmed, [3]int{7, 0, 7}},
		{"the same name on less input", "f2", "f1", judge.Observation{Reduced: true}, judge.Confirmed, [3]int{7, 0, 7}},
		{"only the reference", "f1", "-", judge.Observation{OfReference: true}, judge.Fixed, [3]int{0, 7, 7}},
		{"the reference once", "f1; -", "-", judge.Observation{OfReference: true}, judge.Rare, [3]int{0, 1, 4}},
	} {
		t.Run(tc.what, func(t *testing.T) {
			shown := func(word string) judge.Shown {
				if word == "-" {
					return judge.Shown{}
				}
				return judge.Shown{Failure: failure.Signature("crash in " + word[:1]), Step: int(word[1] - '0')}
			}
			run := func(n int) judge.Sample {
				return judge.Sample{Reference: shown(nth(tc.reference, n, 0)), Target: shown(nth(tc.target, n, 1))}
			}
			tc.about.Class, tc.about.Seen = judge.Fatal, run(0)
			got := fill(tc.about, twoBuilds, run)
			rates := fmt.Sprintf("in %d of %d runs of the target, and %d of %[2]d of the reference", tc.rates[0], tc.rates[2], tc.rates[1])
			if got.Ruling != tc.want || got.Rates != rates {
				t.Errorf("%+v, want %s %s", got.Tally, tc.want, rates)
			}
			if private := got.Saved().Text(true) == nil; private != (tc.reference != "-") {
				t.Errorf("the table is private: %t", private)
			}
			checkSaved(t, got)
		})
	}
}

// An answer that depends only on which side starts first is noise.
func TestBuildsTakeTurns(t *testing.T) {
	run := func(ctx context.Context) judge.Sample {
		return wrongAnswer(nil, !judge.TargetFirst(ctx), judge.TargetFirst(ctx))
	}
	got := judge.Try(t.Context(), judge.Input{Rerun: run}, judge.Observation{Class: judge.Difference, Seen: run(t.Context())}, twoBuilds)
	if got.Ruling != judge.Noise {
		t.Errorf("%+v", got.Tally)
	}
}

// The cells of a row are separate inputs, unless one of the crashes is a memory error. A new crash in such a row is missed.
func TestCrashesInOneRow(t *testing.T) {
	for old, want := range map[failure.Signature]judge.Ruling{there: judge.Confirmed, segv: judge.Inherited} {
		run := failures(old, here)
		run.Reference.Answer, run.Target.Answer = []string{"A7 closed"}, []string{"A3 closed"}
		got := fill(judge.Observation{Class: judge.Fatal, Reduced: true, Seen: run}, twoBuilds, func(int) judge.Sample { return run })
		if got.Ruling != want {
			t.Errorf("%s: %+v, want %s", old, got.Tally, want)
		}
	}
}

func TestSlowInputNeedsTwoRounds(t *testing.T) {
	looks := 0
	in := judge.Input{Parallel: judge.LoneReruns, Slow: true, Rerun: func(context.Context) judge.Sample { return wrongAnswer(nil, false, false) }}
	in.Settled = func() bool {
		looks++
		return false
	}
	got := judge.Try(t.Context(), in, judge.Observation{Class: judge.Difference, Seen: wrongAnswer(nil, false, true)}, twoBuilds)
	if rounds := looks - 1; got.Ruling != judge.Rare || rounds != 2 {
		t.Errorf("%+v after %d rounds", got.Tally, rounds)
	}
}
