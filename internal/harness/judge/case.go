package judge

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/harness/noise"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
)

// Case is the means to run a case again, so that the judge can rule on what it showed.
type Case struct {
	// Retries is the user's limit on the reruns that confirm a failure. If it is zero, only the other side is asked.
	Retries int
	// Parallel is how many further runs may go on at once.
	Parallel int
	// Own is set for a user's own case, in which a reference that varies is a mistake of the case.
	Own bool
	// Rerun repeats the case as it first ran, on fresh servers.
	Rerun func(context.Context) *verdict.Result
	// Reference runs it on the live reference alone, whose answers are then the oracle's. It is nil without one.
	Reference func(context.Context) *verdict.Result
	// AsRecorded is set if the case was recorded from that reference, and is known to be stable on it.
	AsRecorded bool
	// Target runs it on the target alone, which only has to survive. It may be nil.
	Target func(context.Context) *verdict.Result
	// Awaits reports whether the step on a line repeats a query until it gets the expected answer, and Sends whether it is a command
	// with its reply. Both may be nil.
	Awaits, Sends func(line int) bool
	// Pair is nil unless the sides are two builds. Every step that did not pass then gets a ruling.
	Pair *Pair
	// Confirmed reports whether another case of two builds has confirmed the cause with a key. It may be nil.
	Confirmed func(key string) bool

	reruns, references, targets pool
	retries                     *verdict.Retries   // those of the first observation
	failed                      bool               // an observation stands
	repeated                    bool               // the case runs without a step, so one more that both sides are late for needs no retry
	learned                     map[int]noise.Mask // the masks of its steps, by line
	unmasked                    bool               // its runs lack one of them
}

// Pair is what a case of two builds needs besides.
type Pair struct {
	// Without returns the means to run the case without the input of some steps, or nil if that would not get any further.
	Without func(steps []*verdict.Step) *Case
	// Learn returns the mask for the reference's answers to the step on a line, and Masked the means to run the case with masks, by line.
	Learn  func(line int, answers [][]string) noise.Mask
	Masked func(map[int]noise.Mask) *Case
	// Omit runs the case once without the steps on some lines, or without the input before the first. It returns nil if there is none to
	// leave out.
	Omit func(ctx context.Context, lines []int, before bool) *verdict.Result
	// Settle derives the verdict of a result from its steps.
	Settle func(*verdict.Result)
}

// roundSize is how many runs a round of a trial has.
const roundSize = 3

// loneTime is about how long two builds spend on a difference that has not come again.
const loneTime = 45 * time.Second

// NotPassed reports whether a result needs a ruling.
func NotPassed(r *verdict.Result) bool {
	return r.Verdict == verdict.Fail || r.Verdict == verdict.Unknown || r.Verdict == verdict.OracleFault || r.SetupFailed() && r.FailsAsNotRun()
}

// observation is a step that did not pass, in one run.
type observation struct {
	run  *verdict.Result
	step *verdict.Step
	// ruled is empty until the judge has ruled.
	ruled outcome.Outcome
}

// place is the same for the observations that one ruling covers.
func (o observation) place() string {
	for _, side := range []verdict.Source{verdict.Target, verdict.Oracle} {
		if f := o.failure(side); f.step != nil {
			return fmt.Sprint(side, " ", f.signature)
		}
	}
	return fmt.Sprint(o.step.Verdict, o.step.Line)
}

// observations lists what a run shows, the most serious first. What is inconclusive does not count if there is a failure.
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
	if out == nil {
		return []observation{{run: r, step: &verdict.Step{Verdict: r.Verdict}}}
	}
	return out
}

// Decide rules on a result, and returns the result that counts. Whatever else the further runs show gets a ruling too, so that nothing
// hides behind what is excused.
func (c *Case) Decide(ctx context.Context, first *verdict.Result) *verdict.Result {
	if c.Pair != nil {
		res := c.decideRest(ctx, c.decide(ctx, first))
		c.traceEffects(ctx, res)
		return res
	}
	return c.decide(ctx, first)
}

