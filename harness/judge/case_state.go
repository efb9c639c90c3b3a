package judge

import (
	"context"
	"slices"

	"github.com/slotdiff/slotdiff/harness/answer/noise"
	"github.com/slotdiff/slotdiff/harness/observe/state"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
)

// Facts rules on the differences of a final snapshot. Each difference gets its own trial. In a shared trial, a fact that always differs would also
// confirm one that differs only by chance. The case's runs must end with a snapshot. Facts returns the most serious ruling and the differences that
// are noise, and adds the trials to res.
func (c *Case) Facts(ctx context.Context, res *verdict.Result, step *verdict.Step, all []state.Difference) (worst Tally, varying []state.Difference) {
	o := observation{run: &verdict.Result{Steps: []verdict.Step{*step}}, step: step}
	for i, d := range all {
		q := question{Place: "final state: " + d.Want.Key(), Class: Difference, control: verdict.Oracle}
		if q.policy, q.read = InRounds(roundSize), factsIn(all[i:i+1]); c.Pair != nil {
			q.policy = c.policy(roundSize)
		}
		t := c.keep(c.try(ctx, o, q))
		if t.Ruling == Noise {
			varying = append(varying, d)
		}
		if t.Ruling.Outweighs(worst.Ruling) {
			worst, c.failed = t, t.Ruling == Confirmed
		}
	}
	res.Trials = append(res.Trials, c.trials...)
	return worst, varying
}

// Narrow returns a failed copy of a snapshot step that shows only the given differences.
func Narrow(step *verdict.Step, differences ...state.Difference) *verdict.Step {
	out, reference, target := *step, *step.Oracle, *step.Target
	reference.Lines, target.Lines = state.Select(step.Want, differences), state.Select(target.Lines, differences)
	out.Verdict, out.Want, out.Oracle, out.Target = verdict.Fail, reference.Lines, &reference, &target
	return &out
}

// IsFlaky reports whether a complete trial has neither confirmed nor explained its failure or difference.
func (t Tally) IsFlaky() bool { return (t.Ruling == Unconfirmed || t.Ruling == Rare) && !t.OutOfTime }

// MarkFlakyEnd notes in res that its final snapshot differs only now and then. step is the snapshot that differed, and facts is the number of its
// differences.
func (t Tally) MarkFlakyEnd(res *verdict.Result, step *verdict.Step, facts int) {
	first := *res
	first.Verdict, first.Cause, first.Steps = verdict.Fail, Explain(step), append(slices.Clip(first.Steps), *step)
	res.Again, res.End = t.Retries(&first), t.Doubt()
	res.Facts.Add(res.End, facts)
}

// OtherFailure looks in the reruns for a failure of the target alone, at a step that did not fail in res. It returns that rerun and the step, or nil
// if there is none.
func (c *Case) OtherFailure(res *verdict.Result) (*verdict.Result, *verdict.Step) {
	for _, r := range c.reruns.results {
		for _, f := range failures(r, verdict.Target) {
			if !f.timing && f.step.Verdict == verdict.Fail && !faultyAt(res, f.step.Line) {
				return r, f.step
			}
		}
	}
	return nil, nil
}

// endOf returns the final snapshot of a run, or nil if it did not get there.
func endOf(r *verdict.Result) *verdict.Step {
	for i, st := range slices.Backward(r.Steps) {
		if st.Line == 0 && st.Text == causekey.Snapshot {
			return &r.Steps[i]
		}
	}
	return nil
}

// factsIn returns a function that turns a run into a sample. The sample has only those facts of the final snapshot that the given differences are
// about.
func factsIn(differences []state.Difference) func(*verdict.Result) Sample {
	return func(r *verdict.Result) (s Sample) {
		if end := endOf(r); end != nil {
			s.Reference.Answer, s.Target.Answer = state.Select(end.Oracle.Given(), differences), state.Select(end.Target.Given(), differences)
			s.Hit = state.Differences(s.Reference.Answer, s.Target.Answer) != nil
		}
		return s
	}
}

// tryEnd runs the trial for a final snapshot that differs. Between two builds, [Case.Facts] has already completed the test. Against a trusted
// reference, Facts has run only one round. That is too few if the reference picks a value at random and the target always picks the same one, so
// the reference gets its remaining runs here, once for each cause.
func (c *Case) tryEnd(ctx context.Context, o observation, shows func(*verdict.Result) bool) Tally {
	if slices.ContainsFunc(o.run.Causes, func(v verdict.Cause) bool { return v.Line == 0 && v.Rates != "" }) {
		return Tally{Ruling: Confirmed}
	}
	retried := c.retry(ctx, o, c.Retries, shows)
	t := c.keep(c.try(ctx, o, question{
		Class: Difference, Exact: true, policy: Policy{Thorough: true}, control: verdict.Oracle,
		read: factsIn(state.Differences(o.step.Want, o.step.Target.Given())), settled: func() bool { return c.confirmedElsewhere(o) },
	}))
	if t.Ruling == Noise {
		return t
	}
	return retried
}

// Fields rules on the fields that a step filters out of its answer, where the two builds differ in them. It notes in known which fields have changed,
// and which vary. The slower build may always be caught in a transient state, so a change must also show in late, a variant of the case that pauses
// before it reads the fields.
func (c *Case) Fields(ctx context.Context, res *verdict.Result, known *noise.Fields, late *Case) {
	varies := map[noise.Difference]bool{} // by field, whatever the step: the keys have Line set to zero
	for _, d := range known.Differences(res) {
		anywhere := d
		anywhere.Line = 0
		o := observation{run: res, step: stepAt(res, d.Line)}
		q := question{Place: d.String(), Class: Difference, policy: ComparingRates(1)}
		q.settled = func() bool { return varies[anywhere] || known.Settled(d) }
		q.read = func(r *verdict.Result) (s Sample) {
			s.Reference.Answer, s.Target.Answer = d.In(r)
			s.Hit = !slices.Equal(s.Reference.Answer, s.Target.Answer)
			return s
		}
		if ruling := c.keep(c.try(ctx, o, q)).Ruling; ruling == Noise {
			varies[anywhere] = true
		} else if ruling == Confirmed && c.keep(late.try(ctx, o, q)).Ruling == Confirmed {
			known.Change(d)
		}
	}
	for _, r := range c.reruns.results { // not late's runs: a field that only changes over time is not noise for other cases
		known.Learn(res, r)
	}
	res.Trials = append(res.Trials, c.trials...)
}

// faultyAt reports whether a server or the harness failed at the step on the given line of the case file.
func faultyAt(r *verdict.Result, line int) bool {
	st := stepAt(r, line)
	return st != nil && st.Faulty()
}
