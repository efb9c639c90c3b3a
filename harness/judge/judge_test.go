package judge_test

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
)

// Each side gives its answers in turn, and repeats the last. The first pair is the observation. Commas separate the lines of an answer.
func TestRulings(t *testing.T) {
	for _, tc := range []struct {
		what, reference, target string
		class                   judge.Class
		exact, shifted          bool
		want                    judge.Ruling
	}{
		{what: "always", reference: ":1", target: ":2", want: judge.Confirmed},
		{what: "once", reference: ":1", target: ":2 :1", want: judge.Unconfirmed},
		{what: "four of nine", reference: ":1", target: ":2 :1 :2 :2 :2 :2 :1", want: judge.Unconfirmed},
		{what: "five of nine", reference: ":1", target: ":2 :1 :2 :1 :2 :1 :2 :2 :1 :2", want: judge.Confirmed},
		{what: "an invariant twice", reference: ":1", target: ":2 :1 :1 :1 :1 :2 :1", class: judge.Broken, want: judge.Confirmed},
		{what: "an invariant once", reference: ":1", target: ":2 :1", class: judge.Broken, want: judge.Unconfirmed},
		{what: "a crash once", reference: ":1", target: ":2 :1", class: judge.Fatal, want: judge.Confirmed},
		{what: "the reference changes", reference: ":2 :1", target: ":1", want: judge.Noise},
		{what: "only a control shows it", reference: ":1 :1 :1 :1 :1 :2", target: ":2", want: judge.Noise},
		{what: "a random number", reference: ":1 :5 :7", target: ":2", want: judge.Noise},
		{what: "beyond a mask's bound", reference: ":1 :5 :7", target: ":2000", exact: true, want: judge.Confirmed},
		{what: "another number when delayed", reference: ":1 :1 :1 :1 :7", target: ":2", shifted: true, want: judge.Confirmed},
		{what: "that number when delayed", reference: ":1 :1 :1 :1 :2", target: ":2", shifted: true, want: judge.Noise},
		{what: "a random order", reference: "*3,a,b,c *3,a,c,b", target: "*3,c,b,a", want: judge.Noise},
		{what: "a random order and number", reference: "*4,a,b,c,t=1 *4,a,c,b,t=2", target: "*4,t=3,c,b,a", want: judge.Noise},
		{what: "another member among them", reference: "*4,a,b,c,t=1 *4,t=2,c,b,a", target: "*4,a,d,c,t=3", want: judge.Confirmed},
		{what: "a rare one of several", reference: "+a-1 +a-2 +a-1 +a-2 +a-1 +a-2 +a-1 +a-2 +b", target: "+b", want: judge.Noise},
		{what: "other members", reference: "*3,a,b,c *3,a,c,b", target: "*3,a,b,d", want: judge.Confirmed},
		{what: "another error", reference: "+OK -CLUSTERDOWN", target: "-NOPERM", want: judge.Confirmed},
	} {
		next := func(answers string) func() []string {
			left := strings.Fields(answers)
			return func() []string {
				first := left[0]
				left = left[min(1, len(left)-1):]
				return strings.Split(first, ",")
			}
		}
		reference, target := next(tc.reference), next(tc.target)
		rerun := func(context.Context) judge.Sample { return answers(reference(), target()) }
		in := judge.Input{Rerun: rerun, Control: func(context.Context, int, bool) judge.Sample {
			return judge.Sample{Reference: judge.Shown{Answer: reference()}, Shifted: tc.shifted}
		}}
		o := judge.Observation{Class: cmp.Or(tc.class, judge.Difference), Exact: tc.exact, Seen: rerun(t.Context())}
		if got := judge.Try(t.Context(), in, o, authority); got.Ruling != tc.want {
			t.Errorf("%s: %+v, want %s", tc.what, got.Tally, tc.want)
		}
	}
}

// A final state that the target always has is excused if the reference has that very state, even in one of many runs.
func TestRareStateOfAnAuthority(t *testing.T) {
	const rareRun = 20
	for rare, want := range map[string]judge.Ruling{"two": judge.Noise, "three": judge.Confirmed, "one": judge.Confirmed} {
		runs := 0
		in := judge.Input{Control: func(context.Context, int, bool) judge.Sample {
			state := "one"
			if runs++; runs == rareRun {
				state = rare
			}
			return judge.Sample{Reference: judge.Shown{Answer: []string{state}}}
		}}
		o := judge.Observation{Class: judge.Difference, Exact: true, Seen: answers([]string{"one"}, []string{"two"})}
		if got := judge.Try(t.Context(), in, o, judge.Policy{Thorough: true}); got.Ruling != want || runs < rareRun {
			t.Errorf("%s: %+v after %d runs of the reference, want %s", rare, got.Tally, runs, want)
		}
	}
}

var authority, twoBuilds = judge.InRounds(3), judge.ComparingRates(3)

func answers(reference, target []string) judge.Sample {
	return judge.Sample{Reference: judge.Shown{Answer: reference}, Target: judge.Shown{Answer: target}, Hit: !slices.Equal(reference, target)}
}

