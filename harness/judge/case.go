package judge

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/slotdiff/slotdiff/harness/answer/noise"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// Case has the functions that rerun a case, so that the judge can rule on what it showed.
type Case struct {
	// Retries is the user's limit on the reruns that confirm a failure (--retries). Two builds get as many reruns as their statistical test needs.
	// If Retries is zero, the case is not rerun, and only the side that has not gone wrong runs again, alone.
	Retries int
	// Parallel is how many further runs may go on at once.
	Parallel int
	// Own is set for a case that the user has written. If the reference's answer varies there, the case itself is wrong: it needs a mask or a wait.
	Own bool
	// Rerun repeats the case as it first ran, on fresh servers.
	Rerun func(context.Context) *verdict.Result
	// Reference runs the case on the live reference alone. The answers are in the Oracle field of each step. It is nil without a live reference.
	Reference func(context.Context) *verdict.Result
	// AsRecorded is set if the case was recorded from the live reference's own build, so that its answers are known to be stable there.
	AsRecorded bool
	// Target runs the case on the target alone, which only has to survive. It may be nil.
	Target func(context.Context) *verdict.Result
	// Awaits reports whether the step on a line repeats a query until it gets the expected answer, and Sends whether it is a command
	// with its reply. Both may be nil.
	Awaits, Sends func(line int) bool
	// FromTables reports whether the step on a line is a row that was added to a sheet for a command or a directive that a live server lists. No
	// recording shows that such a row is stable, and no other step depends on it. It may be nil.
	FromTables func(line int) bool
	// Pair is nil unless the sides are two builds. With two builds, every step that did not pass gets a ruling, not only the first.
	Pair *Pair
	// Confirmed reports whether another case has already confirmed the cause with this key, which saves a trial. It may be nil.
	Confirmed func(key string) bool
	// Register records the crashes, hangs and broken invariants of the whole run. It may be zero.
	Register register.Register

	reruns, references, targets pool
	trials                      outcome.Trials
	failed                      bool               // a step of the case already counts against the target
	withoutBreakpoints          bool               // breakpoints have caused a failure, so the case is repeated without them
	masks                       map[int]noise.Mask // the noise that is masked in all runs of the case, by line
}

// Pair has the further functions that the judge needs for a case of two builds.
type Pair struct {
	// Without returns a variant of the case that does not send the given steps. It returns nil if that variant would get no further than the case did.
	Without func(steps []*verdict.Step) *Case
	// Cells splits an answer to the step on a line into its cells. It is nil unless the case is a sheet (a table of independent calls), and
	// returns nil unless the step is a row.
	Cells func(line int, answer []string) [][]string
	// Learn returns a mask that hides what varies among answers, which the reference has given to the step on a line.
	Learn func(line int, answers [][]string) noise.Mask
	// Causes returns the causes of the differences in step. before has the steps that precede it. Causes may be nil.
	Causes func(before *verdict.Result, step *verdict.Step) []verdict.Cause
	// Omit runs the case once without the steps on the given lines. If before is set, it leaves out the input that precedes the first of those lines
	// instead. It returns nil if there is nothing to leave out.
	Omit func(ctx context.Context, lines []int, before bool) *verdict.Result
}

// NotPassed reports whether a result has failed or is inconclusive, and so needs the judge's ruling.
func NotPassed(r *verdict.Result) bool {
	switch r.Verdict {
	case verdict.Fail, verdict.Unknown, verdict.OracleFault:
		return true
	}
	return r.SetupFailed() && r.FailsAsNotRun()
}

// observation is a step that did not pass, in one run.
type observation struct {
	run  *verdict.Result
	step *verdict.Step
	// ruled is the outcome that excuses the step or leaves it open. It is empty until the judge has ruled.
	ruled outcome.Outcome
	tally Tally
}

