package compare

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
)

// judgeUnbuilt ends the case if the topology could not be built in this step, and reports whether it did.
func (j *Judge) judgeUnbuilt(step *verdict.Step, seen Observed) bool {
	failure := cmp.Or(seen.ReferenceUnbuilt, seen.Unbuilt)
	if failure == nil || step.Faulty() {
		return false
	}
	if seen.ReferenceUnbuilt != nil && seen.Unbuilt != nil {
		step.Verdict = verdict.Skip
		reason := map[bool]outcome.Outcome{true: outcome.ReferenceLacks, false: outcome.ReferenceStops}[failure.Refused]
		j.stopEarly(fmt.Sprintf("set-up failed on both sides at line %d: %s", step.Line, failure), reason)
		return true
	}
	cause := verdict.Cause{Key: causekey.FailedSetUp(failure.Cause), Kind: verdict.SetUp, Title: failure.Error(), Line: step.Line}
	if seen.Unbuilt == nil {
		cause.Key += causekey.InReference
	}
	if former := failure.Former; former != "" {
		cause.Exact = causekey.FailedSetUp(former)
	}
	cause.Replaced = failure.Declined
	step.Verdict = verdict.Skip
	j.res.Causes = append(j.res.Causes, j.cfg.Accept(j.c.Case, cause))
	j.notRun(step, failure.Error())
	return true
}

// judgeImpossible judges a step. If the target has made the step impossible, that is a difference rather than an inconclusive result, and ends the
// case.
func (j *Judge) judgeImpossible(step *verdict.Step, seen Observed) {
	t := step.Target
	isImpossible := t != nil && seen.Impossible != ""
	if !isImpossible || j.cfg.Plan == nil || j.res.Verdict != verdict.Pass {
		j.Check(step)
		return
	}
	t.Lines, t.Fault = []string{seen.Impossible}, nil
	if j.Check(step); step.Verdict == verdict.Known {
		j.end(step, seen.Impossible)
	}
}

// judgeSetup ends the case if the target answered a set-up step differently: what follows would not test what the case is about.
// The step keeps its causes.
func (j *Judge) judgeSetup(st *verb.Reading, step *verdict.Step, seen Observed) {
	t := step.Target
	switch {
	case j.cfg.Plan == nil || !j.cfg.Plan.Of(st).Setup:
		return
	case t == nil || slices.Equal(t.Lines, step.Want) || !step.Differs():
		return
	case fatal(step): // a crash or a hang remains a failure
		return
	case j.cfg.Reference == refkind.OtherBuild && step.Faulty(): // between two builds, so does any other fault
		return
	}
	j.res.EndedEarly = ""
	why := st.Name() + " " + judge.FirstDifference(step.Want, t.Lines)
	if last := seen.LastLogLine; last != "" && verb.Is(step.Want, verb.OK) { // if neither side starts, the difference is in their reasons
		why += ": " + last
		for i := range j.res.Causes {
			if c := &j.res.Causes[i]; c.Line == step.Line {
				c.Title = fmt.Sprintf("the server does not start with %q: %s", strings.SplitN(step.Text, "\n", 2)[0], last)
			}
		}
	}
	j.notRun(step, why)
}

// endsForRefusal ends the case at a step that has waited in vain for the effect of a refused command, and reports whether it did.
// The refusal is the difference, and has been accepted. This step and the rest are not compared.
func (j *Judge) endsForRefusal(st *verb.Reading, step *verdict.Step, seen Observed) bool {
	followsRefusal := seen.Needs != 0 && j.res.Verdict == verdict.Known
	if !followsRefusal || step.Faulty() {
		return false
	}
	if judgeStep(step) != verdict.Fail || !waitedInVain(st, step.Target.Lines) {
		return false
	}
	j.end(step, fmt.Sprintf("it waits for an effect of line %d, which the target has refused", seen.Needs))
	return true
}

// goesOnAfterAccepted reports whether a planned case would go on after a step whose difference is accepted.
func (j *Judge) goesOnAfterAccepted(step *verdict.Step) bool {
	return j.cfg.Plan != nil && !j.over && step.Verdict == verdict.Known
}

// judgeSilence ends a case after a command that got no reply, if the baseline lists that difference. Every later command on that connection would
// wait as long, or receive the reply to the command before it.
func (j *Judge) judgeSilence(st *verb.Reading, step *verdict.Step) {
	if !j.goesOnAfterAccepted(step) || !verb.Has[*verb.Command](st) {
		return
	}
	if verb.Is(step.Target.Lines, verb.Nothing) && !slices.Equal(step.Want, step.Target.Lines) {
		j.end(step, "the target did not reply, so its later replies would be out of step")
	}
}

// judgeDelay ends a case after a wait or hold with an accepted difference, if a timer of the server is running. Such a step does not take the time
// that the case has planned for, and the machine's load would decide whether the next steps come before or after the timer's end.
func (j *Judge) judgeDelay(st *verb.Reading, step *verdict.Step) {
	if !j.goesOnAfterAccepted(step) || step.Faulty() {
		return
	}
	offSchedule := verb.Has[*verb.Wait](st) || waitedInVain(st, step.Target.Lines)
	if line := j.cfg.Plan.Of(st).Timer; line != 0 && offSchedule {
		j.end(step, fmt.Sprintf("the step did not take its usual time, and later ones depend on the timer of line %d", line))
	}
}

func (j *Judge) notRun(step *verdict.Step, why string) {
	j.over, j.res.Verdict, j.res.NotRun = true, verdict.Skip, true
	j.res.Cause = fmt.Sprintf("set-up failed at line %d: %s", step.Line, why)
}

// demandDirective makes it a difference that the target does not know a redis.conf directive with which the live reference has started.
func (j *Judge) demandDirective(st *verb.Reading, step *verdict.Step) {
	o, t := step.Oracle, step.Target
	// Only a probed target is held to the reference's directives, and not in a rerun that looks for a crash or a hang alone.
	owesDirectives := j.cfg.Plan != nil && !j.cfg.SurvivesOnly
	if !owesDirectives || !verb.Has[*verb.StartNode](st) {
		return
	}
	lacksDirective := t != nil && strings.HasPrefix(t.Lacks, "the directive ")
	if lacksDirective && verb.Is(o.Given(), verb.OK) {
		t.Lacks = ""
	}
}
