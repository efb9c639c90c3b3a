package cause

import (
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// withRedisBug names the known bug of Redis that a case triggers in the cause of its fault. The name keeps apart the bugs that end in the
// same loop, signal or assertion. A sanitizer or a language runtime reports the faulty line itself, so its cause stays as it is.
func withRedisBug(out Cause, terse bool, c *scenario.Case, step *verdict.Step, f *verdict.Fault) Cause {
	remark := RedisBugRemark(c, step, f)
	if remark == "" {
		return out
	}
	out.Title += "; " + remark
	namedByInput := out.Trigger != "" // the bug's name is more exact than the input
	if namedByInput || terse {
		out.Trigger = c.Header.RedisBug.Name
	}
	return out
}
