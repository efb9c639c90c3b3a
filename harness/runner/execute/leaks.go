package execute

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/oracle/crash"
)

// leak is what a node of a sanitizer build has reported when it ended: a leak, or a memory error on the way out.
type leak struct {
	*crash.Report
	node string
}

// stop stops a node's server, and returns what a sanitizer build logs meanwhile. It notes the leaks that any of the server's processes have reported.
func (s *side) stop(n *node) (farewell string, err error) {
	if !n.driver.Identity().FindsLeaks {
		return "", n.live.Stop()
	}
	before := len(n.live.Log())
	err = n.live.Stop()
	log := n.live.Log()
	farewell = log[min(before, len(log)):]
	for _, r := range crash.Distinct(append(crash.Leaks(log), crash.All(farewell)...)) {
		if r.Key() != "" {
			s.leaks = append(s.leaks, leak{r, n.name})
		}
	}
	if ended, ok := n.live.(crash.Sanitized); ok && ended.Killed() {
		s.unchecked++
	}
	return farewell, err
}

// Unchecked returns how many servers of a sanitizer build on the last side (the target, if there is one) were killed, so that nobody looked for their
// leaks.
func (l *Lockstep) Unchecked() int { return l.last().unchecked }

// leakFaults returns the failure that the leaks of each side make, or nil for a side without one. A leak that both sides have counts only if neither
// has a leak of its own, which the shared leak would otherwise hide.
func (l *Lockstep) leakFaults() []*verdict.Fault {
	faults := make([]*verdict.Fault, len(l.sides))
	for i, s := range slices.Backward(l.sides) {
		own := slices.DeleteFunc(slices.Clone(s.leaks), func(a leak) bool {
			return len(l.sides) == 2 && slices.ContainsFunc(l.sides[1-i].leaks, func(b leak) bool { return a.Key() == b.Key() })
		})
		if faults[i] = leakFault(own); faults[i] != nil {
			return faults
		}
	}
	for i, s := range l.sides {
		faults[i] = leakFault(s.leaks)
	}
	return faults
}

// leakFault returns one failure for some leaks, or nil if there are none. The failure is named after the leak whose key sorts first, and has the
// stacks of all.
func leakFault(leaks []leak) *verdict.Fault {
	if len(leaks) == 0 {
		return nil
	}
	slices.SortStableFunc(leaks, func(a, b leak) int { return strings.Compare(a.Key(), b.Key()) })
	f := &verdict.Fault{Kind: verdict.FaultInvariant, Node: leaks[0].node, Report: leaks[0].Key(), Detail: leaks[0].Key()}
	for i, l := range leaks {
		if i == 0 || l.Key() != leaks[i-1].Key() {
			f.Detail += "\n" + l.Excerpt()
		}
	}
	return f
}
