package runner

import (
	"context"

	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/runner/compare"
	"github.com/slotdiff/slotdiff/harness/runner/execute"
	"github.com/slotdiff/slotdiff/harness/step/matrix"
	"github.com/slotdiff/slotdiff/harness/step/plan"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/oracle"
)

// These methods translate a [Config] into the configurations of the packages execute and compare.

// side returns the configuration of one side. For a probed server, it also chooses how the topology is built, and notes in r.missing which features
// the case needs and the server lacks. Two builds get the set-up that both support.
func (r *run) side(role verdict.Source, d oracle.Driver) execute.SideConfig {
	side, probed := execute.SideConfig{Role: role, Driver: d, Dialect: r.cfg.dialectOf(d)}, r.cfg.Probed
	if role == verdict.Target {
		side.Hardened, side.Lie = r.cfg.Mode == verdict.Hardened, r.cfg.Lie
	} else if side.Trusted = r.cfg.Target != nil && r.cfg.trusts(r.c.Case, d); probed != nil {
		probed = probed.Reference
	}
	if probed == nil {
		return side
	}
	r.res.Profile = r.plan.Profile()
	method, hook := plan.AsWritten, r.cfg.Probed.Hook
	if !r.c.Header.TargetOnly || !r.c.Loose { // a finding's case runs as written: it was made on this target
		method, r.missing = r.plan.Choose(r.cfg.Probed.common(), hook != "", canStartPeers(d))
	}
	waits, failures := &probed.waits, &probed.failures
	if r.cfg.retry && r.cfg.referenceKind() != refkind.OtherBuild {
		waits, failures = new(execute.WaitRecord), nil
	}
	r.builders[role] = execute.NewBuilder(r.plan, method, execute.BuildTarget{Server: probed.Server, Hook: hook, Failures: failures})
	side.Server, side.Builder, side.Waits = probed.Server, r.builders[role], waits
	if method != plan.WithHook {
		side.Server.Missing |= probed.Late
	}
	if r.cfg.Probed.Reference != nil {
		side.Dialect = probed.Dialect
	}
	return side
}

func (r *run) execution(ctx context.Context) execute.Config {
	cfg := r.cfg
	out := execute.Config{
		Sides: r.setUp, Seed: cfg.Seed, Pace: cfg.Pace, Lag: cfg.Lag, Foreign: r.foreign, Reference: cfg.referenceKind(), RetryPing: cfg.Again != nil,
		FinalSnapshot: cfg.Snapshot && cfg.Oracle != nil, TLS: cfg.tls, Starts: cfg.Starts, Strict: cfg.Probed != nil,
		LeftOut: cfg.leftOut, TargetFirst: judge.TargetFirst(ctx), AlwaysBroken: cfg.alwaysBroken(),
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
		Foreign: r.foreign, Reference: cfg.referenceKind(), Substitute: r.substituted(), Explore: cfg.Explore, FailFast: cfg.FailFast,
		Omit: cfg.Omit, Causes: cfg.Causes, SurvivesOnly: cfg.survivesOnly,
	}
	if cfg.Oracle != nil {
		out.Oracle = new(cfg.Oracle.Identity())
	}
	if cfg.probedTarget() {
		out.Plan, out.Accept = r.plan, cfg.Probed.accept
	}
	if cfg.Mode == verdict.Hardened {
		out.Defense = func() string { return r.sides.Defense() } // a closure, because r.sides does not exist yet
	}
	return out
}
