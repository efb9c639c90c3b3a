package runner

import (
	"context"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/base/slowdown"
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
		r.cfg.Probed.Fields.Confirm(r.res, func(lines []int, late bool) *verdict.Result {
			both := r.cfg.referenceAlone(r.c.Case)
			both.Target, both.Lie, both.SkipEnd, both.until = r.cfg.Target, r.cfg.Lie, true, lines[len(lines)-1]
			if late {
				both.OnStep = pauseBefore(ctx, r.res, lines)
			}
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

// lateBy is the sum of the pauses in a late repetition.
const lateBy = 2 * time.Second

// pauseBefore returns the [Config].OnStep that delays the steps on some lines, in a repetition of a run.
func pauseBefore(ctx context.Context, first *verdict.Result, lines []int) func(*verdict.Step) {
	return func(done *verdict.Step) {
		next := slices.IndexFunc(first.Steps, func(st verdict.Step) bool { return st.Line > done.Line })
		if next >= 0 && slices.Contains(lines, first.Steps[next].Line) {
			select {
			case <-ctx.Done():
			case <-time.After(slowdown.Limit(ctx, lateBy) / time.Duration(len(lines))):
			}
		}
	}
}
