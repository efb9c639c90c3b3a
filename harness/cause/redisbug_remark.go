package cause

import (
	"fmt"
	"slices"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// RedisBugRemark says how a failure in a case relates to the known bug of Redis that the case triggers. It returns "" if the case names no such bug.
func RedisBugRemark(c *scenario.Case, step *verdict.Step, f *verdict.Fault) string {
	bug := c.Header.RedisBug
	atRestart := step.Line == 0 ||
		slices.ContainsFunc(c.StepList(), func(st *scenario.Step) bool { return st.Line == step.Line && st.Actor == verb.RestartName })
	switch {
	case bug.Name == "" || f.Kind == verdict.FaultHarness:
		return ""
	case bug.Effect == "crash" && f.Kind == verdict.FaultCrash: // the place of the crash may be new
		return fmt.Sprintf("Redis %s crashes on this input too: %s", bug.Version, bug.Name)
	case bug.Effect == string(f.Kind), bug.Effect == "corrupt" && (f.Kind == verdict.FaultInvariant || atRestart):
		return fmt.Sprintf("Redis %s has the same bug: %s", bug.Version, bug.Name)
	}
	return fmt.Sprintf("Redis %s fails on this input in another way: %s (%s)", bug.Version, bug.Name, bug.Effect)
}
