package compare

import (
	"slices"

	"github.com/slotdiff/slotdiff/harness/step/matrix"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
)

// The rows of a sheet do not depend on each other. So each is judged by itself, and neither a difference nor a command that the reference
// lacks ends the case.

// setWantOfRow is [Judge.SetWant] for the cells (single calls) of a sheet that have no recorded answer: a live server has added them, or they were
// held back for a bug that this reference does not have.
func (j *Judge) setWantOfRow(op *verb.Reading, step *verdict.Step) {
	switch row, isRow := op.Op.(*verb.Row); {
	case !isRow:
	case j.cfg.Reference == refkind.OtherBuild: // its answers are all that counts
	case step.Oracle == nil || step.Oracle.Fault != nil: // there is no live answer
	case row.Has(matrix.Specified):
		step.Oracle, step.Want = nil, op.Step.Expect
	case op.Step.Added:
		step.Want = step.Oracle.Lines
	case !slices.Equal(step.Want, step.Oracle.Lines):
		cells := j.sheet.Cells(step.Line)
		want := matrix.Decode(cells, step.Want)
		for i, live := range matrix.Decode(cells, step.Oracle.Lines) {
			if matrix.IsHeld(want[i]) {
				want[i] = live
			}
		}
		if slices.Equal(matrix.Encode(cells, want), step.Oracle.Lines) {
			step.Want = step.Oracle.Lines
		}
	}
}

// referenceLacksRow reports whether a row is not judged, because the reference does not know its command.
func (j *Judge) referenceLacksRow(step *verdict.Step) bool {
	if step.Target == nil || step.Faulty() || !matrix.Missing(step.Want) {
		return false
	}
	return j.cfg.Reference != refkind.OtherBuild || slices.Equal(step.Want, step.Target.Lines) // between two builds, a new command is a change
}

// judgeRow is [Judge.Step] for a row of a sheet: it judges the answers to the row's calls.
func (j *Judge) judgeRow(row *verb.Row, step *verdict.Step) {
	if j.referenceLacksRow(step) {
		step.Verdict, step.Outcome = verdict.Pass, outcome.ReferenceLacks
		return
	}
	j.Check(step)
	switch {
	case step.Verdict == verdict.Fail && !step.Faulty():
		wantsAllRows := j.cfg.Causes != nil && !j.cfg.FailFast
		j.over = j.over && !wantsAllRows
	case step.Verdict != verdict.Pass:
	case matrix.AllHeld(step.Want):
		step.Outcome = outcome.Held
	case row.Has(matrix.Varies | matrix.Measures):
		step.Outcome = outcome.Masked
	}
}

// wantOfAny returns the expected block for a row. A cell gets the target's answer if any recording has that answer, and otherwise keeps the expected
// answer.
func (j *Judge) wantOfAny(number int, step *verdict.Step) []string {
	cells := j.sheet.Cells(step.Line)
	want, got := matrix.Decode(cells, step.Want), matrix.Decode(cells, step.Target.Lines)
	if slices.Equal(want, got) {
		return step.Want
	}
	for _, rec := range j.recordings.all {
		block, ok := rec.Answer(number, step.Want)
		if !ok {
			continue
		}
		for i, answer := range matrix.Decode(cells, block) {
			if answer == got[i] {
				want[i] = answer
			}
		}
	}
	return matrix.Encode(cells, want)
}

// leaveOutUnrecordedCells takes the cells of a row out of the comparison in which the target differs, and for which the server of a built-in baseline
// has no answer, because they trigger one of its bugs. recorded is that server's block. The cells then count as held back. A missing reply still counts.
func (j *Judge) leaveOutUnrecordedCells(step *verdict.Step, recorded []string) {
	cells := j.sheet.Cells(step.Line)
	want, got := matrix.Decode(cells, step.Want), matrix.Decode(cells, step.Target.Lines)
	isLeftOut := false
	for i, theirs := range matrix.Decode(cells, recorded) {
		if matrix.IsHeld(theirs) && got[i] != want[i] && !noReply(got[i:i+1]) {
			want[i], got[i], isLeftOut = theirs, theirs, true
		}
	}
	if !isLeftOut {
		return
	}
	asExpected := step.Oracle != nil && slices.Equal(step.Oracle.Lines, step.Want)
	step.Want, step.Target.Lines = matrix.Encode(cells, want), matrix.Encode(cells, got)
	if asExpected {
		step.Oracle.Lines = step.Want
	}
}
