package runner

import (
	"context"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/suite"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/oracle"
)

// Events are told of a suite's progress, one call at a time. Any may be nil.
type Events suite.Events

// DefaultParallel is [suite.DefaultParallel].
func DefaultParallel(o oracle.Driver) int { return suite.DefaultParallel(o) }

// RunAll plays every case with cfg, at most parallel at a time, as [suite.Run] does.
func RunAll(ctx context.Context, cases []*scenario.Case, cfg Config, parallel int, ev Events) []*verdict.Result {
	if cfg.Proven == nil {
		cfg.Proven = new(Proven)
	}
	play := func(ctx context.Context, c *scenario.Case, starts suite.Gate, again bool) *verdict.Result {
		own := cfg
		own.starts = starts
		if again {
			own.Proven = new(Proven) // what the first play has proven may be what failed
			own.Reused, own.retry = nil, true
		}
		res := Run(ctx, c, own)
		excuseVarying(ctx, c, own, res)
		return res
	}
	return suite.Run(ctx, cases, suite.Config{
		Play: play, Drivers: cfg.drivers(), Parallel: parallel, Again: cfg.Again, FailFast: cfg.FailFast, Events: suite.Events(ev),
	})
}

// StartingThrough returns cfg for a case whose servers start through a gate that it shares with other cases.
func (cfg Config) StartingThrough(starts suite.Gate) Config {
	cfg.starts = starts
	return cfg
}

func (cfg Config) drivers() suite.Drivers {
	return suite.Drivers{Oracle: cfg.Oracle, Target: cfg.Target}
}
