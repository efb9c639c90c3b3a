package compare

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// Two builds are compared only with each other, by rules that treat both alike. The case goes on as long as both builds can go on.

// judgePair is [Judge.Step] for two builds.
func (j *Judge) judgePair(st *verb.Reading, step *verdict.Step, seen Observed) {
	alone := &verdict.Answer{Lines: cmp.Or(step.Oracle, step.Target).Lines}
	o, t := cmp.Or(step.Oracle, alone), cmp.Or(step.Target, alone)
	same := slices.Equal(o.Lines, t.Lines)
	if !same && len(o.Lines) > 0 && len(t.Lines) > 0 { // if only one side lacks something, that is a difference
		o.Lacks, t.Lacks, step.Want = "", "", o.Lines
	}
	if !same {
		postponeShared(o, t)
	}
	if j.judgeUnbuilt(step, seen) {
		return
	}
	if j.c.Header.TargetOnly {
		j.judgeSurvival(st, step, seen)
	} else if row, isRow := st.Op.(*verb.Row); isRow {
		j.judgeRow(row, step)
	} else if unknown, _ := j.noteMissingCommand(st, step); unknown {
		step.Verdict, step.Outcome = verdict.Pass, outcome.ReferenceLacks
	} else if need := j.unmetNeed(st, o.Lines, seen); need != "" && same && !step.Faulty() {
		step.Verdict, step.Outcome = verdict.Skip, outcome.ReferenceLacks
		j.stopEarly(need, step.Outcome)
		return
	} else {
		j.Check(step)
		j.judgeSetup(st, step, seen)
	}
	switch {
	case step.Verdict == verdict.Skip && !j.res.NotRun:
		j.res.Unreached = j.lacks(step)
	case j.res.NotRun, step.Verdict == verdict.Known && j.over, step.Verdict == verdict.Fail && j.cfg.FailFast:
	default:
		// Without a node, or with a reply that is still to be read, the sides would differ in every later step.
		unread := seen.Unreadable || o.Surplus || t.Surplus
		lacksNode := mayRefuse(st) && !slices.Equal(t.Lines, step.Want)
		outOfStep := !same && unread || lacksNode
		j.over = outOfStep || cannotGoOn(o) || cannotGoOn(t)
	}
}

// unmetNeed says which missing or refused command a step has waited for in vain. It is empty for any other step.
func (j *Judge) unmetNeed(st *verb.Reading, got []string, seen Observed) string {
	switch {
	case !waitedInVain(st, got):
		return ""
	case j.missingCommand.blocks(st) != "":
		return j.missingCommand.need
	case seen.Needs != 0 && !slices.Equal(got, st.Step.Expect):
		return fmt.Sprintf("needs the command at line %d, which both sides refuse", seen.Needs)
	}
	return ""
}

func cannotGoOn(a *verdict.Answer) bool { return a.Fault != nil && !broken(a) }

// mayRefuse reports whether a step starts a server, whose refusal is an answer.
func mayRefuse(st *verb.Reading) bool {
	restart, isRestart := st.Op.(*verb.Restart)
	return verb.Has[*verb.StartNode](st) || isRestart && restart.KeepsFiles
}

// waitedInVain reports whether a step that polls, or that got no reply, has ended without the answer that the case file expects.
func waitedInVain(st *verb.Reading, got []string) bool {
	wait, isWait := st.Op.(*verb.Wait)
	polls := isWait && !wait.Always || verb.Has[*verb.Agree](st)
	return (polls || noReply(got)) && !slices.Equal(got, st.Step.Original())
}

// broken reports whether a side has broken an invariant, which still lets that side go on with the case.
func broken(a *verdict.Answer) bool {
	return a.Fault != nil && a.Fault.Kind == verdict.FaultInvariant && !a.Fault.Timing
}

// postponeShared is for a step whose answers differ. If the reference has also broken an invariant there, alone or together with the target,
// postponeShared removes that failure so that it does not hide the difference. An invariant stays broken, so a later step reports it.
func postponeShared(o, t *verdict.Answer) {
	if !broken(o) {
		return
	}
	if failure.Of(t.Fault, "") == failure.Of(o.Fault, "") {
		t.Fault = nil
	}
	o.Fault = nil
}
