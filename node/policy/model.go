package policy

// State is what an input may be in truth.
type State uint8

// The states.
const (
	S0 State = iota // the contract is kept
	S1              // a bounded condition that can be recovered from
	S2              // routing, state or failover diverge unsafely
	states
)

// String is "S0", "S1" or "S2".
func (s State) String() string { return "S" + string('0'+rune(s)) }

// Action is what is done about an input.
type Action uint8

// The actions.
const (
	A0 Action = iota // go on as Redis does
	A1               // apply an allowlisted, bounded defence, and record it
	A2               // fail closed: take nothing of it
	actions
)

// String is "A0", "A1" or "A2".
func (a Action) String() string { return "A" + string('0'+rune(a)) }

// Loss is what an action costs in a state.
var Loss = [states][actions]float64{
	S0: {A0: 0, A1: 1, A2: 7},
	S1: {A0: 8, A1: 2, A2: 4},
	S2: {A0: 10, A1: 8, A2: 1},
}

// Evidence is a kind of thing that an input shows.
type Evidence uint8

// The kinds of evidence. The first three are anomalies that leave slots where they are and speak for S1, the others speak for S2.
const (
	ParserAnomaly   Evidence = iota // a packet does not hold what it announces
	MetadataAnomaly                 // a name, address or id that no node can have
	ResourceAnomaly                 // a number or a chain of nodes beyond its end
	IdentityDrift                   // someone speaks in this node's own name
	SlotOwnerDrift                  // a slot changes hands around an owner that is not known, or that may not follow
	FailoverDrift                   // a role changes without an election, or is left without its master
	CrossSlotDrift                  // a write to keys of several slots got past routing
	RedirectDrift                   // a client was sent elsewhere than the slot's owner is
	kinds
)

var evidence = [kinds]struct {
	name string
	// likelihood of seeing it in an input of each state.
	likelihood Belief
}{
	ParserAnomaly:   {"parser-anomaly", Belief{1e-4, 0.30, 0.02}},
	MetadataAnomaly: {"metadata-anomaly", Belief{1e-4, 0.40, 0.03}},
	ResourceAnomaly: {"resource-anomaly", Belief{1e-4, 0.20, 0.03}},
	IdentityDrift:   {"identity-drift", Belief{1e-6, 0.005, 0.20}},
	SlotOwnerDrift:  {"slot-owner-drift", Belief{1e-5, 0.005, 0.30}},
	FailoverDrift:   {"failover-drift", Belief{1e-5, 0.005, 0.30}},
	CrossSlotDrift:  {"cross-slot-drift", Belief{1e-6, 0.001, 0.20}},
	RedirectDrift:   {"redirect-drift", Belief{1e-6, 0.001, 0.20}},
}

// String is the kind's name in records.
func (e Evidence) String() string { return evidence[e].name }

// Kinds are all kinds of evidence.
func Kinds() []Evidence {
	all := make([]Evidence, kinds)
	for i := range all {
		all[i] = Evidence(i)
	}
	return all
}

// Belief is how likely each state is. As a posterior it adds up to 1.
type Belief [states]float64

// Prior is the belief about an input before anything odd was seen in it.
var Prior = Belief{S0: 0.97, S1: 0.02, S2: 0.01}

// Posterior is the belief about an input that shows such evidence. Kinds count once each, whatever the order, as if they were independent
// within a state.
func Posterior(seen ...Evidence) Belief {
	b := Prior
	var counted [kinds]bool
	for _, e := range seen {
		if counted[e] {
			continue
		}
		counted[e] = true
		sum := 0.0
		for s := range b {
			b[s] *= evidence[e].likelihood[s]
			sum += b[s]
		}
		for s := range b {
			b[s] /= sum // at every step: a long product would vanish
		}
	}
	return b
}

// Expected is the expected loss of each action.
func (b Belief) Expected() (loss [actions]float64) {
	for a := range loss {
		for s, p := range b {
			loss[a] += p * Loss[s][a]
		}
	}
	return loss
}

// Choose is the action with the least expected loss; of equals the most careful.
func (b Belief) Choose() Action {
	loss, best := b.Expected(), A2
	for a := range actions {
		if loss[a] < loss[best] {
			best = a
		}
	}
	return best
}
