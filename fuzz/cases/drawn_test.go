package cases

import (
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/cases/caserun"
	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

func drawingEngine() *Engine {
	e := engineWithHistories(4)
	e.run.Reference = bugs.Detect(oracle.Identity{Product: "redis", Version: oracle.BaselineVersion})
	e.Support = cmdgen.PairSupport([2]*cmdgen.Catalog{cmdgen.LoadCatalog(), cmdgen.LoadCatalog()}, 0)
	e.Support.Directives = slices.DeleteFunc(slices.Clone(cmdgen.Directives), func(d cmdgen.Directive) bool { return d.Name == "appendonly" })
	return e
}

func (e *Engine) drawn(seed uint64) *scenario.Case { return e.longHistories(seed)[3].Mutants[0] }

func TestNoDrawnHistoryIsHeldBack(t *testing.T) {
	t.Parallel()
	e := drawingEngine()
	for seed := range uint64(3) {
		if why := caserun.Hazard(e.drawn(seed), e.run.Reference); why != "" {
			t.Errorf("seed %d is held back as %s", seed, why)
		}
	}
}

// Redis and the bundled node agree, and every client that waits is served.
func TestDrawnHistoriesOnRedis(t *testing.T) {
	t.Parallel()
	longtest.Slow(t)
	cfg := runner.Config{Oracle: oracletest.Redis(t), Target: oracletest.Bundled(t), Explore: true, Patience: caserun.Patience}
	ctx := t.Context()
	e, served := drawingEngine(), 0
	for seed := range uint64(2) {
		res := runner.Run(ctx, e.drawn(seed), cfg)
		if res.Verdict != verdict.Pass {
			t.Errorf("seed %d: %s, %s", seed, res.Verdict, res.Cause)
		}
		for _, st := range res.Steps {
			if !strings.Contains(st.Text, " recv ") {
				continue
			}
			if served++; slices.Equal(st.Oracle.Given(), []string{"nothing"}) {
				t.Errorf("seed %d, line %d: the client still waits", seed, st.Line)
			}
		}
	}
	if served == 0 {
		t.Error("no client has waited")
	}
}