// place returns a key that is equal for all failed steps that one ruling covers. For a failure, the key is the side and the failure's signature.
// Otherwise it is the verdict and the line.
func (o observation) place() string {
	for _, side := range []verdict.Source{verdict.Target, verdict.Oracle} {
		if f := o.failure(side); f.step != nil {
			return fmt.Sprint(side, " ", f.Failure)
		}
	}
	return fmt.Sprint(o.step.Verdict, o.step.Line)
}

// observations lists the steps of a run that did not pass, the most serious first. Inconclusive steps are omitted if the run has a failure.
func observations(r *verdict.Result) (out []observation) {
	if !NotPassed(r) {
		return nil
	}
	for _, v := range []verdict.Verdict{verdict.Fail, verdict.OracleFault, verdict.Unknown} {
		for i := range r.Steps {
			switch st := &r.Steps[i]; {
			case st.Verdict != v || v == verdict.Unknown && r.Verdict != verdict.Unknown:
			case st.Faulty():
				out = slices.Insert(out, 0, observation{run: r, step: st})
			default:
				out = append(out, observation{run: r, step: st})
			}
		}
	}
	if out == nil && r.SetupFailed() {
		return []observation{{run: r, step: &r.Steps[len(r.Steps)-1]}}
	}
	if out == nil {
		return []observation{{run: r, step: &verdict.Step{Verdict: r.Verdict}}}
	}
	return out
}

// Decide rules on a result, and returns the result that counts. Anything else that the reruns show gets a ruling too, so that an excused step
// cannot hide another failure.
func (c *Case) Decide(ctx context.Context, first *verdict.Result) *verdict.Result {
	c.Register = cmp.Or(c.Register, register.New())
	if !c.withoutBreakpoints && c.failsForBreakpoints(ctx, first) {
		c.withoutBreakpoints = true
		res := c.Decide(ctx, c.Rerun(ctx))
		res.Facts.Add(outcome.Breakpoints, 1)
		return res
	}
	if res := c.withoutAdded(ctx, first); res != nil {
		return res
	}
	res := c.decide(ctx, first)
	if c.Pair != nil {
		res = c.decideRest(ctx, res)
		c.traceEffects(ctx, res)
	}
	return res
}

// decide rules on the case with all its steps. Unlike [Case.Decide], it never reruns the case with steps removed.
func (c *Case) decide(ctx context.Context, first *verdict.Result) *verdict.Result {
	c.reruns.results = []*verdict.Result{first}
	res := c.confirmNew(ctx, c.ruleOnRuns(ctx))
	res.Trials = append(res.Trials, c.trials...)
	return res
}

// ruleOnRuns rules on the steps that did not pass in each run, including the reruns that the trials add. It returns the first run with such a step
// that is not excused, or else the result of [Case.excuse].
func (c *Case) ruleOnRuns(ctx context.Context) *verdict.Result {
	rulings := map[string]observation{}
	var excused []observation
	for done := map[*verdict.Result]bool{}; ; {
		runs := c.reruns.results
		if c.Pair == nil { // with two builds, decideRest handles the target-only runs
			runs = slices.Concat(runs, c.targets.results)
		}
		at := slices.IndexFunc(runs, func(r *verdict.Result) bool { return !done[r] })
		if at < 0 {
			return c.excuse(excused)
		}
		run, fails := runs[at], false
		done[run] = true
		if at >= len(c.reruns.results) && !run.TargetFailed() {
			continue // alone, the target only has to survive
		}
		for _, o := range observations(run) {
			place := o.place()
			if o.ruled, o.tally = rulings[place].ruled, rulings[place].tally; o.ruled == "" {
				o.ruled, o.tally = c.rule(ctx, o)
			}
			switch {
			case o.ruled != "":
				o.step.Outcome, rulings[place], excused = o.ruled, o, append(excused, o)
				if n := run.Facts[outcome.Different]; o.step.Line == 0 && !o.step.Faulty() {
					run.Facts.Add(outcome.Different, -n)
					run.Facts.Add(o.ruled, n)
				}
			case c.Pair == nil:
				return uphold(o)
			case o.step.Verdict != verdict.Known && o.step.Verdict != verdict.Pass: // a baseline may accept the step once its noise is masked
				uphold(o)
				fails, c.failed = true, true
			}
		}
		if fails {
			return c.reviseVerdicts(run)
		}
	}
}

