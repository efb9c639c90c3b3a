package execute

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/slowdown"
)

func TestLimitOfAWait(t *testing.T) {
	const line, within = 7, time.Minute
	atOnce, later := map[int]time.Duration{line: 0}, map[int]time.Duration{line: 10 * time.Second}
	for name, row := range map[string]struct {
		role     verdict.Source
		redis    map[int]time.Duration
		refused  bool
		peers    bool
		expect   string
		slowdown int
		want     time.Duration
	}{
		"Redis does it at once":   {role: verdict.Target, redis: atOnce, want: 3 * time.Second},
		"Redis needs a timer":     {role: verdict.Target, redis: later, want: 18 * time.Second},
		"never beyond the step":   {role: verdict.Target, redis: map[int]time.Duration{line: 50 * time.Second}, want: within},
		"a user's case":           {role: verdict.Target, want: within},
		"the reference":           {role: verdict.Oracle, redis: atOnce, want: within},
		"after a refusal":         {role: verdict.Target, redis: later, refused: true, want: 3 * time.Second},
		"with peers":              {role: verdict.Target, redis: atOnce, peers: true, want: 8 * time.Second},
		"a refusal with peers":    {role: verdict.Target, redis: later, refused: true, peers: true, want: 3 * time.Second},
		"a slow server":           {role: verdict.Target, redis: atOnce, slowdown: 2, want: 6 * time.Second},
		"silence is not extended": {role: verdict.Target, expect: verb.Nothing, slowdown: 2, want: within},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx := slowdown.With(t.Context(), row.slowdown)
			s := &side{role: row.role, clock: fastClock{speed: 1}}
			c := &call{Reading: &verb.Reading{Step: &scenario.Step{Line: line, Expect: []string{row.expect}}}, side: s}
			(&Lockstep{sides: []*side{s}, redisTimes: row.redis, hasPeers: row.peers}).ration(c.Reading, row.refused)
			begun := time.Now()
			for end, _ := c.allow(ctx, within); !end.Passed(); {
				<-time.After(end.Left())
			}
			if got := time.Since(begun); (got - row.want).Abs() > row.want/50 {
				t.Errorf("%s: waited %v, want %v", name, got, row.want)
			}
		})
	}
}

// A rerun is spared the whole limit only if the reference has never got there.
func TestReferenceWaitsUntilItHasShownThatItNeverGetsThere(t *testing.T) {
	const within = time.Minute
	st := &verb.Reading{Op: &verb.Recv{}, Step: &scenario.Step{Line: 7}}
	reference := &side{role: verdict.Oracle, referenceKind: refkind.OtherBuild, waits: new(WaitRecord)}
	l := &Lockstep{sides: []*side{reference}, redisTimes: map[int]time.Duration{st.Step.Line: 0}}
	run := func(refused bool, answer string) time.Duration {
		l.ration(st, refused)
		l.noteArrival(st, &verdict.Step{Oracle: &verdict.Answer{Lines: []string{answer}}})
		return reference.limit.atMost(within)
	}
	for range enoughTimeouts {
		if short, whole := run(true, verb.Nothing), run(false, verb.Nothing); short != minWait || whole != within {
			t.Fatalf("it gets %v after a refusal, and otherwise %v", short, whole)
		}
	}
	if got := run(false, "+OK"); got != minWait {
		t.Errorf("it gets %v although it has never got there", got)
	}
	for range 2 * enoughTimeouts {
		if got := run(false, verb.Nothing); got != within {
			t.Fatalf("it gets %v although it has got there once", got)
		}
	}
}
