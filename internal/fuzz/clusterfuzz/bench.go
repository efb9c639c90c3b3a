package clusterfuzz

import (
	"context"
	"strings"

	"github.com/slotdiff/slotdiff/harness/sim"
	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/live"
	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/plan"
	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/record"
	"github.com/slotdiff/slotdiff/internal/fuzz/schedulebench"
	"github.com/slotdiff/slotdiff/internal/fuzz/tracker"
	"github.com/slotdiff/slotdiff/internal/harness/judge"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
)

// Bench returns what runs the engine's reproducers.
func (e *Engine) Bench() tracker.Bench { return schedulebench.Bench{Run: e.show} }

func (e *Engine) show(ctx context.Context, s *sim.Schedule, of *tracker.Bug) (_ *tracker.Bug, reached bool) {
	if plan.Upgrades(s) != (e.opts.Old != nil) {
		return nil, false
	}
	sides := []live.Side{e.target}
	if e.oracle.New != nil && (strings.Contains(of.Cause, string(record.RecoveryTime)) || strings.Contains(of.Cause, string(record.LostWrites))) {
		sides = append(sides, e.oracle)
	}
	run, other, err := e.runOn(ctx, s, live.Options{}, sides...)
	for _, v := range run.Violations {
		found := &suspect{Engine: e, schedule: s, violation: v, failed: run, other: other}
		if of.Cause != "" && found.Cause().Key() != of.Cause {
			continue
		}
		if of.ID != "" {
			judge.Enter(e.register, v.Signature(), outcome.Duplicate)
		}
		return found.asBug(saved(s)), true
	}
	return nil, err == nil && run.Complete && !run.Starved
}

// asBug returns the violation with the text of a schedule that shows it.
func (s *suspect) asBug(text []byte) *tracker.Bug {
	_, detail, _ := strings.Cut(s.violation.Detail, "\n")
	b := schedulebench.Bug(text, s.Cause(), detail)
	b.Signature = s.violation.Signature()
	return b
}
