package judge_test

import (
	"context"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/internal/harness/judge"
	"github.com/slotdiff/slotdiff/internal/harness/noise"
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
		rerun := func(context.Context) judge.Run {
			r := judge.Run{Reference: reference(), Target: target()}
			r.Hit = noise.Varies([][]string{r.Reference, r.Target})
			return r
		}
		trial := judge.Trial{
			Class: tc.class, Exact: tc.exact, Runs: 3, Seen: rerun(t.Context()), Rerun: rerun,
			Control: func(context.Context, int, bool) judge.Run {
				return judge.Run{Reference: reference(), Shifted: tc.shifted}
			},
		}
		if tally := trial.Confirm(t.Context()); tally.Rule(tc.class) != tc.want {
			t.Errorf("%s: %+v, want ruling %d", tc.what, tally, tc.want)
		}
	}
}

func TestInterruptedRunProvesNothing(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	trial := judge.Trial{Runs: 3, Rerun: func(context.Context) judge.Run {
		cancel()
		return judge.Run{Hit: true}
	}}
	if got := trial.Confirm(ctx); got != (judge.Tally{OutOfTime: true}) || got.Rule(judge.Difference) != judge.Unconfirmed {
		t.Errorf("%+v", got)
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
		trial := judge.Trial{
			Class: judge.Fatal, OfReference: tc.ofReference, OfMemory: tc.ofMemory, Runs: 3, Seen: judge.Run{Hit: true},
			Rerun:   func(context.Context) judge.Run { return judge.Run{Hit: tc.always} },
			Control: func(_ context.Context, n int, _ bool) judge.Run { return judge.Run{Shared: n+1 == tc.sharing} },
		}
		if tally := trial.Confirm(t.Context()); tally.Rule(judge.Fatal) != tc.want {
			t.Errorf("%s: %+v, want ruling %d", tc.what, tally, tc.want)
		}
	}
}

// Both sides toss the same coin. The manual states these rates.
func TestErrorRates(t *testing.T) {
	const inputs = 20000
	random := rand.New(rand.NewPCG(1, 2))
	for _, p := range []float64{0.02, 0.04, 0.08, 0.15, 0.3, 0.5} {
		toss := func() bool { return random.Float64() < p }
		answer := func() []string { return []string{strconv.FormatBool(toss())} }
		differ := func(context.Context) judge.Run {
			r := judge.Run{Reference: answer(), Target: answer()}
			r.Hit = r.Reference[0] != r.Target[0]
			return r
		}
		crash := func(context.Context) judge.Run { return judge.Run{Hit: toss(), Shared: toss()} }
		races, crashes, ofMemory := map[judge.Ruling]int{}, map[judge.Ruling]int{}, 0
		for range inputs {
			if seen := differ(t.Context()); seen.Hit {
				control := func(context.Context, int, bool) judge.Run { return judge.Run{Reference: answer()} }
				trial := judge.Trial{Runs: 3, Seen: seen, Rerun: differ, Control: control}
				races[trial.Confirm(t.Context()).Rule(judge.Difference)]++
			}
			if seen := crash(t.Context()); seen.Hit {
				control := func(context.Context, int, bool) judge.Run { return judge.Run{Shared: toss()} }
				trial := judge.Trial{Class: judge.Fatal, Runs: 3, Seen: seen, Rerun: crash, Control: control}
				crashes[trial.Confirm(t.Context()).Rule(judge.Fatal)]++
			}
		}
		for range inputs { // only the target gets these, so the reference is asked in the controls alone
			trial := judge.Trial{
				Class: judge.Fatal, OfMemory: true, Runs: 3, Seen: judge.Run{Hit: true},
				Rerun:   func(context.Context) judge.Run { return judge.Run{Hit: toss()} },
				Control: func(context.Context, int, bool) judge.Run { return judge.Run{Shared: toss()} },
			}
			if !toss() {
				continue
			}
			if tally := trial.Confirm(t.Context()); tally.Hits == tally.Runs && tally.Rule(judge.Fatal) == judge.Confirmed {
				ofMemory++
			}
		}
		if ofMemory >= inputs/1000 {
			t.Errorf("frequency %g: %d memory errors in %d inputs come in every rerun and are blamed on the target", p, ofMemory, inputs)
		}
		if races[judge.Confirmed] >= 3*inputs/1000 || races[judge.Unconfirmed] >= 16*inputs/1000 || crashes[judge.Confirmed] >= 16*inputs/1000 {
			t.Errorf("frequency %g: rulings on races %v and on crashes %v in %d inputs", p, races, crashes, inputs)
		}
	}
}