func (c *Case) decide(ctx context.Context, first *verdict.Result) *verdict.Result {
	c.reruns = pool{run: c.Rerun, results: []*verdict.Result{first}}
	c.references.run, c.targets.run = c.Reference, c.Target
	rulings := map[string]outcome.Outcome{}
	var excused []observation
	var failing *verdict.Result
	for done := map[*verdict.Result]bool{}; failing == nil; {
		runs := c.reruns.results
		if c.Pair == nil { // two builds repeat the case instead
			runs = slices.Concat(runs, c.targets.results)
		}
		at := slices.IndexFunc(runs, func(r *verdict.Result) bool { return !done[r] })
		if at < 0 {
			break
		}
		run := runs[at]
		done[run] = true
		for _, o := range observations(run) {
			if !slices.Contains(c.reruns.results, run) && !run.TargetFailed() {
				break // alone, the target only has to survive
			}
			place := o.place()
			if o.ruled = rulings[place]; o.ruled == "" {
				if o.ruled = c.rule(ctx, o); o.ruled == "" {
					run.Again = cmp.Or(c.retries, run.Again)
					if failing, c.failed = stand(o), true; c.Pair == nil {
						return c.confirmNew(ctx, failing)
					}
					continue
				}
				rulings[place] = o.ruled
			}
			o.step.Outcome, excused = o.ruled, append(excused, o)
			if n := run.Facts[outcome.Different]; o.step.Line == 0 && !o.step.Faulty() {
				run.Facts.Add(outcome.Different, -n)
				run.Facts.Add(o.ruled, n)
			}
		}
	}
	if failing != nil {
		return c.confirmNew(ctx, c.reword(failing))
	}
	return c.confirmNew(ctx, c.excuse(first, excused))
}

// stand returns the result of an observation that counts as it is. A crash of the target counts even if the reference failed too.
func stand(o observation) *verdict.Result {
	if o.failure(verdict.Target).step != nil && o.step.Verdict == verdict.OracleFault {
		o.step.Verdict, o.run.Verdict = verdict.Fail, verdict.Fail
		o.run.Cause = fmt.Sprintf("line %d: target: %s, and not as the oracle", o.step.Line, o.step.Target.Fault.Subject())
	}
	return o.run
}

// rule returns the outcome that excuses an observation or leaves it open. It returns "" if the observation stands.
func (c *Case) rule(ctx context.Context, o observation) outcome.Outcome {
	target, reference := o.failure(verdict.Target), o.failure(verdict.Oracle)
	switch st := o.step; {
	case target.step == st && reference.step == st && target.signature == reference.signature && (!target.fault.Timing || c.repeated):
		return outcome.Inherited
	case c.confirmedElsewhere(o):
		return ""
	case target.step == st:
		return c.ruleOnTarget(ctx, o, target)
	case reference.step == st:
		return c.ruleOnReference(ctx, o, reference)
	case st.Verdict == verdict.Fail || st.Verdict == verdict.Skip:
		return c.ruleOnAnswer(ctx, o, c.showsAgain(o))
	case !c.comesAgain(ctx, o, c.Retries, inconclusive):
		return outcome.Retried
	case st.Faulty() || st.Oracle == nil || st.Target == nil || ctx.Err() != nil:
		return ""
	case slices.Equal(st.Oracle.Lines, st.Target.Lines): // the reference is not what was recorded
		return outcome.Inherited
	}
	return outcome.Fixed
}

