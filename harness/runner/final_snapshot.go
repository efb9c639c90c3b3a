package runner

import (
	"context"
	"slices"
	"sync"

	"github.com/slotdiff/slotdiff/harness/answer/mask"
	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/observe/state"
	"github.com/slotdiff/slotdiff/harness/step/matrix"
	"github.com/slotdiff/slotdiff/harness/step/plan"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/oracle"
)

// finalSnapshot takes a snapshot of both sides after the last step, and returns it as a step. It returns nil if there is none to compare, for example
// because an earlier step has differed, so that the states may differ too.
func (r *run) finalSnapshot(ctx context.Context) *verdict.Step {
	if r.res.Verdict != verdict.Pass && r.cfg.referenceKind() != refkind.OtherBuild || r.judge.Over() {
		return nil
	}
	if r.res.End = r.withoutSnapshot(); r.res.End != "" {
		return nil
	}
	ctx, cancel := r.sides.Within(ctx, endAllowance)
	defer cancel()
	st := FullSnapshotStep()
	step, _ := r.fullSnapshot(ctx, "state at the end", verb.ReadStep(&st))
	if r.res.End = outcome.Equal; r.facts != nil && r.facts.Masked() {
		r.res.End = outcome.Masked
	}
	return step
}

// withoutSnapshot returns the outcome of the final state if no snapshot is taken of it, and otherwise "".
func (r *run) withoutSnapshot() outcome.Outcome {
	switch p, b := r.cfg.Probed, r.builders[verdict.Target]; {
	case r.c.Header.TargetOnly: // a target-only case promises only the invariants
		return outcome.Equal
	case matrix.IsSheet(r.c.Case):
		return outcome.Scratch
	case len(r.setUp) < 2:
		return outcome.NoLiveReference
	case !r.cfg.Snapshot:
		return outcome.BuiltInBaseline
	case p != nil && p.AvoidsQueries():
		return outcome.ReferenceStops
	case r.judge.MissesCommand():
		return outcome.ReferenceLacks
	case p.isPair() && r.cfg.Mode != verdict.Hardened:
	case r.cfg.Mode == verdict.Hardened,
		b != nil && (b.Builds() || p.common().Lacks&plan.SnapshotNeeds != 0),
		p != nil && r.plan.NoFailover && !p.Takes(plan.NoFailover):
		return outcome.OtherSetUp
	}
	return ""
}

// judgeSnapshot judges the final snapshot once the servers have stopped. No recording shows that a snapshot is stable, so timing could explain a
// difference. A difference therefore counts only if the judge confirms it. One that comes only now and then makes the case flaky.
func (r *run) judgeSnapshot(ctx context.Context, step *verdict.Step) {
	if step == nil || r.res.Verdict != verdict.Pass && r.cfg.referenceKind() != refkind.OtherBuild {
		return
	}
	var tally judge.Tally
	if !step.Faulty() {
		all := state.Differences(step.Want, step.Target.Lines)
		if all == nil {
			return
		}
		differed := func(st verdict.Step) bool { return st.Differs() }
		if !r.cfg.judgesEnd && slices.ContainsFunc(r.res.Steps, differed) { // the judge may repeat the case without those steps
			r.res.End = outcome.AfterExcuse
			r.res.Facts.Add(r.res.End, len(all))
			return
		}
		if r.cfg.Oracle == r.cfg.Reused { // an earlier case may have left that state, so [runReusing] starts over
			judge.Discard(r.res)
			return
		}
		// Only a live Redis can judge the final state. So a target must equal the reference even if that is a substitute, another patch release than
		// 8.6.3. The bundled node is exempt, because it imitates 8.6.3 itself.
		if r.substituted() && r.cfg.Target.Identity().How == oracle.Bundled {
			r.cfg.Proven.noteDifferences(all)
			r.res.End = outcome.NoLiveReference
			r.res.Facts.Add(r.res.End, len(all))
			r.res.Changed = "not judged, because it has no recording: " + judge.Explain(judge.Narrow(step, all...))
			return
		}
		if step, tally = r.confirmSnapshot(ctx, step, all); step == nil {
			return
		}
	}
	r.judge.Check(step)
	tally.NoteRates(r.res, 0)
	r.res.Steps = append(r.res.Steps, *step)
	for _, d := range state.Differences(step.Want, step.Target.Given()) {
		accepted := slices.ContainsFunc(r.res.Causes, func(c verdict.Cause) bool {
			return c.Line == 0 && c.Known != "" && causekey.Parse(c.Key).Got == d.Want.Kind
		})
		if accepted {
			r.res.Facts.Add(outcome.Accepted, 1)
		} else {
			r.res.Facts.Add(outcome.Different, 1)
		}
	}
}

