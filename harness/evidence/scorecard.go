package evidence

import (
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// answersOf adds up the answers of a case for the compatibility table. An accepted difference is a difference.
func answersOf(res *verdict.Result) (all outcome.Answers) {
	for i := range res.Steps {
		step := &res.Steps[i]
		switch o := res.OutcomeOf(step); o.Word() {
		case outcome.WordSame, outcome.WordChanged, outcome.WordAccepted, outcome.WordFixed:
			if o != outcome.Varies && step.Verdict != verdict.OracleFault { // or else the reference has no answer to equal
				all.Merge(step.Score)
			}
		default:
			for command, score := range step.Score {
				if score.Unknown { // it is missing even if the reference lacks it too
					all.Add(command, outcome.Score{Unknown: true})
				}
			}
		}
	}
	all.Merge(res.Skipped)
	return all
}

// lastLine returns [CaseEntry].LastLine.
func lastLine(res *verdict.Result) (line int) {
	for i := range res.Steps {
		if step := &res.Steps[i]; res.OutcomeOf(step).Rule().Kind != outcome.KindNotCompared {
			line = max(line, step.Line)
		}
	}
	return line
}
