package runner

import (
	"context"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/harness/answer/noise"
	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/slowdown"
)

// maskBuilds hides what may differ between any two builds, such as their versions.
func (r *run) maskBuilds(step *verdict.Step) {
	if r.cfg.referenceKind() == refkind.OtherBuild && step.Oracle != nil && step.Target != nil {
		noise.MaskBuilds(step.Oracle, step.Target, r.cfg.Oracle.Identity().Version, r.cfg.Target.Identity().Version)
	}
}

// judgeFiltered compares, between two builds, the fields of replies that the steps' filters ("| FIELD ...") have dropped. It runs after the case
// has ended, so that a new field cannot keep a wait from ending or a cluster from being set up.
func (r *run) judgeFiltered(ctx context.Context) {
	if r.cfg.Probed == nil || r.cfg.Probed.Fields == nil || r.c.Header.TargetOnly {
		return
	}
	if !r.cfg.asked && r.cfg.Target != nil {
		r.tryFields(ctx, r.cfg.Probed.Fields)
	}
	if r.cfg.until == 0 {
		for _, step := range r.cfg.Probed.Fields.Show(r.res) {
			r.judge.Check(step)
		}
	}
}

// tryFields has the judge rerun the case, to decide whether the builds really differ in the fields that the steps' filters have dropped. The reruns
// stop after the last step in which such a field differs.
func (r *run) tryFields(ctx context.Context, fields *noise.Fields) {
	var lines []int
	for _, d := range fields.Differences(r.res) {
		lines = append(lines, d.Line)
	}
	if lines == nil {
		return
	}
	repeat := func(onStep func(*verdict.Step)) *judge.Case {
		both := r.cfg.referenceAlone(r.c.Case)
		both.Target, both.Lie, both.SkipEnd, both.until, both.OnStep = r.cfg.Target, r.cfg.Lie, true, slices.Max(lines), onStep
		return &judge.Case{Parallel: r.cfg.copies(r.c.Case), Rerun: func(ctx context.Context) *verdict.Result { return both.run(ctx, r.c.Case) }}
	}
	lines = slices.Compact(lines)
	trial, late := repeat(nil), repeat(pauseBefore(ctx, r.res, lines))
	trial.Fields(ctx, r.res, fields, late)
	if r.res.Verdict != verdict.Fail && !r.adoptFailure(trial) {
		r.adoptFailure(late)
	}
}

// lateBy is the total time that a rerun pauses before it reads fields or counters that have differed, so that a slower build can catch up.
const lateBy = 2 * time.Second

// pauseBefore returns a function for [Config].OnStep that pauses before each step on the given lines. first is an earlier run of the case, which shows
// the order of the steps.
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
