package main

import (
	"context"
	"time"

	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/internal/app/crashsteps"
	"github.com/slotdiff/slotdiff/internal/app/vocabulary"
	"github.com/slotdiff/slotdiff/internal/base/slowdown"
	"github.com/slotdiff/slotdiff/internal/harness/addition"
	"github.com/slotdiff/slotdiff/internal/harness/gate"
)

// This file gathers the evidence on two builds that no case gives.

// added returns the names that only the target has, if the sides are two builds of one server.
func (s *session) added(ctx context.Context, suite *gate.Suite) addition.Names {
	if suite.Oracle == nil || s.control || !s.gate.New && suite.Oracle.Identity().Product != suite.Target.Identity().Product {
		return addition.Names{}
	}
	return vocabulary.Added(slowdown.With(ctx, suite.Slowdown()), suite.Oracle, suite.Target)
}

// reducedCrashes returns the steps that each new crash needs, by its cause. The run has taken that long so far.
func (s *session) reducedCrashes(ctx context.Context, suite *gate.Suite, out gate.Outcome, took time.Duration) map[string]string {
	if !s.gate.New || s.command != "run" || s.failFast {
		return nil
	}
	budget := crashsteps.Budget
	if s.maxTime > 0 {
		budget = min(budget, s.maxTime-took)
	}
	ctx, cancel := context.WithTimeout(slowdown.With(ctx, suite.Slowdown()), budget)
	defer cancel()
	return crashsteps.Find(ctx, runner.Config{Oracle: suite.Oracle, Target: suite.Target, Probed: suite.Probed}, out.Results)
}
