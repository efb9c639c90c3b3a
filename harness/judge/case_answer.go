package judge

import (
	"context"
	"slices"

	"github.com/slotdiff/slotdiff/harness/answer/noise"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// needsControl reports whether the reference must run alone before a different answer is judged, to see whether its own answer varies.
func (c *Case) needsControl(st *verdict.Step) bool {
	if c.Reference == nil {
		return false
	}
	if st.Line == 0 { // a final snapshot has had its own trial
		return false
	}
	answeredAsRecorded := st.Oracle != nil && c.AsRecorded
	return !answeredAsRecorded || c.isFromTables(st)
}

func (c *Case) isFromTables(st *verdict.Step) bool {
	return c.FromTables != nil && c.FromTables(st.Line)
}

// showsAgain returns a function that reports whether a rerun confirms that a step goes wrong. Usually the same step must go wrong again. If the
// case is known to be stable on the reference, any step that fails in the target will do.
func (c *Case) showsAgain(o observation) func(*verdict.Result) bool {
	if !c.needsControl(o.step) {
		return failed
	}
	return func(r *verdict.Result) bool {
		st := stepAt(r, o.step.Line)
		return st != nil && st.Verdict == o.step.Verdict
	}
}

// ruleOnAnswer rules on a different answer of the target. shows reports whether a rerun has the same difference.
func (c *Case) ruleOnAnswer(ctx context.Context, o observation, shows func(*verdict.Result) bool) (outcome.Outcome, Tally) {
	var t Tally
	switch st := o.step; {
	case c.needsControl(st) && st.Oracle == nil:
		t = c.tryRecorded(ctx, o, shows)
	case c.needsControl(st):
		t = c.tryAnswer(ctx, o, shows)
	case st == endOf(o.run) && c.Reference != nil:
		t = c.tryEnd(ctx, o, shows)
	default:
		t = c.retry(ctx, o, c.Retries, shows)
	}
	switch {
	case t.Ruling == Inherited:
		return outcome.InheritedUnsafe, t
	case t.Ruling == Noise && c.mustBeStable(o):
		return outcome.UnstableCase, t
	case t.Ruling == Noise:
		return outcome.Varies, t
	}
	return c.outcomeOf(o, t), t
}

// outcomeOf returns the outcome of a failed step that the reference does not explain: late, rare or unconfirmed. It returns "" if the step counts
// against the target. Unless the sides are two builds, the step also counts if the deadline cut its retries short.
func (c *Case) outcomeOf(o observation, t Tally) outcome.Outcome {
	switch {
	case t.OutOfTime && c.Pair != nil:
		if c.confirmedElsewhere(o) {
			return ""
		}
	case t.Ruling == Confirmed, c.cutOffUnrefuted(t):
		return ""
	case c.neverRecurred(t) && c.onlyLate(o.step):
		return outcome.Late
	}
	return t.Doubt()
}

// tryAnswer runs the trial for a different answer, and returns the ruling with its counts. A row of a sheet gets one trial for each cell that
// differs, and the most serious ruling counts.
func (c *Case) tryAnswer(ctx context.Context, o observation, shows func(*verdict.Result) bool) Tally {
	line := o.step.Line
	split := map[*verdict.Answer][][]string{}
	parts := func(a *verdict.Answer) [][]string {
		if split[a] == nil && a.Given() != nil {
			if split[a] = c.cells(line, a); split[a] == nil {
				split[a] = [][]string{a.Given()}
			}
		}
		return split[a]
	}
	var worst Trial
	want, got := parts(o.step.Oracle), parts(o.step.Target)
	for i := range max(1, len(want)) {
		part := func(a *verdict.Answer) (s Shown) {
			if own := parts(a); i < len(own) {
				s.Answer = own[i]
			}
			return s
		}
		if slices.Equal(part(o.step.Oracle).Answer, part(o.step.Target).Answer) && (i > 0 || !slices.EqualFunc(want, got, slices.Equal)) {
			continue
		}
		q := c.aboutAnswer(o)
		q.read = func(r *verdict.Result) (s Sample) {
			if st := stepAt(r, line); st != nil {
				s = Sample{Reference: part(st.Oracle), Target: part(st.Target), Hit: st.Target != nil && shows(r)}
			}
			return s
		}
		if t := c.try(ctx, o, q); t.Ruling.Outweighs(worst.Ruling) {
			worst = t
		}
		if worst.Ruling == Confirmed {
			break
		}
	}
	if c.Pair != nil && worst.Ruling == Confirmed && worst.Noise == 0 {
		c.hideNoise(line)
	}
	return c.keep(worst)
}

// aboutAnswer returns the [question] for the trial of a different answer; the caller sets its read function. Between two builds, it takes as many
// reruns to excuse an answer as noise as to confirm it, because only those reruns compare the fields that do not vary. A sheet is too slow for
// that, and gets fewer.
func (c *Case) aboutAnswer(o observation) question {
	about := Observation{Class: c.answerClass(), MustReturn: c.onlyLate(o.step)}
	about.Exact = c.Pair != nil && c.Retries == 0 // without reruns, the mask that hideNoise learns decides
	least := laterRound
	if c.Pair != nil && c.Pair.Cells != nil {
		least = roundSize
	}
	return question{Observation: about, policy: c.policy(least), control: verdict.Oracle}
}

// answerClass says how much proof a different answer needs. Unless the sides are two builds, the answer only has to reproduce once.
func (c *Case) answerClass() Class {
	if c.Pair == nil {
		return Broken
	}
	return Difference
}

func (c *Case) cells(line int, a *verdict.Answer) [][]string {
	if c.Pair == nil || c.Pair.Cells == nil {
		return nil
	}
	return c.Pair.Cells(line, a.Lines)
}

// tryRecorded runs the trial for a step in which the target was compared with the recording, not with a live answer. The wrong answer is treated as a
// failure, so that it counts as inherited if the live reference gives the same wrong answer.
func (c *Case) tryRecorded(ctx context.Context, o observation, shows func(*verdict.Result) bool) Tally {
	shown := func(a *verdict.Answer) (s Shown) {
		if got := a.Given(); got != nil && slices.Equal(got, o.step.Target.Given()) {
			s = Shown{Answer: got, Failure: notAsRecorded}
		}
		return s
	}
	q := c.aboutAnswer(o)
	q.read = func(r *verdict.Result) (s Sample) {
		if st := stepAt(r, o.step.Line); st != nil {
			s = Sample{Reference: shown(st.Oracle), Target: shown(st.Target), Hit: st.Target != nil && shows(r)}
		}
		return s
	}
	return c.keep(c.try(ctx, o, q))
}

// hideNoise learns a mask for what varies on the reference at the step on a line, and applies it to all runs of the case. The rest of the difference
// then has the same cause in each run, so that a baseline can accept it.
func (c *Case) hideNoise(line int) {
	var answers [][]string
	for _, r := range slices.Concat(c.reruns.results, c.references.results) {
		if st := stepAt(r, line); st != nil && st.Oracle.Given() != nil {
			answers = append(answers, st.Oracle.Given())
		}
	}
	if c.masks[line] != nil || !noise.Varies(answers) {
		return
	}
	if c.masks == nil {
		c.masks = map[int]noise.Mask{}
	}
	c.masks[line] = c.Pair.Learn(line, answers)
	for _, r := range c.reruns.results {
		c.Pair.hide(r, line, c.masks[line])
	}
}

// hide applies a mask to the step on a line of a result, and recomputes the step's verdict and causes.
func (p *Pair) hide(res *verdict.Result, line int, mask noise.Mask) {
	at := slices.IndexFunc(res.Steps, func(st verdict.Step) bool { return st.Line == line })
	if at < 0 || !res.Steps[at].Differs() {
		return
	}
	if res.Steps[at].Faulty() { // no mask hides a failure
		return
	}
	st := &res.Steps[at]
	for _, a := range []*verdict.Answer{st.Oracle, st.Target} {
		a.Lines, a.Masks = mask(a.Lines), append(a.Masks, noise.Name)
	}
	before := *res
	before.Steps, before.Causes = res.Steps[:at], nil
	var own, later []verdict.Cause
	for _, v := range res.Causes {
		if v.Line == 0 || v.Line > line {
			later = append(later, v)
		} else if v.Line < line {
			before.Causes = append(before.Causes, v)
		}
	}
	if st.Want, st.Verdict = st.Oracle.Lines, verdict.Fail; slices.Equal(st.Want, st.Target.Lines) {
		st.Verdict = verdict.Pass
	} else if p.Causes != nil {
		own = p.Causes(&before, st)
	}
	if res.Causes = slices.Concat(before.Causes, own, later); Accepted(own) {
		st.Verdict = verdict.Known
	}
	Settle(res)
}

// mustBeStable reports whether the user has to fix an answer that varies on the reference, by adding a mask or a wait. That holds for a step in the
// user's own case, unless two builds are compared: for those the judge learns a mask itself.
func (c *Case) mustBeStable(o observation) bool {
	return c.Own && c.Pair == nil && o.step.Line != 0
}

// cutOffUnrefuted reports whether a trial ran out of time without clearing the target: a rerun had reproduced the problem, or some of its retries
// had not run.
func (c *Case) cutOffUnrefuted(t Tally) bool {
	return t.OutOfTime && (t.Hits > 0 || t.Runs < max(1, c.Retries))
}

// neverRecurred reports whether a failure or a difference has failed to reproduce in as many reruns as the policy asks for.
func (c *Case) neverRecurred(t Tally) bool {
	return (t.Ruling == Rare || c.Pair == nil) && t.Hits == 0
}
