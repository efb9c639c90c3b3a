package report

import (
	"strings"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/oracle/crash"
)

// isLeak reports whether the finding is one of the leaks at the end of a case.
func (f *finding) isLeak() bool {
	return f.hits != nil && f.line == 0 && strings.Contains(f.hits[0].Key, crash.LeakKind)
}

// ownLeak returns step with only the stack of the leak that the finding is about. A step can have the stacks of several leaks. Any other step is
// returned as it is.
func (f *finding) ownLeak(step *evidence.StepEntry) *evidence.StepEntry {
	if step == nil || step.Target == nil || !f.isLeak() {
		return step
	}
	for _, r := range crash.Leaks(step.Target.Fault) {
		if strings.HasSuffix(f.hits[0].Key, r.Key()) {
			own := *step
			own.Target = &evidence.AnswerEntry{Fault: r.Key() + "\n" + r.Excerpt()}
			return &own
		}
	}
	return step
}

// why returns the text that explains the finding: the cause of its first case. For a leak it is the finding's own title, because the case's cause may
// name another leak.
func (f *finding) why() string {
	if f.isLeak() {
		return f.hits[0].Title
	}
	return cause(f.first)
}
