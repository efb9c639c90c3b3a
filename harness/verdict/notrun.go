package verdict

import "slices"

// The kinds of [Cause] that only a case which is not run has. A set-up step that is answered differently has the usual kinds.
const (
	// Lacks is a feature that the target does not have: "lacks nodes.conf".
	Lacks = "lacks"
	// SetUp is a topology that could not be built: "set-up: the topology hook fails".
	SetUp = "set-up"
)

// FailsAsNotRun reports whether a case was not run for a cause that no baseline accepts. Its verdict is skip, but it fails the run, as a
// difference does.
func (r *Result) FailsAsNotRun() bool {
	return r.NotRun && (len(r.Causes) == 0 || slices.ContainsFunc(r.Causes, func(c Cause) bool { return c.Known == "" }))
}

// SetupFailed reports whether a case was not run because a step of its set-up failed. A case that needs a missing feature runs no step.
func (r *Result) SetupFailed() bool { return r.NotRun && len(r.Steps) > 0 }
