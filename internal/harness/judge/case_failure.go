package judge

import (
	"cmp"
	"context"
	"math"
	"regexp"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/base/crash"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
	"github.com/slotdiff/slotdiff/internal/harness/profile"
)

// failure is the crash, hang or broken invariant that has ended a run on one side. It is zero if there is none.
type failure struct {
	step  *verdict.Step
	fault *verdict.Fault
	// signature is the same for servers that fail in the same way.
	signature string
}

var digits = regexp.MustCompile(`[0-9]+`)

func failureOf(r *verdict.Result, side verdict.Source) failure {
	for i := range r.Steps {
		st := &r.Steps[i]
		answer := st.Target
		if side == verdict.Oracle {
			answer = st.Oracle
		}
		if answer == nil || answer.Fault == nil || answer.Fault.Kind == verdict.FaultHarness || st.Verdict == verdict.Known {
			continue
		}
		f := answer.Fault
		how, _, _ := strings.Cut(f.Detail, "\n")
		how = digits.ReplaceAllString(how, "N")
		logs := []string{f.Detail} // a server that crashed as it started left no other
		if s := r.Sides[side]; s != nil {
			logs = slices.Insert(logs, 0, s.NodeLogs[f.Node])
		}
		for _, log := range logs {
			if report := crash.Final(log); f.Kind == verdict.FaultCrash && report != nil && report.Key() != "" {
				how = report.Key()
				break
			}
		}
		if report := crash.Final(f.Detail); f.Kind == verdict.FaultInvariant && f.Report == "" && report != nil && report.Key() != "" {
			return failure{st, f, string(verdict.FaultCrash) + " " + report.Key()} // its text names the node and the signal, which vary
		}
		if f.Kind == verdict.FaultHang {
			how = ""
		}
		return failure{st, f, string(f.Kind) + " " + how}
	}
	return failure{}
}

// line is where the failure came. The checks at the end come after every line.
func (f failure) line() int { return cmp.Or(f.step.Line, math.MaxInt) }

// ruleOnTarget rules on a failure of the target. It is inherited if the reference fails in the same way, and no later than the target ever
// does: a new crash may look just like an old one that needs more input. A race that spares the target in every retry has no fixed place.
func (c *Case) ruleOnTarget(ctx context.Context, o observation, f failure) outcome.Outcome {
	comes := c.comesAgain(ctx, o, c.Retries, func(r *verdict.Result) bool { return failed(r) || r.TargetFailed() })
	if !comes && f.fault.Timing {
		if c.onlyLate(o.step) {
			return outcome.Late
		}
		return outcome.Unconfirmed
	}
	if c.Reference == nil {
		return ""
	}
	shared := func(r *verdict.Result) bool {
		theirs := failureOf(r, verdict.Oracle)
		return theirs.signature == f.signature && slices.ContainsFunc(append(c.reruns.all(), o.run), func(r *verdict.Result) bool {
			ours := failureOf(r, verdict.Target)
			return ours.signature == f.signature && (!comes || theirs.line() <= ours.line())
		})
	}
	rerun, control := c.reruns.series(o.run), c.references.series(nil)
	trial := Trial{
		Class: Fatal, Runs: roundSize, Parallel: c.Parallel, Seen: Run{Hit: true, Shared: slices.ContainsFunc(c.reruns.all(), shared)},
		Control: func(ctx context.Context, _ int, _ bool) Run { return Run{Shared: shared(control(ctx))} },
	}
	if c.Retries > 0 {
		trial.Rerun = func(ctx context.Context) Run {
			r := rerun(ctx)
			return Run{Hit: failureOf(r, verdict.Target).signature == f.signature, Shared: shared(r)}
		}
	}
	switch t := trial.Confirm(ctx); {
	case t.Rule(Fatal) != Inherited:
		if t.OutOfTime && t.Controls == 0 && o.step.Oracle == nil {
			o.step.Outcome = outcome.Unasked
		}
		return ""
	case c.reruns.results[0].Sides[verdict.Oracle] == nil:
		return outcome.InheritedUnsafe
	}
	return outcome.Inherited
}

// ruleOnReference rules on a failure of the reference. The target then runs the case alone, and whatever happens to it gets its own ruling.
func (c *Case) ruleOnReference(ctx context.Context, o observation, f failure) outcome.Outcome {
	if !c.comesAgain(ctx, o, c.Retries, inconclusive) {
		return outcome.Retried
	}
	if c.Target == nil || o.step.Target == nil {
		return ""
	}
	shared := func(r *verdict.Result) bool { return failureOf(r, verdict.Target).signature == f.signature }
	control := c.targets.series(nil)
	trial := Trial{
		Class: Fatal, OfReference: true, Runs: roundSize, Parallel: c.Parallel,
		Seen:    Run{Hit: true, Shared: slices.ContainsFunc(c.reruns.all(), shared)},
		Control: func(ctx context.Context, _ int, _ bool) Run { return Run{Shared: shared(control(ctx))} },
	}
	return map[Ruling]outcome.Outcome{Inherited: outcome.Inherited, Fixed: outcome.Fixed}[trial.Confirm(ctx).Rule(Fatal)]
}

// Urgent reports whether a result is ruled on at once. The load of the machine explains no crash, and no other case can answer for one in
// which a side has not had its turn.
func Urgent(r *verdict.Result) bool {
	reference, target := failureOf(r, verdict.Oracle), failureOf(r, verdict.Target)
	return reference.step != nil && !reference.fault.Timing && r.Verdict == verdict.OracleFault ||
		target.step != nil && !target.fault.Timing && r.Profile == profile.Unsafe
}