// confirmedElsewhere reports whether an observation has a cause that another case has confirmed, and no other.
func (c *Case) confirmedElsewhere(o observation) (confirmed bool) {
	for _, v := range o.run.Causes {
		if c.Confirmed != nil && v.Known == "" && (v.Line == o.step.Line || o.step.Verdict == verdict.Skip) {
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

// asks reports whether the reference is asked about a different answer. One that has just answered as recorded need not be, and a final
// snapshot has had its own trial.
func (c *Case) asks(st *verdict.Step) bool {
	return c.Reference != nil && st.Line != 0 && (st.Oracle == nil || !c.AsRecorded)
}

// showsAgain returns the test of whether a rerun confirms a failure of the target. If the case is known to be stable, any failure does.
func (c *Case) showsAgain(o observation) func(*verdict.Result) bool {
	if !c.asks(o.step) {
		return failed
	}
	return func(r *verdict.Result) bool {
		st := stepAt(r, o.step.Line)
		return st != nil && st.Verdict == verdict.Fail
	}
}

// again returns a series of reruns. If the reference may vary, a few that end before the observed step are passed over, because they say
// nothing about it.
func (c *Case) again(o observation) func(context.Context) *verdict.Result {
	next := c.reruns.series(o.run)
	return func(ctx context.Context) *verdict.Result {
		r := next(ctx)
		for left := roundSize; left > 0 && c.asks(o.step) && !o.step.Faulty() && ctx.Err() == nil && stepAt(r, o.step.Line) == nil; left-- {
			r = next(ctx)
		}
		return r
	}
}

// comesAgain runs the case up to limit times more, and reports whether one shows the observation. It also does if
// nothing could be run.
func (c *Case) comesAgain(ctx context.Context, o observation, limit int, shows func(*verdict.Result) bool) bool {
	if limit == 0 {
		return true
	}
	next := c.again(o)
	trial := Trial{Class: Broken, Runs: 1, Rounds: limit, Rerun: func(ctx context.Context) Run {
		return Run{Hit: shows(next(ctx))}
	}}
	if c.Pair != nil { // their trial needs all these runs anyway
		trial.Runs, trial.Rounds, trial.Parallel = limit, 1, c.Parallel
	}
	t := trial.Confirm(ctx)
	if c.retries == nil && t.Runs > 0 {
		c.retries = &verdict.Retries{Plays: t.Runs, Came: t.Hits}
	}
	return t.OutOfTime || t.Rule(Broken) == Confirmed
}

// ruleOnAnswer rules on a different answer of the target. shows says whether another run has it too.
func (c *Case) ruleOnAnswer(ctx context.Context, o observation, shows func(*verdict.Result) bool) outcome.Outcome {
	confirmed := c.comesAgain(ctx, o, c.Retries, shows)
	if !confirmed && c.onlyLate(o.step) {
		return outcome.Late
	}
	if c.endVaries(ctx, o.step) {
		return outcome.Varies
	}
	t := Tally{Runs: c.Retries, OutOfTime: ctx.Err() != nil}
	if c.asks(o.step) {
		if t = c.askReference(ctx, o, shows); t.Rule(Difference) != Noise && !t.OutOfTime && c.learn(o.step.Line) {
			return outcome.Varies // the repetition with the mask rules on the rest of the answer
		}
		switch t.Rule(Difference) {
		case Inherited:
			return outcome.InheritedUnsafe
		case Noise:
			if c.Own && c.Pair == nil {
				return outcome.UnstableCase
			}
			return outcome.Varies
		case Confirmed:
			confirmed = true
		case Unconfirmed, Fixed:
			confirmed = confirmed && (c.Pair == nil || c.Retries == 0)
		}
	}
	if confirmed && (c.Pair == nil || !t.OutOfTime) {
		return ""
	}
	return t.Unconfirmed(c.Pair != nil)
}

// askReference finds out whether the reference gives the target's answer too.
func (c *Case) askReference(ctx context.Context, o observation, shows func(*verdict.Result) bool) Tally {
	answers := func(r *verdict.Result) (run Run) {
		if st := stepAt(r, o.step.Line); st != nil {
			run.Reference, run.Target = st.Oracle.Given(), st.Target.Given()
		}
		return run
	}
	seen, rerun, control := answers(o.run), c.again(o), c.references.series(nil)
	seen.Hit = true
	trial := Trial{Runs: roundSize, Parallel: c.Parallel, Seen: seen, EvenHanded: c.Pair != nil}
	trial.Control = func(ctx context.Context, _ int, _ bool) Run {
		run := answers(control(ctx))
		// If the target was held to the recording, the reference may miss it in the same way.
		run.Shared = o.step.Oracle == nil && run.Reference != nil && slices.Equal(run.Reference, seen.Target)
		return run
	}
	if c.Pair != nil { // a run may have a few of these, so a long case need not hold it up
		trial.LoneRounds = 1 + int(loneTime/max(o.run.Duration, time.Millisecond))
		trial.Learn = func(answers [][]string) noise.Mask { return c.Pair.Learn(o.step.Line, answers) }
	}
	if c.failed && c.Retries > 0 { // a later difference decides nothing, and is often a racy effect of the first
		trial.Control, trial.Rounds = nil, 1
	}
	if c.Retries > 0 {
		trial.Rerun = func(ctx context.Context) Run {
			r := rerun(ctx)
			run := answers(r)
			run.Hit = shows(r)
			return run
		}
	}
	return trial.Confirm(ctx)
}
