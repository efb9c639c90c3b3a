package runner

import (
	"context"

	"github.com/slotdiff/slotdiff/harness/runner/internal/build"
	"github.com/slotdiff/slotdiff/harness/runner/internal/compare"
	"github.com/slotdiff/slotdiff/harness/runner/internal/execute"
	"github.com/slotdiff/slotdiff/harness/runner/internal/plan"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/harness/matrix"
)

// These methods give each part of the runner what it has to know of the configuration.

func (r *run) oracleSide() execute.SideConfig {
	d := r.cfg.Oracle
	return execute.SideConfig{Role: verdict.Oracle, Driver: d, Dialect: r.cfg.dialectOf(d), Trusted: r.cfg.Target != nil && r.cfg.trusts(r.c.Case, d)}
}

// targetSide also chooses how a probed target is set up, and finds what it lacks.
func (r *run) targetSide() execute.SideConfig {
	d, probed := r.cfg.Target, r.cfg.Probed
	side := execute.SideConfig{Role: verdict.Target, Driver: d, Dialect: r.cfg.dialectOf(d), Hardened: r.cfg.Mode == Hardened, Lie: r.cfg.Lie}
	if probed == nil {
		return side
	}
	r.res.Profile = r.plan.Profile()
	method := plan.AsWritten
	if !r.c.Header.TargetOnly || !r.c.Loose { // a finding was made on this target, whatever it lacks
		method, r.missing = r.plan.Choose(probed.Server, probed.Hook != "", canStartPeers(d))
	}
	waits, failures := &probed.waits, &probed.failures
	if r.cfg.retry {
		waits, failures = new(execute.WaitRecord), nil
	}
	r.builder = build.New(r.plan, method, build.Target{Server: probed.Server, Hook: probed.Hook, Failures: failures})
	side.Server, side.Builder, side.Waits = probed.Server, r.builder, waits
	return side
}

func (r *run) execution(ctx context.Context) execute.Config {
	cfg := r.cfg
	out := execute.Config{
		Sides: r.setUp, Seed: cfg.Seed, Pace: cfg.Pace, Lag: cfg.Lag, Foreign: r.foreign, RetryPing: cfg.Again != nil,
		FinalSnapshot: cfg.Snapshot && cfg.Oracle != nil, TLS: cfg.tls, Starts: cfg.starts, Strict: cfg.Probed != nil && !cfg.OldChecks,
	}
	if matrix.IsSheet(r.c.Case) {
		out.ReferenceBugs = cfg.referenceBugs(ctx, r.c.Case)
	}
	if cfg.Explore {
		out.Patience = cfg.Patience
	}
	if cfg.Proven != nil {
		out.Proofs = &cfg.Proven.proofs
	}
	return out
}

func (r *run) comparison() compare.Config {
	cfg := r.cfg
	out := compare.Config{
		Foreign: r.foreign, Substitute: r.substituted(), Explore: cfg.Explore, FailFast: cfg.FailFast, Omit: cfg.Omit, Causes: cfg.Causes,
		OldChecks: cfg.OldChecks || cfg.survivesOnly,
	}
	if cfg.Oracle != nil {
		out.Oracle = new(cfg.Oracle.Identity())
	}
	if cfg.probedTarget() {
		out.Plan, out.Accept = r.plan, cfg.Probed.accept
	}
	if cfg.Mode == Hardened {
		out.Defense = func() string { return r.sides.Defense() } // the sides do not exist yet
	}
	return out
}
