package judge

import (
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
)

// A busy machine can hold up one process for a moment, and it slows both sides alike. So the target is to blame only if it takes longestStall more
// than the reference, and also slowFactor times as long.
const (
	longestStall = 2 * time.Second
	slowFactor   = 3
)

// Slow reports whether the target is to blame for a missed time limit, given how long each side took for the same step at the same time.
func Slow(target, reference time.Duration) bool {
	return target >= reference+longestStall && target >= slowFactor*reference
}

// expired are the answers that steps give when their time limit has passed: nothing has arrived, or the node has not exited.
var expired = []string{"nothing", "running"}

// onlyLate reports whether a busy machine explains a step that the target failed: something had not happened yet, and the reference was
// slow too. Something that happened although the step forbids it is a wrong answer, however busy the machine was.
func (c *Case) onlyLate(st *verdict.Step) bool {
	if st.Target == nil || st.Verdict == verdict.Skip || slowerThanReference(st) {
		return false
	}
	if st.Oracle == nil && !st.Faulty() && c.sendsCommand(st) { // the node has answered a later PING, so the missing reply is not merely late
		return false
	}
	if got := st.Target.Given(); len(got) > 0 && slices.Contains(expired, got[len(got)-1]) {
		arrived := got[:len(got)-1]
		return len(arrived) <= len(st.Want) && slices.Equal(arrived, st.Want[:len(arrived)])
	}
	return st.Faulty() || c.Awaits != nil && c.Awaits(st.Line)
}

// slowerThanReference reports whether the target took much longer for a step than a live reference, so that a busy machine does not explain the delay.
func slowerThanReference(st *verdict.Step) bool {
	return st.Oracle != nil && Slow(st.Target.Duration, st.Oracle.Duration)
}

// sendsCommand reports whether a step is known to send a command.
func (c *Case) sendsCommand(st *verdict.Step) bool {
	return c.Sends != nil && c.Sends(st.Line)
}

// Overloads reports whether the target is to blame for a run that was given up for lack of processor time. A target could otherwise escape every
// check by taking all of that time. It is blamed if the reference alone gets to the end, and the target alone runs short of processor time again.
// Each function runs one side alone.
func Overloads(kind refkind.Kind, referenceCompletes, targetStarves func() bool) bool {
	return kind.IsLive() && referenceCompletes() && targetStarves()
}
