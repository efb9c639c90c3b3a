package swarm

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/input/subject"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// This file distinguishes a fixed server from a server that merely no longer gets as far as the bug. A fix may well refuse a command of the
// trigger. But a reduced trace that passes proves nothing if the server refuses a step that only prepares for the trigger, or does not know a
// command at all.

// refusedMark begins the comment that lists the steps which were answered with an error when the trace was saved.
const refusedMark = "# refused steps:"

var (
	isReduced    = lazyre.New(`(?m)^` + subject.ReducedMark)
	refusedSteps = lazyre.New(`(?m)^` + refusedMark + `(.*)`)
	notOffered   = lazyre.New(`(?i)^-(NOPERM|NOAUTH|ERR unknown (sub)?command|ERR \S+ command not allowed)`)
)

// refusals returns the error that each refused step has got, by the step's number.
func refusals(res *drive.Result) map[int][]byte {
	errors := map[int][]byte{}
	for _, c := range res.Clients {
		for _, a := range c.Answers {
			if len(a.Reply) > 0 && a.Reply[0] == '-' && !a.Unsure && a.Step <= len(res.Trace.Steps) {
				errors[a.Step] = a.Reply
			}
		}
	}
	return errors
}

// refusedComment is empty if no step was refused.
func refusedComment(res *drive.Result) string {
	steps := slices.Sorted(maps.Keys(refusals(res)))
	if steps == nil {
		return ""
	}
	return refusedMark + " " + strings.Trim(fmt.Sprint(steps), "[]") + "\n"
}

// savedRun is what the comments of a reduced trace say about the run in which it has failed.
type savedRun struct{ refused []string }

// savedRunOf returns nil unless the text is that of a reduced trace.
func savedRunOf(text []byte) *savedRun {
	if !isReduced.Match(text) {
		return nil
	}
	saved := new(savedRun)
	if m := refusedSteps.FindSubmatch(text); m != nil {
		saved.refused = strings.Fields(string(m[1]))
	}
	return saved
}

// isSidetracked reports whether a replay has missed its bug for a reason other than a fix: the server has refused a step that was accepted when
// the trace was saved, and either does not offer that command, or the step only prepares for the trigger. saved may be nil.
func (e *Engine) isSidetracked(saved *savedRun, t *trace.Trace, res *drive.Result) bool {
	if saved == nil {
		return false
	}
	trigger := e.traits.triggerOf(t)
	for n, reply := range refusals(res) {
		if !slices.Contains(saved.refused, strconv.Itoa(n)) && (notOffered.Match(reply) || e.traits.onlyPrepares(trigger, t, n)) {
			return true
		}
	}
	return false
}

// onlyPrepares reports whether a step, counted from 1, creates data for a later step, and is no part of the trigger.
func (ts *traits) onlyPrepares(tr *trigger, t *trace.Trace, step int) bool {
	s := &t.Steps[step-1]
	isOfTrigger := slices.ContainsFunc(ts.withClasses(s), func(feature string) bool { return slices.Contains(tr.own(), feature) })
	return ts.isKeyed(s) && !isOfTrigger && slices.ContainsFunc(t.Steps[step:], func(later trace.Step) bool { return later.IsCommand() })
}
