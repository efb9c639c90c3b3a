package runner

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/runner/internal/plan"
	"github.com/slotdiff/slotdiff/harness/runner/internal/verb"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/base/safetext"
	"github.com/slotdiff/slotdiff/internal/harness/matrix"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
	"github.com/slotdiff/slotdiff/internal/harness/panel"
	"github.com/slotdiff/slotdiff/internal/harness/scorecard"
)

// This file counts the answers of a case for the compatibility table. A baseline lets a case go on after a difference, and must not change
// the score. So the steps after the first difference never count, except for rows, which do not depend on each other.

// scores reports whether the answers of the run are the target's own, and are held to those of an authority.
func (r *run) scores() bool {
	return r.cfg.inSuite && r.cfg.probedTarget() && !r.cfg.OnlyNew && !r.cfg.despiteMissing && !r.c.Header.TargetOnly && !r.traits.Mixed
}

// scoreSteps sets [verdict.Step].Score for the steps other than rows, and clears it where a row does not count.
func (r *run) scoreSteps() {
	counts := r.scores()
	for i := range r.res.Steps {
		step := &r.res.Steps[i]
		at, found := slices.BinarySearchFunc(r.c.Steps, step.Line, func(st *Reading, line int) int { return st.Step.Line - line })
		switch {
		case !counts || !found || step.Target == nil:
			step.Score = nil
		case verb.Has[*verb.Row](r.c.Steps[at]):
			counts = !step.Faulty()
		default:
			counts = step.Verdict == verdict.Pass
			if request := r.request(r.c.Steps[at]); request != nil && (!counts || !r.onlyPrepares(r.c.Steps[at])) {
				r.scoreStep(step, request)
			}
		}
	}
}

// onlyPrepares reports whether a step is set-up, which hundreds of cases repeat, or may have been replaced by the builder.
func (r *run) onlyPrepares(st *Reading) bool {
	step := r.plan.Of(st)
	return step.Setup || step.Role != plan.RoleNone && r.builders[verdict.Target].Builds()
}

// request returns the one command that a step shows the answer to, or nil.
func (r *run) request(st *Reading) []scenario.Word {
	if q := verb.QuestionOf(st.Op); q != nil && q.View == "" {
		return q.Words
	}
	if recv, ok := st.Op.(*Recv); ok && recv.Count == 1 {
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

func (r *run) scoreStep(step *verdict.Step, request []scenario.Word) {
	want, got := step.Reference(), step.Target.Lines
	name, ofRedis := scorecard.RowOf(nameOf(request))
	if !ofRedis && panel.IsError(want) || step.Target.Unexecuted != "" {
		return
	}
	count := outcome.Score{Executed: len(got) > 0 && isExecuted(got[0])}
	count.Unknown = step.Target.NoCommand && name == nameOf(request)
	switch same := step.Verdict == verdict.Pass || slices.Equal(want, got); {
	case same && count.Unknown: // the reference lacks it too
	case same:
		count.Same = 1
	default:
		count.Different = 1
		count.Example = r.example(strings.Join(verb.Spell(request), " "), "", want, got)
	}
	step.Score.Add(name, count)
}

// scoreCell counts the reply to the call of a cell that both sides have answered. What the other clients and the preparing commands of the
// cell get is no answer to that call.
func (r *run) scoreCell(step *verdict.Step, cell *matrix.Cell, want, got string) {
	name, ofRedis := scorecard.RowOf(cell.Row.Command())
	wantReply, gotReply := cell.Reply(want), cell.Reply(got)
	if len(wantReply) == 0 || len(gotReply) == 0 || !ofRedis && !isExecuted(want) {
		return
	}
	count := outcome.Score{Executed: isExecuted(got), Unknown: matrix.Missing(step.Target.Lines) && name == cell.Row.Name}
	if slices.Equal(wantReply, gotReply) {
		count.Same = 1
	} else {
		count.Different, count.Example = 1, r.example(matrix.Spell(cell.Call), cell.Column.Name, wantReply, gotReply)
	}
	step.Score.Add(name, count)
}

func isExecuted(reply string) bool {
	return !strings.HasPrefix(reply, "-") && !strings.HasPrefix(reply, "+QUEUED")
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

// scoreSkipped counts the answers of a case that could run, if a baseline had not left it out.
func (r *run) scoreSkipped() {
	if !r.scores() || r.missing != 0 || r.res.Unreached != outcome.Skipped && r.res.Unreached != outcome.NewCase {
		return
	}
	sheet := matrix.SheetOf(r.c.Case)
	for _, st := range r.c.Steps {
		command, n := nameOf(r.request(st)), 1
		if row, ok := st.Op.(*verb.Row); ok {
			command, n = row.Command(), len(sheet.Cells(st.Step.Line))
		}
		if name, ofRedis := scorecard.RowOf(command); ofRedis && !r.onlyPrepares(st) {
			r.res.Skipped.Add(name, outcome.Score{Skipped: n})
		}
	}
}

// scoreLacking notes the commands whose rows are left out because the target lacks their feature.
func (r *run) scoreLacking() {
	if !r.scores() || r.res.Grids == nil {
		return
	}
	hasColumns := false // if not, it is the situation that needs the feature
	for _, st := range r.c.Steps {
		switch op := st.Op.(type) {
		case *verb.Columns:
			hasColumns = r.holds(st.Step.Conds)
		case *verb.Row:
			if name, ofRedis := scorecard.RowOf(op.Name); ofRedis && hasColumns && !r.holds(st.Step.Conds) {
				r.res.Skipped.Add(name, outcome.Score{Unknown: true})
			}
		}
	}
}