// confirmSnapshot has the judge try the differences of a snapshot, and returns the step with those that count. A difference that the baseline accepts
// needs no trial. The step is nil if the reruns have marked the case as flaky or failed instead.
func (r *run) confirmSnapshot(ctx context.Context, step *verdict.Step, all []state.Difference) (_ *verdict.Step, tally judge.Tally) {
	open := slices.DeleteFunc(slices.Clone(all), func(d state.Difference) bool {
		kind := slices.DeleteFunc(slices.Clone(all), func(e state.Difference) bool { return e.Want.Kind != d.Want.Kind })
		return r.cfg.Listed != nil && r.cfg.Listed(r.c.Case, r.res, judge.Narrow(step, kind...))
	})
	var noise []state.Difference
	if len(open) > 0 && !r.cfg.Proven.differsEverywhere(judge.Narrow(step, open...)) {
		trial := r.snapshotTrial()
		if tally, noise = trial.Facts(ctx, r.res, step, open); r.adoptFailure(trial) {
			r.res.End = ""
			return nil, tally
		}
		if tally.IsFlaky() {
			tally.MarkFlakyEnd(r.res, judge.Narrow(step, without(open, noise)...), len(all))
			return nil, tally
		}
	}
	all = without(all, noise)
	r.res.Facts.Add(outcome.Varies, len(noise))
	r.cfg.Proven.noteDifferences(all)
	if step = judge.Narrow(step, all...); noise != nil {
		step.Target.Masks = append(step.Target.Masks, mask.SnapshotVaries)
	}
	return step, tally
}

func without(all, some []state.Difference) []state.Difference {
	return slices.DeleteFunc(slices.Clone(all), func(d state.Difference) bool { return slices.Contains(some, d) })
}

// differingKinds counts, for each kind of fact, the cases whose final snapshot differs in it.
type differingKinds struct {
	mu    sync.Mutex
	cases map[string]int
}

// manyCases is the number of cases in which a kind of fact must have differed before later cases stop waiting for it to settle, and stop confirming
// it.
const manyCases = 10

func (p *Proven) noteDifferences(differences []state.Difference) {
	if p == nil {
		return
	}
	p.differing.mu.Lock()
	defer p.differing.mu.Unlock()
	if p.differing.cases == nil {
		p.differing.cases = map[string]int{}
	}
	for i, d := range differences {
		if !slices.ContainsFunc(differences[:i], func(e state.Difference) bool { return e.Want.Kind == d.Want.Kind }) {
			p.differing.cases[d.Want.Kind]++
		}
	}
}

// differsEverywhere reports whether each difference of a snapshot is in a kind of fact that has already differed in [manyCases] cases. p may be nil.
func (p *Proven) differsEverywhere(step *verdict.Step) bool {
	if p == nil {
		return false
	}
	p.differing.mu.Lock()
	defer p.differing.mu.Unlock()
	return !slices.ContainsFunc(state.Differences(step.Want, step.Target.Lines), func(d state.Difference) bool {
		return p.differing.cases[d.Want.Kind] < manyCases
	})
}
