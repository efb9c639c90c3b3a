package commands

import (
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/harness/answer/mask"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

// BenchmarkEpisode runs streams against Redis and the bundled node. Its CPU profile shows only the fuzzer.
func BenchmarkEpisode(b *testing.B) {
	redis := oracletest.Redis(b)
	exe := setuptest.Build(b, b.TempDir(), "../../cmd/slotnode")
	for _, lockstep := range []bool{false, true} {
		b.Run(map[bool]string{false: "windowed", true: "lockstep"}[lockstep], func(b *testing.B) {
			e := newEngine(b, Options{Oracle: redis, Target: open(b, exe, 0), Commands: b.N, Lockstep: lockstep, ShrinkBudget: -1})
			speed, err := e.Bench(b.Context(), 1, 1)
			if err != nil {
				b.Fatal(err)
			}
			b.ReportMetric(speed.Pairs, "pairs/s")
			b.ReportMetric(speed.Ratio(), "of-ceiling")
		})
	}
}

// BenchmarkStreamAsCase sends one stream to Redis twice: through this package's sessions, and as a case with the same windows.
func BenchmarkStreamAsCase(b *testing.B) {
	redis := oracletest.Redis(b)
	e := newEngine(b, Options{Oracle: redis, Target: redis, Commands: 20_000, ShrinkBudget: -1})
	e.bed.bind(b.Context())
	if err := e.prepare(b.Context()); err != nil {
		b.Fatal(err)
	}
	for i := range e.target.Catalog.All {
		if c := &e.target.Catalog.All[i]; mask.ForFuzzing(c.MaskName()) != nil && c.Keyed { // a case has none of those masks
			e.target.Omit(c)
		}
	}
	cfg := runner.Config{Oracle: redis, Target: redis, Explore: true, SkipEnd: true}
	var sessions, cases time.Duration
	for b.Loop() {
		ep := e.newEpisode(1)
		if err := e.bed.build(b.Context(), ep.topo); err != nil {
			b.Fatal(err)
		}
		began := time.Now()
		if d, err := ep.run(b.Context()); d != nil || err != nil {
			b.Fatal(d, err)
		}
		sessions += time.Since(began)
		c, err := verb.Validate(pipelinedCase(ep.topo, ep.ops(&difference{window: -1, sent: len(ep.p.sent)}), "a stream", 1))
		if err != nil {
			b.Fatal(err)
		}
		c.Header.Deadline = time.Minute
		res := runner.Run(b.Context(), c, cfg)
		if len(res.Steps) < len(c.StepList()) {
			b.Fatal(res.Cause)
		}
		c.Sections = c.Sections[:1]
		cases += res.Duration - runner.Run(b.Context(), c, cfg).Duration // without the set-up
	}
	b.ReportMetric(sessions.Seconds()/cases.Seconds(), "case/session-rate")
}
