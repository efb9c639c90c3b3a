package report

import (
	"strings"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/internal/base/crash"
)

// isLeak reports whether the finding is one of the leaks at the end of a case.
func (f *finding) isLeak() bool {
	return f.hits != nil && f.line == 0 && strings.Contains(f.hits[0].Cause, crash.LeakKind)
}

// ownLeak returns a step that has the stacks of several leaks with only that of the finding.
func (f *finding) ownLeak(step *evidence.StepEntry) *evidence.StepEntry {
	if step == nil || step.Target == nil || !f.isLeak() {
		return step
	}
	for _, r := range crash.Leaks(step.Target.Fault) {
		if strings.HasSuffix(f.hits[0].Cause, r.Key()) {
			own := *step
			own.Target = &evidence.AnswerEntry{Fault: r.Key() + "\n" + r.Excerpt()}
			return &own
		}
	}
	return step
}

// why is the cause of the first case, unless that may be another leak.
func (f *finding) why() string {
	if f.isLeak() {
		return f.hits[0].Title
	}
	return cause(f.first)
}
