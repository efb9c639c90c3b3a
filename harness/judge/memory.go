package judge

import "slices"

// mayBeTheMachines reports whether the target was killed for lack of memory, and the runs do not show that it has caused that. The kernel kills the
// largest process, also if another program has used up the memory. So the kill must come again, and the reference must survive the same input on this
// machine. A recording does not show that, because it was made on another.
func (t *Table) mayBeTheMachines(p Policy, tally Tally) bool {
	if t.OfReference || !t.Seen.Target.Failure.LackedMemory() {
		return false
	}
	return tally.Hits == 0 || !t.referenceSurvives(p)
}

// referenceSurvives reports whether a live reference has had the whole input, and has not failed.
func (t *Table) referenceSurvives(p Policy) bool {
	survives := func(s Sample) bool { return s.Reference.Failure == "" && !s.Reference.Unfinished }
	if slices.ContainsFunc(t.Controls, survives) {
		return true
	}
	return p.Sequential && slices.ContainsFunc(t.Reruns, survives)
}
