package runner

import (
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/oracle/faketest"
)

// A condition that is never met is still a difference after the extra time.
func TestPatienceEnds(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	const patience = 300 * time.Millisecond
	c := parseCase(t, "node a\n----\nok\n\nwait a within=50ms\nGET foo\n----\n\"bar\"\n")
	oracle := faketest.New(map[string]string{"GET FOO": "$3\r\nbar\r\n"})
	start := time.Now()
	res := Run(t.Context(), c, Config{Oracle: oracle, Target: faketest.New(nil), Mode: "strict", Explore: true, Patience: patience})
	if took := time.Since(start); res.Verdict != verdict.Fail || took < patience {
		t.Errorf("%s (%s) after %v", res.Verdict, res.Cause, took)
	}
}

func TestPatienceNeedsExplore(t *testing.T) {
	for _, cfg := range []Config{{Patience: time.Minute}, {Explore: true}} {
		if got := (&run{c: &verb.Case{Case: new(scenario.Case)}, cfg: attempt{Config: cfg}}).execution(t.Context()).Patience; got != 0 {
			t.Errorf("patience is %v with %+v", got, cfg)
		}
	}
}
