package judge

import (
	"cmp"
	"context"
	"math"
	"slices"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/harness/failure"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
	"github.com/slotdiff/slotdiff/internal/harness/profile"
)

// incident is a crash, a hang or a broken invariant of one side in a run. It is zero if there is none.
type incident struct {
	step      *verdict.Step
	fault     *verdict.Fault
	signature failure.Signature
}

// failures lists those of a side that no baseline accepts. Only two builds go on after the first.
func failures(r *verdict.Result, side verdict.Source) (out []incident) {
	for i := range r.Steps {
		st := &r.Steps[i]
		answer := st.Target
		if side == verdict.Oracle {
			answer = st.Oracle
		}
		if answer == nil || answer.Fault == nil || answer.Fault.Kind == verdict.FaultHarness || st.Verdict == verdict.Known {
			continue
		}
		var log string
		if s := r.Sides[side]; s != nil {
			log = s.NodeLogs[answer.Fault.Node]
		}
		out = append(out, incident{st, answer.Fault, failure.Of(answer.Fault, log)})
	}
	return out
}

func first(list []incident, is func(incident) bool) incident {
	if at := slices.IndexFunc(list, is); at >= 0 {
		return list[at]
	}
	return incident{}
}

// find returns the first failure of a side that has a signature.
func find(r *verdict.Result, side verdict.Source, signature failure.Signature) incident {
	return first(failures(r, side), func(f incident) bool { return f.signature == signature })
}

// failure returns that of a side in the observed step.
func (o observation) failure(side verdict.Source) incident {
	return first(failures(o.run, side), func(f incident) bool { return f.step == o.step })
}

// line is where the failure came. The checks at the end come after every line.
func (f incident) line() int { return cmp.Or(f.step.Line, math.MaxInt) }

// wanders reports whether two builds both crash at the step of a failure, and one of them in changing places. The input then makes them
// read memory that is not theirs, and chance decides where they notice.
func (c *Case) wanders(f incident) bool {
	changes := false
	for _, side := range []verdict.Source{verdict.Oracle, verdict.Target} {
		seen := map[failure.Signature]bool{}
		for _, r := range c.reruns.all() {
			for _, other := range failures(r, side) {
				if other.step.Line == f.step.Line && other.fault.Kind == verdict.FaultCrash {
					seen[other.signature] = true
				}
			}
		}
		if len(seen) == 0 {
			return false
		}
		changes = changes || len(seen) > 1
	}
	return changes && c.Pair != nil && f.fault.Kind == verdict.FaultCrash
}

// ruleOnTarget rules on a failure of the target. It is inherited if the reference fails in the same way, and no later than the target ever
// does: a new crash may look just like an old one that needs more input. A race that spares the target in every retry has no fixed place.
func (c *Case) ruleOnTarget(ctx context.Context, o observation, f incident) outcome.Outcome {
	comes := c.comesAgain(ctx, o, c.Retries, func(r *verdict.Result) bool {
		if c.Pair != nil { // they go on after an invariant that both break
			return find(r, verdict.Target, f.signature).step != nil
		}
		return failed(r) || r.TargetFailed()
	})
	if !comes && f.fault.Timing {
		if c.onlyLate(o.step) {
			return outcome.Late
		}
		return Tally{Runs: c.Retries}.Unconfirmed(c.Pair != nil)
	}
	if c.Reference == nil {
		return ""
	}
	shared := func(r *verdict.Result) bool {
		theirs := find(r, verdict.Oracle, f.signature)
		return c.wanders(f) || theirs.step != nil && slices.ContainsFunc(append(c.reruns.all(), o.run), func(r *verdict.Result) bool {
			ours := find(r, verdict.Target, f.signature)
			return ours.step != nil && (!comes || theirs.line() <= ours.line())
		})
	}
	rerun, control := c.reruns.series(o.run), c.references.series(nil)
	trial := Trial{
		Class: Fatal, Runs: roundSize, Parallel: c.Parallel, Seen: Run{Hit: true, Shared: slices.ContainsFunc(c.reruns.all(), shared)},
		Control:  func(ctx context.Context, _ int, _ bool) Run { return Run{Shared: shared(control(ctx))} },
		OfMemory: c.Pair != nil && f.signature.OfMemory(),
	}
	if c.Retries > 0 {
		trial.Rerun = func(ctx context.Context) Run {
			r := rerun(ctx)
			return Run{Hit: find(r, verdict.Target, f.signature).step != nil, Shared: shared(r)}
		}
	}
	switch t := trial.Confirm(ctx); {
	case t.Rule(Fatal) != Inherited && t.OutOfTime && c.Pair != nil:
		return outcome.Unconfirmed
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
func (c *Case) ruleOnReference(ctx context.Context, o observation, f incident) outcome.Outcome {
	shows := func(r *verdict.Result) bool {
		return inconclusive(r) || find(r, verdict.Oracle, f.signature).step != nil
	}
	if !c.comesAgain(ctx, o, c.Retries, shows) {
		return outcome.Retried
	}
	if c.Target == nil || o.step.Target == nil {
		return ""
	}
	shared := func(r *verdict.Result) bool { return find(r, verdict.Target, f.signature).step != nil || c.wanders(f) }
	control := c.targets.series(nil)
	trial := Trial{
		Class: Fatal, OfReference: true, EvenHanded: c.Pair != nil, Runs: roundSize, Parallel: c.Parallel,
		Seen:    Run{Hit: true, Shared: slices.ContainsFunc(c.reruns.all(), shared)},
		Control: func(ctx context.Context, _ int, _ bool) Run { return Run{Shared: shared(control(ctx))} },
	}
	if rerun := c.reruns.series(o.run); c.Pair != nil && c.Retries > 0 { // the target may have a race that is just as rare
		trial.Rerun = func(ctx context.Context) Run {
			r := rerun(ctx)
			return Run{Hit: shows(r), Shared: shared(r)}
		}
	}
	return map[Ruling]outcome.Outcome{Inherited: outcome.Inherited, Fixed: outcome.Fixed}[trial.Confirm(ctx).Rule(Fatal)]
}

// Urgent reports whether a result is ruled on at once. The load of the machine explains no crash, and no other case can answer for one in
// which a side has not had its turn.
func Urgent(r *verdict.Result) bool {
	certain := func(f incident) bool { return !f.fault.Timing }
	return slices.ContainsFunc(failures(r, verdict.Oracle), certain) && r.Verdict == verdict.OracleFault ||
		slices.ContainsFunc(failures(r, verdict.Target), certain) && r.Profile == profile.Unsafe
}
