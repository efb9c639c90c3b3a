package runner

import (
	"context"
	"slices"

	"github.com/slotdiff/slotdiff/harness/step/plan"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// runReusing runs a case with a reference server that earlier cases may have used ([Config.Reused]). It returns nil if the
// case must run on a fresh server.
func runReusing(ctx context.Context, p prepared, cfg attempt) *verdict.Result {
	c := p.c.Case
	if cfg.Reused == nil || cfg.Target == nil || cfg.Explore || !cfg.trusts(c, cfg.Reused) || isForeign(c, cfg.Reused) ||
		!plan.Reusable(p.c, p.traits) {
		return nil
	}
	cfg.Oracle = cfg.Reused
	res := runOnce(ctx, p, cfg)
	if ctx.Err() == nil && !res.TargetFailed() && (res.Verdict == verdict.Unknown || slices.ContainsFunc(res.Steps, offRecording)) {
		return nil
	}
	return res
}

// offRecording reports whether the oracle did not answer as recorded.
func offRecording(step verdict.Step) bool {
	o := step.Oracle
	return o != nil && (o.Fault != nil || !slices.Equal(o.Lines, step.Want))
}

// suspectsReused reports whether the reference's servers were reused from earlier cases, and did not answer as recorded. Later
// cases must not get those servers.
func (r *run) suspectsReused() bool {
	return r.cfg.Oracle == r.cfg.Reused && slices.ContainsFunc(r.res.Steps, offRecording)
}
