package runner

import (
	"context"
	"sync/atomic"

	"github.com/slotdiff/slotdiff/harness/runner/suite"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// Events are callbacks for a suite's progress. They are called one at a time, and any may be nil.
type Events suite.Events

// RunAll runs every case, at most parallel at a time, as [suite.Run] does.
func RunAll(ctx context.Context, cases []*scenario.Case, options Config, parallel int, ev Events) []*verdict.Result {
	cfg := attempt{Config: options, inSuite: true, reporters: new(reporters)}
	if cfg.Proven == nil {
		cfg.Proven = new(Proven)
	}
	var runs atomic.Uint64
	runCase := func(ctx context.Context, c *scenario.Case, starts suite.Gate, retry bool) *verdict.Result {
		own := cfg
		own.Starts = starts
		if cfg.VariesSeed {
			own.Seed += runs.Add(1)
		}
		if retry {
			own.Proven = new(Proven) // the first attempt may have cached the very check that failed
			own.Reused, own.retry = nil, true
		}
		return own.run(ctx, c)
	}
	var counters *counting
	if cfg.Probed != nil && cfg.Probed.Counts != nil {
		counters = newCounting(ctx, cfg, ev, len(cases), parallel)
		ev.Started, ev.Finished = counters.started, counters.finished
	}
	results := suite.Run(ctx, cases, suite.Config{
		Play: runCase, Equip: cfg.equip, ReferenceKind: cfg.referenceKind(), Drivers: cfg.drivers(), Parallel: parallel, Again: cfg.Again,
		Prefer: cfg.Prefer, Prepare: cfg.Prepare, FailFast: cfg.FailFast, Events: suite.Events(ev),
	})
	if counters != nil {
		counters.conclude(results)
	}
	return results
}

func (cfg attempt) drivers() suite.Drivers {
	return suite.Drivers{Oracle: cfg.Oracle, Target: cfg.Target}
}