// uphold returns the run of a failed step that nothing excuses, with the trial's counts added. A crash of the target fails the case even if the
// reference failed in another way at the same step.
func uphold(o observation) *verdict.Result {
	if o.failure(verdict.Target).step != nil && o.step.Verdict == verdict.OracleFault {
		o.step.Verdict, o.step.Outcome, o.run.Verdict = verdict.Fail, "", verdict.Fail
		o.run.Cause = fmt.Sprintf("line %d: target: %s, and not as the oracle", o.step.Line, o.step.Target.Fault.Subject())
	}
	if o.tally.Runs > 0 && (o.run.Again == nil || o.run.Flaky() != "") {
		o.run.Again = o.tally.Retries(nil)
	}
	o.tally.NoteRates(o.run, o.step.Line)
	return o.run
}

// rule runs the trial for one step that did not pass, and returns the outcome that excuses the step or leaves it open, such as inherited or
// unconfirmed. It returns "" if the step keeps its verdict.
func (c *Case) rule(ctx context.Context, o observation) (outcome.Outcome, Tally) {
	st, target, reference := o.step, o.failure(verdict.Target), o.failure(verdict.Oracle)
	switch {
	case c.Pair != nil && c.confirmedElsewhere(o):
		return "", Tally{}
	case target.step != nil:
		ruled, tally := c.ruleOnTarget(ctx, o, target)
		Enter(c.Register, target.Failure, cmp.Or(ruled, outcome.Different))
		return ruled, tally
	case reference.step != nil:
		return c.ruleOnReference(ctx, o, reference)
	case st.Verdict == verdict.Fail || st.Verdict == verdict.Skip:
		return c.ruleOnAnswer(ctx, o, c.showsAgain(o))
	}
	switch t := c.retry(ctx, o, c.Retries, inconclusive); {
	case t.Ruling != Confirmed && !t.OutOfTime:
		return outcome.Retried, t
	case !bothAnswered(st) || ctx.Err() != nil:
		return "", t
	case slices.Equal(st.Oracle.Lines, st.Target.Lines): // both sides agree, and differ only from the recording
		return outcome.Inherited, t
	default:
		return outcome.Fixed, t
	}
}

// confirmedElsewhere reports whether a failed step needs no trial, because other cases have confirmed each of its causes that no baseline accepts.
func (c *Case) confirmedElsewhere(o observation) (confirmed bool) {
	if o.failure(verdict.Oracle).step != nil {
		return false
	}
	for _, v := range o.run.Causes {
		if c.Confirmed != nil && o.hasOpenCause(&v) {
			if confirmed = c.Confirmed(v.Key); !confirmed {
				break
			}
		}
	}
	return confirmed
}

func inconclusive(r *verdict.Result) bool {
	return r.Verdict == verdict.Unknown || r.Verdict == verdict.OracleFault
}

func failed(r *verdict.Result) bool { return NotPassed(r) && !inconclusive(r) }

// bothAnswered reports whether each side has answered a step without failing.
func bothAnswered(st *verdict.Step) bool {
	return !st.Faulty() && st.Oracle != nil && st.Target != nil
}

// hasOpenCause reports whether the cause v belongs to the observed step, and no baseline accepts it. If that step is a failed set-up, every cause of
// the run belongs to it.
func (o observation) hasOpenCause(v *verdict.Cause) bool {
	return v.Known == "" && (v.Line == o.step.Line || o.step.Verdict == verdict.Skip)
}