func failures(reference, target failure.Signature) judge.Sample {
	return judge.Sample{Reference: judge.Shown{Failure: reference}, Target: judge.Shown{Failure: target}}
}

const lives, here, there, segv failure.Signature = "", "crash in f", "crash in g", "crash signal 11 in f"

// when returns a failure if it occurs.
func when(occurs bool, s failure.Signature) failure.Signature {
	if occurs {
		return s
	}
	return lives
}

func TestInterruptedRunProvesNothing(t *testing.T) {
	for _, p := range []judge.Policy{authority, twoBuilds} {
		ctx, cancel := context.WithCancel(t.Context())
		in := judge.Input{Rerun: func(context.Context) judge.Sample {
			cancel()
			return judge.Sample{Hit: true}
		}}
		got := judge.Try(ctx, in, judge.Observation{Class: judge.Difference}, p)
		if !got.OutOfTime || got.Runs+got.Hits > 0 || got.Ruling != judge.Unconfirmed || !got.Unasked() {
			t.Errorf("%+v", got)
		}
	}
}

func TestFailures(t *testing.T) {
	for _, tc := range []struct {
		what        string
		ofReference bool
		ofMemory    bool
		// The accused side fails in every rerun or in none. The other one fails in the control with that number, from 1, or never.
		always  bool
		sharing int
		want    judge.Ruling
	}{
		{what: "only the target", always: true, want: judge.Confirmed},
		{what: "only the target, once", want: judge.Confirmed},
		{what: "both", always: true, sharing: 1, want: judge.Inherited},
		{what: "the reference too late", always: true, sharing: 4, want: judge.Confirmed},
		{what: "a memory error that spares the reference at first", ofMemory: true, always: true, sharing: 9, want: judge.Inherited},
		{what: "a memory error of the target", ofMemory: true, always: true, want: judge.Confirmed},
		{what: "both, rarely", sharing: 20, want: judge.Inherited},
		{what: "only the reference", ofReference: true, always: true, want: judge.Fixed},
		{what: "the reference first", ofReference: true, sharing: 3, want: judge.Inherited},
	} {
		own := cmp.Or(when(tc.ofMemory, segv), here)
		run := func(accused, other bool) judge.Sample {
			if tc.ofReference {
				accused, other = other, accused
			}
			return failures(when(other, own), when(accused, own))
		}
		in := judge.Input{
			Rerun:   func(context.Context) judge.Sample { return run(tc.always, false) },
			Control: func(_ context.Context, n int, _ bool) judge.Sample { return run(false, n+1 == tc.sharing) },
		}
		o := judge.Observation{Class: judge.Fatal, OfReference: tc.ofReference, Seen: run(true, false)}
		if got := judge.Try(t.Context(), in, o, authority); got.Ruling != tc.want {
			t.Errorf("%s: %+v, want %s", tc.what, got.Tally, tc.want)
		}
	}
}

func TestFailuresOfFuzzedInputs(t *testing.T) {
	type list = []failure.Signature
	for _, tc := range []struct {
		what string
		// The reference fails as its list says, and then as the last entry.
		other                 list
		comesAgain, elsewhere bool
		want                  judge.Ruling
		asked                 int
	}{
		{what: "both crash", other: list{here}, comesAgain: true, want: judge.Inherited, asked: 1},
		{what: "only the target", other: list{lives}, comesAgain: true, want: judge.Confirmed, asked: 3},
		{what: "each in its own place", other: list{there}, comesAgain: true, want: judge.Confirmed, asked: 3},
		{what: "the same crash on another input", other: list{lives}, comesAgain: true, elsewhere: true, want: judge.Confirmed, asked: 3},
		{what: "once, and never on the reference", other: list{lives}, want: judge.Confirmed, asked: 21},
		{what: "a rare crash of both", other: list{lives, lives, lives, lives, here}, want: judge.Inherited, asked: 6},
		{what: "a place that moves", other: list{there}, want: judge.Inherited, asked: 1},
		{what: "now a crash and now a hang", other: list{failure.Hang}, want: judge.Inherited, asked: 1},
		{what: "or garbage", other: list{failure.Invariant("PING: resp: offset N")}, want: judge.Inherited, asked: 1},
		{what: "a broken invariant is no crash", other: list{failure.Invariant("x")}, want: judge.Confirmed, asked: 21},
		{what: "a race that no input causes", other: list{lives}, elsewhere: true, want: judge.Inherited, asked: 21},
	} {
		in := judge.Input{
			Rerun: func(context.Context) judge.Sample { return failures(lives, when(tc.comesAgain, here)) },
			Control: func(_ context.Context, n int, _ bool) judge.Sample {
				return failures(tc.other[min(n, len(tc.other)-1)], lives)
			},
		}
		o := judge.Observation{Class: judge.Fatal, Seen: failures(lives, here), Fuzzed: true}
		if in.Register = register.New(); tc.elsewhere {
			in.Register.Reference.Add(t.Context(), here, "")
		}
		if got := judge.Try(t.Context(), in, o, authority); got.Ruling != tc.want || got.Controls != tc.asked {
			t.Errorf("%s: %+v, want %s after %d controls", tc.what, got.Tally, tc.want, tc.asked)
		}
	}
}
