package drive

import (
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// Ability names a check or an operation that a campaign may have to do without.
type Ability string

// These are the abilities of a managed server besides its checks.
const (
	Promotion Ability = "promotions"
	Return    Ability = "restarts of killed nodes"
)

// ToCheck returns the ability to make a check.
func ToCheck(c record.Check) Ability { return Ability("the check " + c) }

// After returns the ability of the step [trace.Check] with an operation.
func After(operation string, fromLog bool) Ability {
	if fromLog {
		operation += " from the append-only file"
	}
	return Ability("the check after a " + operation)
}

// Can reports whether an ability is available, that is, no probe has ruled it out.
func (s *Server) Can(a Ability) bool { return s.Unable[a] == "" }

// leavesOut reports whether a check is skipped, and if so counts it as unavailable.
func (r *run) leavesOut(a Ability) bool {
	if r.server.Can(a) {
		return false
	}
	r.Facts.Add(outcome.Unavailable, 1)
	return true
}
