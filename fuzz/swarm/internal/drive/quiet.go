package drive

import "github.com/slotdiff/slotdiff/internal/harness/outcome"

// Ability names a check or an operation that a campaign may have to do without.
type Ability string

// These are the abilities of a managed server besides its checks.
const (
	Promotion Ability = "promotions"
	Return    Ability = "restarts of killed nodes"
)

// Ability returns the name under which the check is left out.
func (c Check) Ability() Ability { return Ability("the check " + c) }

// After returns the ability of the step [trace.Check] with an operation.
func After(operation string, fromLog bool) Ability {
	if fromLog {
		operation += " from the append-only file"
	}
	return Ability("the check after a " + operation)
}

// Can reports whether the probes have left an ability in.
func (s *Server) Can(a Ability) bool { return s.Unable[a] == "" }

// leavesOut reports whether a check is not made, and counts that.
func (r *run) leavesOut(a Ability) bool {
	if r.server.Can(a) {
		return false
	}
	r.Facts.Add(outcome.Unavailable, 1)
	return true
}
