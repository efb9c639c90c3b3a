package trace

import "slices"

// This file keeps a RESTORE of a damaged payload together with the step that makes it safe. Redis does not promise to survive such a payload
// unless it checks it, so a crash without the check is no bug.

const (
	// DamagedKey is the only key to which damaged payloads are restored.
	DamagedKey = HotTag + "damaged"
	// ChecksPayloads is the directive that makes a server check a payload before it restores it.
	ChecksPayloads = "sanitize-dump-payload"
)

// uncheckedRestores returns the indexes of the steps that restore a damaged payload while the checks may be off. The checks count as on from the
// step that turns them on, for as long as only sleeps and commands on [DamagedKey] follow. Any other step could turn them off again.
func uncheckedRestores(steps []Step) (indexes []int) {
	checksAreOn := false
	for i := range steps {
		switch s := &steps[i]; {
		case s.Is("CONFIG", "SET", ChecksPayloads, "yes"):
			checksAreOn = true
		case s.Is("RESTORE", DamagedKey) && !checksAreOn:
			indexes = append(indexes, i)
		case s.Verb != Sleep && !slices.Contains(s.Args, DamagedKey):
			checksAreOn = false
		}
	}
	return indexes
}

// withoutUncheckedRestores returns steps, which are derived from the steps of t, without each RESTORE that has lost its checks. If t itself has such
// a RESTORE, a user has written it on purpose, and all steps are kept.
func (t *Trace) withoutUncheckedRestores(steps []Step) []Step {
	unchecked := uncheckedRestores(steps)
	if unchecked == nil || uncheckedRestores(t.Steps) != nil {
		return steps
	}
	var kept []Step
	for i, s := range steps {
		if !slices.Contains(unchecked, i) {
			kept = append(kept, s)
		}
	}
	return kept
}
