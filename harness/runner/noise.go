package runner

import (
	"context"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/harness/noise"
)

// applyLearned hides the versions of two builds, and what the reference has been seen to vary in at a step.
func (r *run) applyLearned(step *verdict.Step) {
	if r.cfg.OnlyNew && step.Oracle != nil && step.Target != nil {
		noise.MaskVersions(step.Oracle, step.Target, r.cfg.Oracle.Identity().Version, r.cfg.Target.Identity().Version)
	}
	for _, a := range []*verdict.Answer{step.Oracle, step.Target} {
		if hide := r.cfg.learned[step.Line]; hide != nil && a != nil && a.Fault == nil {
			a.Lines, a.Masks = hide(a.Lines), append(a.Masks, noise.Name)
		}
	}
}

// judgeFiltered compares what the steps have filtered out of their replies. The case has ended by then, so a new field keeps no wait from
// ending and no cluster from being set up.
func (r *run) judgeFiltered(ctx context.Context) {
	if r.cfg.Probed == nil || r.cfg.Probed.Fields == nil || r.c.Header.TargetOnly {
		return
	}
	if !r.cfg.asked && r.cfg.Target != nil {
		r.cfg.Probed.Fields.Confirm(r.res, func(line int) *verdict.Result {
			both := r.cfg.referenceAlone(r.c.Case)
			both.Target, both.Lie, both.SkipEnd, both.until = r.cfg.Target, r.cfg.Lie, true, line
			if res := Run(ctx, r.c.Case, both); ctx.Err() == nil {
				return res
			}
			return nil
		})
	}
	if r.cfg.until == 0 {
		for _, step := range r.cfg.Probed.Fields.Show(r.res) {
			r.judge.Check(step)
		}
	}
}
