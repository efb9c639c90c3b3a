package policy

// This file is the decision model of contract FR-P2C-007, which names its states and actions. Bayes' rule turns the evidence in an input into
// a belief about its state, and the node takes the action with the least expected loss.

// State is the hidden, true nature of an input.
type State uint8

// The states.
const (
	S0 State = iota // the contract holds
	S1              // a bounded, recoverable condition
	S2              // routing, state or failover diverge unsafely
	states
)

// String is "S0", "S1" or "S2".
func (s State) String() string { return "S" + string('0'+rune(s)) }

// Action is a response to an input.
type Action uint8

// The actions.
const (
	A0 Action = iota // proceed as Redis does
	A1               // apply an allowlisted, bounded defense, and record it
	A2               // fail closed: ignore the input
	actions
)

// String is "A0", "A1" or "A2".
func (a Action) String() string { return "A" + string('0'+rune(a)) }

// Loss is the cost of each action in each state. The contract gives these numbers.
var Loss = [states][actions]float64{
	S0: {A0: 0, A1: 1, A2: 7},
	S1: {A0: 8, A1: 2, A2: 4},
	S2: {A0: 10, A1: 8, A2: 1},
}

// Evidence is a kind of anomaly that an input can show.
type Evidence uint8

// The kinds of evidence. The first three leave slot ownership unchanged and indicate S1. The others indicate S2.
const (
	ParserAnomaly   Evidence = iota // a packet does not contain what it announces
	MetadataAnomaly                 // a name, address or id that no node can have
	ResourceAnomaly                 // a counter or a chain of nodes exceeds its limit
	IdentityDrift                   // a peer uses this node's own id
	SlotOwnerDrift                  // a slot changes owner through a node that is unknown or may not follow
	FailoverDrift                   // a role changes without an election, or is left without its master
	CrossSlotDrift                  // a write to keys of several slots got past routing
	RedirectDrift                   // a client was redirected to a node that does not own the slot
	kinds
)

// The likelihoods are chosen, not measured. A correct peer almost never shows any evidence, so one kind outweighs the [Prior] of S0. An
// anomaly alone then leads to A1, and a drift alone to A2.
var evidence = [kinds]struct {
	name string
	// likelihood is the probability of this evidence in each state.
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

// Belief is the probability of each state. A posterior sums to 1.
type Belief [states]float64

// Prior is the belief about an input before any evidence. It is sure enough of S0 to choose A0.
var Prior = Belief{S0: 0.97, S1: 0.02, S2: 0.01}

// Posterior returns the belief about an input with the given evidence. Each kind counts once, in any order, and the kinds are treated as
// independent given the state.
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
			b[s] /= sum // normalize at every step, or a long product would underflow
		}
	}
	return b
}

// Expected returns the expected loss of each action.
func (b Belief) Expected() (loss [actions]float64) {
	for a := range loss {
		for s, p := range b {
			loss[a] += p * Loss[s][a]
		}
	}
	return loss
}

// Choose returns the action with the least expected loss. A tie goes to the more cautious action.
func (b Belief) Choose() Action {
	loss, best := b.Expected(), A2
	for a := range actions {
		if loss[a] < loss[best] {
			best = a
		}
	}
	return best
}
