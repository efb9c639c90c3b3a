package runner

import (
	"context"

	"github.com/slotdiff/slotdiff/harness/runner/suite"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// Events are callbacks for a suite's progress. They are called one at a time, and any may be nil.
type Events suite.Events

// RunAll runs every case with cfg, at most parallel at a time, as [suite.Run] does.
func RunAll(ctx context.Context, cases []*scenario.Case, cfg Config, parallel int, ev Events) []*verdict.Result {
	if cfg.Proven == nil {
		cfg.Proven = new(Proven)
	}
	cfg.inSuite, cfg.reporters = true, new(reporters)
	attempt := func(ctx context.Context, c *scenario.Case, starts suite.Gate, retry bool) *verdict.Result {
		own := cfg
		own.starts = starts
		if retry {
			own.Proven = new(Proven) // the first attempt may have cached the very check that failed
			own.Reused, own.retry = nil, true
		}
		return Run(ctx, c, own)
	}
	var counters *counting
	if cfg.Probed != nil && cfg.Probed.Counts != nil {
		counters = newCounting(ctx, cfg, ev, len(cases), parallel)
		ev.Started, ev.Finished = counters.started, counters.finished
	}
	results := suite.Run(ctx, cases, suite.Config{
		Play: attempt, Equip: cfg.equip, ReferenceKind: cfg.referenceKind(), Drivers: cfg.drivers(), Parallel: parallel, Again: cfg.Again,
		FailFast: cfg.FailFast, Events: suite.Events(ev),
	})
	if counters != nil {
		counters.conclude(results)
	}
	return results
}

// StartingThrough returns a copy of cfg whose servers start only when the argument starts admits them. Cases that share that argument thus limit how
// many servers start at once.
func (cfg Config) StartingThrough(starts suite.Gate) Config {
	cfg.starts = starts
	return cfg
}

func (cfg Config) drivers() suite.Drivers {
	return suite.Drivers{Oracle: cfg.Oracle, Target: cfg.Target}
}
