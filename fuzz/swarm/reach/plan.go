// Package reach reads from a server's replies what the episodes of `slotdiff fuzz swarm` have reached: the commands that have succeeded, the events
// that have had their effect, and the states in which both occurred.
//
// Invariant: coverage is read only from the replies to a trace's steps. State queries are ordinary steps, which package draw adds, so a rerun sends
// them too.
package reach

// Plan says what the marked steps of a drawn trace are evidence of.
type Plan struct {
	Events []*Event
	// marks has an entry for each mark, from 1.
	marks []Mark
}

// Mark describes a step that is not part of the drawn traffic.
type Mark struct {
	// Look is set if the reply reports the states of a node or a connection. Cause names the action that was meant to produce those states, or is
	// empty.
	Look  bool
	Cause string
}

// Add registers a mark, and returns its number for [trace.Step].Mark.
func (p *Plan) Add(m Mark) int {
	p.marks = append(p.marks, m)
	return len(p.marks)
}

// Event is one occurrence of an event. It counts if it has proofs, and all hold.
type Event struct {
	Name string
	// First is the index of its first step.
	First int
	// Before holds the marks of the state queries sent just before the event.
	Before []int
	Proofs []Proof
}

// Proof is a condition on the replies to some marked steps.
type Proof struct {
	Marks []int
	Holds func(replies ...[]byte) bool
}

// isShown reports whether the replies, keyed by mark, prove that the event took effect.
func (e *Event) isShown(replies map[int][]byte) bool {
	for _, p := range e.Proofs {
		var own [][]byte
		for _, mark := range p.Marks {
			if replies[mark] == nil {
				return false
			}
			own = append(own, replies[mark])
		}
		if !p.Holds(own...) {
			return false
		}
	}
	return len(e.Proofs) > 0
}
