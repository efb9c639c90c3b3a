package gate

import (
	"github.com/slotdiff/slotdiff/harness/cause/addition"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// namer returns the causes of the differences in a step. It is the type of [runner.Config].Causes.
type namer = func(*scenario.Case, *verdict.Result, *verdict.Step) []verdict.Cause

// causesWith returns a function that names the causes of a step's differences, and marks those which only show that the target has gained
// something, such as a new command. With --allow-additions, such a cause is excused like an accepted difference: its case goes on, and is repeated
// without the addition if the final states differ.
func (s *Suite) causesWith(added addition.Names) namer {
	return func(c *scenario.Case, res *verdict.Result, step *verdict.Step) []verdict.Cause {
		causes := s.Baseline.Causes(c, res, step)
		added.Mark(c, step, causes)
		for i := range causes {
			if v := &causes[i]; s.opts.AllowAdditions && v.Added != "" && (v.Known == "" || v.New) {
				v.Known, v.Outcome, v.New = "allowed by --allow-additions", outcome.Added, false
			}
		}
		return causes
	}
}
