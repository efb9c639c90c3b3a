// Package compare judges the answers to each step of a case: the target's against the reference's, the expected block and the recordings of other
// servers. A [Judge] keeps the verdict of the case, and says whether the case can go on.
//
// The package runs nothing, and sees only the answers of one run. Its caller names the causes of a difference, and harness/judge decides
// whether a difference that may be noise counts, and makes every later change to a verdict.
package compare

import (
	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/observe/topology"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/matrix"
	"github.com/slotdiff/slotdiff/harness/step/plan"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// Config says how the answers of a case are judged.
type Config struct {
	// Oracle identifies the live reference. If it is nil, the expected blocks of the case stand in for the reference.
	Oracle *oracle.Identity
	// Foreign is set if the case was recorded from another server than the live reference. Only the live reference then says what is right.
	Foreign bool
	// Reference is the kind of the reference. With two builds, either build may run alone, and the reference always counts as Foreign.
	Reference refkind.Kind
	// Substitute is set if the live reference only stands in for the recorded server. If the substitute departs from the recording in a step in which
	// the target differs from the substitute, the case ends as inconclusive, with [verdict.Result].Changed set.
	Substitute bool
	// Explore compares the target with the reference alone. Expected blocks serve only as the conditions of wait and hold.
	Explore bool
	// FailFast ends a case at its first failure.
	FailFast bool
	// SurvivesOnly is set in a rerun that only looks for a failure of the target. A command may then go without a reply, and a redis.conf
	// directive that the target refuses is no difference.
	SurvivesOnly bool
	// Omit names the parts that are removed from received packets before they are compared.
	Omit bus.Omit
	// Causes names the differences of a step, each with the reason why it is accepted, if it is. If Causes is nil, any failure ends the case.
	Causes func(c *scenario.Case, res *verdict.Result, step *verdict.Step) []verdict.Cause
	// Plan is set if the target was probed. A failed set-up then means that the case is not run. Accept takes the cause of such a failed set-up, and
	// returns it with Known set if the baseline lists the cause.
	Plan   *plan.Plan
	Accept func(c *scenario.Case, cause verdict.Cause) verdict.Cause
	// Defense describes the last defense against a bad packet that a target node has recorded, or returns "". It is nil unless the mode is hardened.
	Defense func() string
}

// Observed is what the harness saw of the target in a step, besides its answer.
type Observed struct {
	// Unreadable is set if the reply was malformed or too large.
	Unreadable bool
	// Impossible is not empty if the server has made the step impossible, for example by closing a link. The text then takes the place of the answer.
	Impossible string
	// LastLogLine is the last line in the log of a server that has refused to start.
	LastLogLine string
	// Needs is the line of a refused command whose effect the step has waited for, or zero.
	Needs int
	// Unbuilt is why the topology was not built, or nil. ReferenceUnbuilt is the same for the other of two builds.
	Unbuilt, ReferenceUnbuilt *topology.Error
}

// Judge keeps the verdict of one run of a case. Its methods take the number of a step, counted from 1.
type Judge struct {
	cfg            Config
	c              *verb.Case
	res            *verdict.Result
	missingCommand missingCommand
	recordings     recordings
	sheet          *matrix.Sheet // nil unless the case has rows
	outOfStep      outOfStep
	departure      string // how a substitute departs from the recording in the current step, or ""
	over           bool   // a step has ended the case
	unsent         int    // the line of the first packet that a target-only case could not send, or 0
}

// New returns a judge that writes steps, causes and the verdict into res. The case passes until a step does not.
func New(c *verb.Case, res *verdict.Result, cfg Config) *Judge {
	res.Verdict = verdict.Pass
	j := &Judge{cfg: cfg, c: c, res: res}
	if matrix.IsSheet(c.Case) {
		j.sheet = matrix.SheetOf(c.Case)
	}
	return j
}

// Over reports whether a step has ended the case.
func (j *Judge) Over() bool { return j.over }

// Reaches reports whether a reference can judge a step, and ends the case if no reference can. The last step's number plus one stands for the checks
// at the end.
func (j *Judge) Reaches(number int) bool {
	if why := j.unrecorded(number); why != "" {
		j.res.Inconsistent = j.c.Inconsistent && j.res.Verdict == verdict.Pass
		j.stopEarly(why, Unrecorded(j.c))
	} else if j.cfg.Reference != refkind.OtherBuild && number <= len(j.c.Steps) && j.missingCommand.blocks(j.c.Steps[number-1]) != "" {
		j.stopEarly(j.missingCommand.need, outcome.ReferenceLacks)
	} else if why := j.recordings.stop(number); why != "" {
		j.stopEarly(why, outcome.Unrecorded)
	} else {
		return true
	}
	return false
}

// Step judges the answers to a step and adds it to the result. It returns false if no reference could judge them, which ends the case.
func (j *Judge) Step(number int, step *verdict.Step, seen Observed) (judged bool) {
	if j.overridden(number, step) {
		step.Verdict, step.Outcome = verdict.Pass, outcome.Overridden
		j.res.Steps = append(j.res.Steps, *step)
		return true
	}
	st := j.c.Steps[number-1]
	if j.cfg.Reference == refkind.OtherBuild {
		j.applyOmit(st, step)
		j.judgePair(st, step, seen)
		j.res.Steps = append(j.res.Steps, *step)
		return true
	}
	unknown, unjudged := j.noteMissingCommand(st, step)
	reason := outcome.ReferenceLacks
	if why := j.consultRecordings(number, st, step); unjudged == "" {
		unjudged, reason = why, outcome.Unrecorded
	}
	if unjudged != "" {
		step.Verdict, step.Outcome = verdict.Skip, reason
		j.res.Steps = append(j.res.Steps, *step)
		j.stopEarly(unjudged, reason)
		return false
	}
	j.applyOmit(st, step)
	j.demandDirective(st, step)
	switch row, isRow := st.Op.(*verb.Row); {
	case j.voidedBySubstitute(step):
	case unknown:
		step.Verdict, step.Outcome = verdict.Pass, outcome.ReferenceLacks
	case j.c.Header.TargetOnly:
		j.judgeSurvival(st, step, seen)
	case st.Step.Unanswered && j.cfg.Oracle == nil:
		j.judgeUnanswered(st, step, seen)
	case isRow:
		j.judgeRow(row, step)
	case j.endsForRefusal(st, step, seen):
	case !j.judgeUnbuilt(step, seen):
		j.judgeImpossible(step, seen)
		j.judgeSetup(st, step, seen)
		j.judgeSilence(st, step)
		j.judgeDelay(st, step)
		j.carryOn(st, j.c.Steps[number:], step, seen)
	}
	j.res.Steps = append(j.res.Steps, *step)
	return true
}

// Finish is called once the servers' logs are available. It names the causes of crashes and hangs, which need those logs, and sets the reason code.
func (j *Judge) Finish() {
	if j.cfg.Reference == refkind.OtherBuild {
		judge.Settle(j.res)
	}
	j.nameFaults()
	j.finishSurvival()
	if res := j.res; res.Verdict == verdict.Fail || res.Verdict == verdict.Known || res.SetupFailed() {
		res.Reason = j.reason()
	}
}
