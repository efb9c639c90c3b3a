package cases

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/cases/caserun"
	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

func TestFewLongHistoriesAreHeldBack(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	e := engineWithHistories(200)
	var held []string
	for _, ch := range e.longHistories(1) {
		if why := caserun.Hazard(ch.Mutants[0], e.run.Reference); why != "" {
			held = append(held, why)
		}
	}
	if len(held) > e.Histories/10 {
		t.Errorf("held back: %q", held)
	}
}

func TestNoBugOfRedisHoldsBackAHistoryOfData(t *testing.T) {
	t.Parallel()
	reference := bugs.Detect(oracle.Identity{Product: "redis", Version: "8.6.3"})
	if !reference.Has(bugs.SortStaleErrno) {
		t.Fatal("the bugs of Redis are not detected")
	}
	for _, ch := range engineWithHistories(3).longHistories(1)[1:] {
		if why := caserun.Hazard(ch.Mutants[0], reference); why != "" {
			t.Errorf("held back as %s", why)
		}
	}
}

// Redis and the bundled node agree on the data, and the history really gets to read it.
func TestHistoriesOfDataOnRedis(t *testing.T) {
	t.Parallel()
	longtest.Slow(t)
	histories := engineWithHistories(3).longHistories(1)
	cfg := runner.Config{Oracle: oracletest.Redis(t), Target: oracletest.Bundled(t), Explore: true, Patience: caserun.Patience}
	ctx := t.Context()
	for i, want := range map[int]string{1: `"MULTI"`, 2: " zset "} {
		res := runner.Run(ctx, histories[i].Mutants[0], cfg)
		shows := func(st verdict.Step) bool { return strings.Contains(strings.Join(st.Oracle.Given(), "\n"), want) }
		if res.Verdict != verdict.Pass || !slices.ContainsFunc(res.Steps[max(0, len(res.Steps)-8):], shows) {
			t.Errorf("history %d: %s, %s; want a pass that ends with %s", i, res.Verdict, res.Cause, want)
		}
	}
}

// Packets on two links can be read in either order, so a contest waits for each before it goes on.
func TestContestFencesEveryPacket(t *testing.T) {
	t.Parallel()
	for seed := range uint64(20) {
		steps := newContest(rand.New(rand.NewPCG(seed, 0)))
		for i, st := range steps[:len(steps)-1] {
			if verb := strings.Fields(st.Text() + " -")[1]; (verb == "send" || verb == "reply") && !strings.Contains(steps[i+1].Text(), " fence ") {
				t.Fatalf("seed %d: %s is followed by %s", seed, st.Text(), steps[i+1].Text())
			}
		}
	}
}

func engineWithHistories(n int) *Engine {
	e := newEngine(campaign.Env{Parallel: 1})
	e.Histories = n
	return e
}
