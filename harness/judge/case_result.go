package judge

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// maxQuoted is how many bytes of a step or an answer go into a message, which should stay one line.
const maxQuoted = 200

// excuse returns the result of a case in which no failed step counts against the target. If a run has an inherited or a fixed failure, that run is
// the result, so that its evidence is kept. Otherwise the result is the run that got furthest. Each step that went wrong in another run is marked
// with its outcome.
func (c *Case) excuse(excused []observation) *verdict.Result {
	if excused == nil {
		return c.reruns.results[0]
	}
	res := c.reruns.furthest()
	for _, o := range slices.Backward(excused) {
		if o.ruled.IsInherited() || o.ruled.IsFixed() || o.ruled == outcome.UnstableCase {
			res = o.run
		}
	}
	rare, shown := map[*verdict.Result]bool{}, outcome.Outcome("")
	for _, o := range excused {
		if o.ruled == outcome.Rare && rare[o.run] { // one race makes many steps differ, so mark only the first
			continue
		}
		rare[o.run] = rare[o.run] || o.ruled == outcome.Rare
		mark(res, o)
		if flaky(o.ruled) && o.run != res && o.displaces(res, shown) {
			res.Again, shown = o.tally.Retries(o.run), o.ruled
		}
	}
	return c.reviseVerdicts(res)
}

// Retries returns the counts of a trial in the form that a result stores. first is the run that went wrong in a flaky case, and nil for any other
// case.
func (t Tally) Retries(first *verdict.Result) *verdict.Retries {
	return &verdict.Retries{Plays: t.Runs, Came: t.Hits, Rates: t.Rates, First: first}
}

// NoteRates copies a confirmed trial's rates, which say how often each build has shown the problem, to the causes on a line of a result.
func (t Tally) NoteRates(res *verdict.Result, line int) {
	for i := range res.Causes {
		if v := &res.Causes[i]; v.Line == line && t.Ruling == Confirmed {
			v.Rates = cmp.Or(v.Rates, t.Rates)
		}
	}
}

// Doubt returns the outcome of a failure or a difference that is neither confirmed nor explained: rare or unconfirmed.
func (t Tally) Doubt() outcome.Outcome {
	if t.Ruling == Rare {
		return outcome.Rare
	}
	return outcome.Unconfirmed
}

func flaky(o outcome.Outcome) bool {
	return slices.Contains([]outcome.Outcome{outcome.Late, outcome.Unconfirmed, outcome.Rare, outcome.Retried}, o)
}

// mark copies to res the outcome of a step that went wrong in another run of the case. If res has no such step, the outcome goes to its final
// state.
func mark(res *verdict.Result, o observation) {
	worse := func(old outcome.Outcome) bool {
		if old == "" || o.ruled.Rule().Exit > old.Rule().Exit {
			return true
		}
		return o.ruled == outcome.Unconfirmed && old.Rule().NotNew // what is not confirmed may still be new
	}
	switch st := stepAt(res, o.step.Line); {
	case o.run == res:
	case st != nil && worse(st.Outcome):
		st.Outcome = o.ruled
	case st == nil && (o.step.Line == 0 || o.ruled.Rule().Exit != 0):
		res.End = o.ruled
	}
}

// reviseVerdicts changes the verdicts of the excused steps of a run, so that they no longer blame the target.
func (c *Case) reviseVerdicts(res *verdict.Result) *verdict.Result {
	for i := range res.Steps {
		st := &res.Steps[i]
		if c.Pair != nil {
			labelCauses(res, st)
		}
		if c.Pair != nil && isExcusedSetUp(res, st) {
			res.NotRun, res.Unreached = false, outcome.ReferenceStops
			res.Causes = slices.DeleteFunc(res.Causes, func(cause verdict.Cause) bool { return cause.Kind == verdict.SetUp })
		}
		if c.keepsVerdict(st) {
			continue
		}
		res.Causes = slices.DeleteFunc(res.Causes, func(cause verdict.Cause) bool { return cause.Line == st.Line && cause.Known == "" })
		if c.Pair != nil && res.NotRun {
			res.NotRun, res.Unreached = false, outcome.ReferenceStops
		}
		outlastsNoise := st.Line == 0 || c.Pair != nil || c.isFromTables(st) // elsewhere, noise ends the case
		if st.Outcome == outcome.Varies && outlastsNoise {
			st.Verdict, res.Verdict, res.Reason, res.Cause = verdict.Pass, verdict.Pass, "", ""
			if len(res.Causes) > 0 {
				res.Verdict = verdict.Known
			}
			continue
		}
		st.Verdict, res.Verdict, res.Reason, res.NotRun = verdict.Unknown, verdict.Unknown, "", false
		switch st.Outcome {
		case outcome.Varies:
			st.Verdict, res.Verdict, res.Unreached = verdict.Skip, verdict.Skip, outcome.Unstable
			res.Cause = fmt.Sprintf("line %d: the answer varies on the oracle too", st.Line)
		case outcome.UnstableCase:
			res.Cause = fmt.Sprintf("line %d: the answer varies on the oracle too%s; slotdiff record suggests a mask or a wait", st.Line, c.otherAnswer(st))
		default:
			res.Cause += "; it did not reproduce"
		}
	}
	if c.Pair != nil {
		Settle(res)
	}
	return res
}

// otherAnswer quotes the first line in which another run of the reference differs at a step.
func (c *Case) otherAnswer(st *verdict.Step) string {
	for _, r := range slices.Concat(c.references.results, c.reruns.results) {
		other := stepAt(r, st.Line)
		if other == nil {
			continue
		}
		for i, line := range other.Oracle.Given() {
			if own := st.Oracle.Given(); i < len(own) && own[i] != line {
				return fmt.Sprintf(": another run says %q, not %q", safetext.Cut(line, maxQuoted), safetext.Cut(own[i], maxQuoted))
			}
		}
	}
	return ""
}

// displaces reports whether o becomes the failed step that a flaky result reports. The first such step does, and an unconfirmed one replaces any
// milder one. shown is the outcome of the step that is reported so far.
func (o observation) displaces(res *verdict.Result, shown outcome.Outcome) bool {
	return res.Flaky() == "" || o.ruled == outcome.Unconfirmed && shown != o.ruled
}

// isExcusedSetUp reports whether a step is a failed set-up that has a ruling.
func isExcusedSetUp(res *verdict.Result, st *verdict.Step) bool {
	return res.NotRun && st.Verdict == verdict.Skip && st.Outcome != ""
}

// keepsVerdict reports whether reviseVerdicts leaves a step as it is: the step has not failed, nothing excuses it, or both sides fail in it.
func (c *Case) keepsVerdict(st *verdict.Step) bool {
	unexcused := c.Pair != nil && st.Outcome == ""
	return st.Verdict != verdict.Fail || unexcused || st.Outcome.IsInherited()
}
