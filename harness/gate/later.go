package gate

import (
	"context"
	"slices"

	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/matrix"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
)

// A case ends at its first difference, unless a baseline accepts that difference or is being updated. Between two releases of one server, that would
// hide the changes in the later steps. So a case that has failed runs a second time with all differences accepted. The first result still decides that
// the case fails.

// runAll runs the cases with [runner.RunAll]. If the reference is a trusted release of the target's own product, it then reruns the failed cases to
// collect their later differences.
func (s *Suite) runAll(ctx context.Context, cases []*scenario.Case, cfg runner.Config, parallel int, ev runner.Events) []*verdict.Result {
	if cfg.FailFast || cfg.Probed == nil || s.ReferenceKind() != refkind.Trusted || cfg.Oracle.Identity().Product != cfg.Target.Identity().Product {
		return runner.RunAll(ctx, cases, cfg, parallel, ev)
	}
	var stopped []*scenario.Case
	finished, lacks := ev.Finished, false
	ev.Finished = func(c *scenario.Case, res *verdict.Result) {
		lacks = lacks || slices.ContainsFunc(res.Causes, func(v verdict.Cause) bool { return v.Kind == verdict.Lacks })
		if stoppedAtDifference(res) && !matrix.IsSheet(c) {
			stopped = append(stopped, c)
		} else {
			finished(c, res)
		}
	}
	results := runner.RunAll(ctx, cases, cfg, parallel, ev)
	left := slices.Clone(stopped)
	ev.Doubted, ev.Finished = nil, func(c *scenario.Case, whole *verdict.Result) {
		at := slices.Index(cases, c)
		results[at], left = judge.WithLater(results[at], whole), slices.DeleteFunc(left, func(o *scenario.Case) bool { return o == c })
		finished(c, results[at])
	}
	if !lacks && ctx.Err() == nil {
		cfg.Causes = acceptAll(cfg.Causes)
		runner.RunAll(ctx, stopped, cfg, parallel, ev)
	}
	for _, c := range left {
		finished(c, results[slices.Index(cases, c)])
	}
	return results
}

// stoppedAtDifference reports whether a difference that a baseline could accept has ended a case.
func stoppedAtDifference(res *verdict.Result) bool {
	return res.Verdict == verdict.Fail && res.Ruling() == "" && len(res.Causes) > 0 &&
		!slices.ContainsFunc(res.Causes, func(v verdict.Cause) bool { return v.Line == 0 || causekey.Fatal(v.Kind) })
}

// acceptAll wraps a function that names the causes of a step's differences, so that it accepts every difference as new, as --update-baseline does.
// The case then goes on past each difference, and the judge confirms each one.
func acceptAll(name namer) namer {
	return func(c *scenario.Case, res *verdict.Result, step *verdict.Step) []verdict.Cause {
		causes := name(c, res, step)
		for i := range causes {
			if v := &causes[i]; v.Known == "" && !causekey.Fatal(v.Kind) && !causekey.OfOracle(v.Kind) {
				v.Known, v.New = "the case has failed already", true
			}
		}
		return causes
	}
}
