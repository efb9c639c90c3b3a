package runner

import (
	"cmp"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/matrix"
	"github.com/slotdiff/slotdiff/harness/step/plan"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/harness/verdict/scorecard"
	"github.com/slotdiff/slotdiff/harness/witness/panel"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// This file counts the answers of a case for the compatibility table. Nothing that the target does may take an answer out of the count: an answer that
// the target does not get to is counted as unreached. A baseline lets a case go on after a difference, but must not change the score, so all steps
// after the first difference count as unreached. The rows of a sheet do not depend on each other, so a difference in one row does not affect the next.

// scores reports whether this run counts for the compatibility table. It does if the answers are the target's own, not a mixed cluster's, and are
// compared with those of a trusted or recorded reference.
func (r *run) scores() bool {
	return r.cfg.inSuite && r.cfg.probedTarget() && r.cfg.referenceKind() != refkind.OtherBuild && !r.c.Header.TargetOnly && !r.traits.Mixed
}

// score counts the case's answers for the compatibility table, in [verdict.Step].Score and [verdict.Result].Skipped. It must be called after
// addGrids, which counts the cells of a sheet.
func (r *run) score() {
	if !r.scores() {
		return
	}
	sheet, res := matrix.SheetOf(r.c.Case), r.res
	var end *verdict.Step
	if !r.cfg.despiteMissing {
		end = r.scoreSteps()
	}
	for _, st := range r.c.Steps {
		lacks, applies := r.lacksFor(st)
		switch {
		case !applies:
		case res.Unreached == outcome.Skipped:
			for name, n := range r.planned(sheet, st) {
				res.Skipped.Add(name, outcome.Score{Skipped: n})
			}
		case r.cfg.despiteMissing: // the case lacks a feature, and runs only because there is a baseline
			r.scoreUnreached(&res.Skipped, sheet, st)
		case res.Unreached == outcome.TargetLacks && len(res.Steps) == 0, lacks != 0 && len(res.Steps) > 0:
			r.scoreUnreached(&res.Skipped, sheet, st)
		case res.NotRun && len(res.Steps) > 0 && st.Step.Line > cmp.Or(end, &res.Steps[len(res.Steps)-1]).Line: // the case's set-up has failed
			r.scoreUnreached(&res.Skipped, sheet, st)
		case end == nil || st.Step.Line <= end.Line:
		default: // kept in the step that differed, so that it is dropped if the judge blames the reference for that step
			r.scoreUnreached(&end.Score, sheet, st)
		}
	}
}

// scoreSteps counts the answers to the steps that are not rows of a sheet. It returns the step after which all answers count as unreached, or nil.
func (r *run) scoreSteps() (end *verdict.Step) {
	for i := range r.res.Steps {
		step := &r.res.Steps[i]
		at, found := slices.BinarySearchFunc(r.c.Steps, step.Line, func(st *verb.Reading, line int) int { return st.Step.Line - line })
		switch {
		case end != nil || !found || step.Target == nil:
			step.Score = nil
		case verb.Has[*verb.Row](r.c.Steps[at]):
			if !r.hasPassed(step) && (step.Faulty() || step.Verdict == verdict.Fail && i == len(r.res.Steps)-1) {
				end = step
			}
		default:
			if !r.hasPassed(step) {
				end = step
			}
			r.scoreStep(step, r.c.Steps[at])
		}
	}
	return end
}

// hasPassed reports whether a step passed when it ran, even if it was failed afterward to report an invariant that the probe has already found
// broken on a new node. One case reports such an invariant for all.
func (r *run) hasPassed(step *verdict.Step) bool {
	return step.Verdict == verdict.Pass || slices.Contains(r.breachLines, step.Line)
}

// lacksFor returns the features of a step's conditions that the target lacks, and whether the step would run if it had them.
func (r *run) lacksFor(st *verb.Reading) (lacks feature.Set, applies bool) {
	for i, c := range st.Step.Conds {
		_, f, _ := verb.ParseNeed(c.Name) // Check has rejected an unknown name
		switch {
		case f&r.cfg.Probed.Lacks != 0 && c.Not:
			return 0, false
		case f&r.cfg.Probed.Lacks != 0:
			lacks |= f
		case !r.holds(st.Step.Conds[i : i+1]):
			return 0, false
		}
	}
	return lacks, true
}

// planned returns how many answers a step would add to each row of the compatibility table, judging by the step's expected block.
func (r *run) planned(sheet *matrix.Sheet, st *verb.Reading) map[string]int {
	counts := map[string]int{}
	if verb.Has[*verb.Row](st) && !matrix.Missing(st.Step.Expect) {
		cells := sheet.Cells(st.Step.Line)
		want := matrix.Decode(cells, st.Step.Expect)
		for name, score := range r.scoreCells(cells, want, want) {
			counts[name] = score.Total()
		}
	} else if request := r.request(st); request != nil && !r.onlyPrepares(st) {
		if name := rowFor(nameOf(request), st.Step.Expect); name != "" {
			counts[name] = 1
		}
	}
	return counts
}

// scoreUnreached counts the answers of a step that the target has not got to, and notes if its command is part of a missing feature.
func (r *run) scoreUnreached(to *outcome.Answers, sheet *matrix.Sheet, st *verb.Reading) {
	for name, n := range r.planned(sheet, st) {
		to.Add(name, outcome.Score{Unreached: n})
	}
	command := nameOf(r.request(st))
	if row, ok := st.Op.(*verb.Row); ok {
		command = row.Command()
	}
	first, second, _ := strings.Cut(command, " ")
	// The data commands are exempt: a server that lacks one of them still has most of the others.
	if name, ofRedis := scorecard.RowOf(command); ofRedis && feature.OfCommand(first, second)&r.cfg.Probed.Lacks&^feature.Data != 0 {
		to.Add(name, outcome.Score{Unknown: true})
	}
}

// rowFor returns the row of the compatibility table that counts a command whose wanted reply is want. It is empty if the command does not exist in
// Redis, and the reference refuses it.
func rowFor(command string, want []string) string {
	name, ofRedis := scorecard.RowOf(command)
	switch {
	case !ofRedis && panel.IsError(want), len(want) == 0:
		return ""
	case want[0] == matrix.NoReply:
		return scorecard.RepliesOff
	}
	return cmp.Or(scorecard.DispatchRow(want[0]), name)
}

// onlyPrepares reports whether a step is set-up, which hundreds of cases repeat, or may not have run as written because the topology was built in
// another way.
func (r *run) onlyPrepares(st *verb.Reading) bool {
	step := r.plan.Of(st)
	return step.Setup || step.Role != plan.RoleNone && r.builders[verdict.Target].Builds()
}

// request returns the one command that a step shows the answer to, or nil.
func (r *run) request(st *verb.Reading) []scenario.Word {
	if q := verb.QuestionOf(st.Op); q != nil && q.View == "" {
		return q.Words
	}
	if recv, ok := st.Op.(*verb.Recv); ok && recv.Count == 1 {
		return verb.Pending(r.c.Steps, st.Step)
	}
	return nil
}

// nameOf returns the command of a request, with its subcommand if it has one.
func nameOf(request []scenario.Word) string {
	two := strings.ToUpper(strings.Join(verb.Spell(request[:min(2, len(request))]), " "))
	if name, ofRedis := scorecard.RowOf(two); ofRedis && name == two {
		return name
	}
	return verb.CommandName(request)
}

// scoreStep counts the answer to a step that is not a row of a sheet. A set-up step counts only if the server's own answer to it differs, because
// hundreds of cases repeat the same set-up.
func (r *run) scoreStep(step *verdict.Step, st *verb.Reading) {
	request, want, got := r.request(st), step.Reference(), step.Target.Lines
	same, isReplaced := r.hasPassed(step) || slices.Equal(want, got), slices.Contains(r.replacedLines, step.Line)
	if request == nil || r.onlyPrepares(st) && (same || isReplaced) {
		return
	}
	row := rowFor(nameOf(request), want)
	if row == "" {
		return
	}
	if step.Target.Unexecuted != "" || isReplaced {
		step.Score.Add(row, outcome.Score{Unreached: 1})
		return
	}
	command, _ := scorecard.RowOf(nameOf(request))
	seen := outcome.Score{Executed: len(got) > 0 && isExecuted(got[0]), Unknown: step.Target.NoCommand && command == nameOf(request)}
	if seen.Executed || seen.Unknown {
		step.Score.Add(command, seen)
	}
	if seen.Unknown {
		row = command
	}
	switch {
	case same && seen.Unknown: // the reference lacks it too
	case step.Outcome == outcome.Overridden: // it was not compared
	case same:
		step.Score.Add(row, outcome.Score{Same: 1})
	default:
		step.Score.Add(row, outcome.Score{Different: 1, Example: r.example(strings.Join(verb.Spell(request), " "), "", want, got)})
	}
}

// scoreRow counts the cells of a row.
func (r *run) scoreRow(step *verdict.Step, cells []matrix.Cell, want, got []string) {
	step.Score = r.scoreCells(cells, want, got)
	command, _ := scorecard.RowOf(cells[0].Row.Command())
	switch {
	case matrix.Missing(step.Target.Lines) && command == cells[0].Row.Name:
		all := step.Score.Sum() // the target lacks the command, which explains all its wrong replies
		all.Unknown = true
		step.Score = outcome.Answers{command: all}
	case slices.ContainsFunc(got, func(answer string) bool {
		return matrix.IsSent(answer) && isExecuted(answer) && cells[0].Reply(answer) != nil
	}):
		step.Score.Add(command, outcome.Score{Executed: true})
	}
}

// scoreCells counts the replies to the calls in a row of a sheet. Replies to other clients, or to the commands that prepare a cell, do not count. A
// row may have hundreds of refusals of one kind, such as -MOVED. They count as one answer, or they would outweigh everything that the commands do.
func (r *run) scoreCells(cells []matrix.Cell, want, got []string) (all outcome.Answers) {
	for i := range cells {
		cell := &cells[i]
		wantReply, gotReply := cell.Reply(want[i]), cell.Reply(got[i])
		row := rowFor(cell.Row.Command(), wantReply)
		switch {
		case row == "" || want[i] == "" || !matrix.IsSent(want[i]) || matrix.IsHeld(got[i]):
		case len(gotReply) == 0 || matrix.IsUnreached(got[i]):
			all.Add(row, outcome.Score{Unreached: 1})
		case slices.Equal(wantReply, gotReply):
			all.Add(row, outcome.Score{Same: 1})
		default:
			all.Add(row, outcome.Score{Different: 1, Example: r.example(matrix.Spell(cell.Call), cell.Column.Name, wantReply, gotReply)})
		}
	}
	for row, score := range all {
		if scorecard.IsDispatchRow(row) {
			all[row] = score.Worst()
		}
	}
	return all
}

func isExecuted(reply string) bool {
	return !strings.HasPrefix(reply, "-") && !strings.HasPrefix(reply, "+QUEUED") && !strings.HasPrefix(reply, matrix.NoReply)
}

// example shows two answers, each on one line. Of a long beginning that they share, it keeps only the last words.
func (r *run) example(request, situation string, want, got []string) outcome.Example {
	const wordsBefore, wordsAfter, maxBytes = 4, 60, 120
	words := func(lines []string) (all []string) {
		for _, line := range lines {
			all = append(all, strings.Split(strings.TrimLeft(line, " |"), " ")...)
		}
		return all
	}
	want, got = words(want), words(got)
	same := 0
	for same < min(len(want), len(got)) && want[same] == got[same] {
		same++
	}
	excerpt := func(words []string) string {
		if words = words[:min(len(words), same+wordsAfter)]; same > 2*wordsBefore {
			words = append([]string{"…"}, words[same-wordsBefore:]...)
		}
		return safetext.Ellipsis(strings.Join(words, " "), maxBytes)
	}
	return outcome.Example{Case: r.res.Case, Request: safetext.Ellipsis(request, maxBytes), Situation: situation, Want: excerpt(want), Got: excerpt(got)}
}
