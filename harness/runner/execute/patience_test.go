package execute

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// A side that times out gets more time, once, but only if the other side has met the condition.
func TestPatience(t *testing.T) {
	const much = time.Minute
	recv := &verb.Reading{Op: &verb.Recv{}}
	wait := &verb.Reading{Op: &verb.Wait{}, Step: &scenario.Step{Expect: []string{"x"}}}
	said := func(lines ...string) *verdict.Answer { return &verdict.Answer{Lines: lines} }
	sides := func(st *verb.Reading) (*waiter, *waiter) {
		p := newRendezvous(much, 2, st)
		return p.waiter(), p.waiter()
	}
	for _, tc := range []struct {
		what  string
		step  *verb.Reading
		other *verdict.Answer
		want  time.Duration
	}{
		{"the other received something", recv, said("+OK"), much},
		{"the other received nothing", recv, said("nothing"), 0},
		{"the other received too little", recv, said("+OK", "nothing"), 0},
		{"the other failed", recv, &verdict.Answer{Lines: []string{"+OK"}, Fault: &verdict.Fault{}}, 0},
		{"the other saw the condition", wait, said("x"), much},
		{"the other saw something else", wait, said("y"), 0},
	} {
		for _, first := range []bool{true, false} {
			late, other := sides(tc.step)
			granted := make(chan time.Duration, 1)
			ask := func() { granted <- late.grant(t.Context()) }
			if first {
				go ask()
				other.answer(tc.other)
			} else {
				other.answer(tc.other)
				ask()
			}
			if got := <-granted; got != tc.want {
				t.Errorf("%s, first %v: %v, want %v", tc.what, first, got, tc.want)
			}
			if got := late.grant(t.Context()); got != 0 {
				t.Errorf("%s: granted twice", tc.what)
			}
		}
	}

	a, b := sides(recv)
	both := make(chan time.Duration, 2)
	go func() { both <- a.grant(t.Context()) }()
	go func() { both <- b.grant(t.Context()) }()
	if x, y := <-both, <-both; x != 0 || y != 0 {
		t.Errorf("both out of time: %v and %v", x, y)
	}

	over, cancel := context.WithCancel(t.Context())
	cancel()
	if a, _ := sides(recv); a.grant(over) != 0 {
		t.Error("granted though the case is over")
	}
	w := newRendezvous(0, 2, recv).waiter()
	if w.answer(said("x")); w.grant(t.Context()) != 0 {
		t.Error("granted without patience")
	}
	if newRendezvous(much, 1, recv) != nil {
		t.Error("one side has peers")
	}
}

func TestOnlyTheCaseKeepsAWaitForSilenceLong(t *testing.T) {
	silence := []string{verb.Nothing}
	for name, row := range map[string]struct {
		written []string // nil if the case itself expects silence
		adrift  bool
		want    time.Duration
	}{
		"the first silence of a recording": {[]string{"closed"}, false, time.Hour},
		"a later one":                      {[]string{"closed"}, true, minWait},
		"an event that the case forbids":   {nil, true, time.Hour},
	} {
		synctest.Test(t, func(t *testing.T) {
			c := &call{Reading: &verb.Reading{Step: &scenario.Step{Expect: silence, Replaced: row.written}}, side: &side{adrift: row.adrift}}
			c.side.clock.speed = 1
			if end, _ := c.allow(t.Context(), time.Hour); end.Left() != row.want {
				t.Errorf("%s gets %v, want %v", name, end.Left(), row.want)
			}
		})
	}
}
