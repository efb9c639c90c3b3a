// Package faults holds the faults that measure what the cases catch, and builds the bundled node with them. A fault
// is a small, realistic bug, written as a patch of the node's source.
//
// The faults are based on the contract and on bugs of other servers, not on the cases: that would prove nothing. This package runs no
// case; app/calibrate does.
package faults

import (
	"fmt"
	"path"
	"strings"

	"github.com/slotdiff/slotdiff/harness/scenario/contract"
)

// State is one of the contract's states of a cluster.
type State string

// The states of packet FR-P2C-007.
const (
	S1 State = "S1" // bounded: the cluster can recover
	S2 State = "S2" // unsafe: routing, state or failover diverge
)

// Origin says where a fault comes from.
type Origin string

// The origins. The faults of the relay have none.
const (
	ModelWritten Origin = "model-written" // a model made it up, perhaps prompted by a public report
	RealBug      Origin = "real-bug"      // a server had this bug, and its public report or fix describes it
)

// Fault is one injected bug.
type Fault struct {
	Name string
	Doc  string // one sentence: what the node does
	// Scenario is the one whose cases should catch the fault: "E003". It determines the contract's row and the reason code.
	Scenario string
	State    State
	Edits    []Edit
	Origin   Origin
	// Reference is a GitHub issue or pull request, "redis/redis#12325", or a commit, "redis/redis@3b1e3c7". Every real bug has one.
	Reference string
}

// Edit replaces a text that occurs exactly once in a file of the module.
type Edit struct{ File, Old, New string }

// Layer is where the fault is: the package of its first edit, or "relay".
func (f *Fault) Layer() string {
	if len(f.Edits) == 0 {
		return "relay"
	}
	return path.Dir(f.Edits[0].File)
}

// Row is the contract's row, "B03", or the scenario where no row covers it.
func (f *Fault) Row() string {
	if s, ok := contract.ScenarioByID(f.Scenario); ok && s.Row != "" {
		return s.Row
	}
	return f.Scenario
}

// Hardened reports whether the fault is in hardened mode, so that its cases must run in that mode.
func (f *Fault) Hardened() bool { return f.Scenario == "E012" }

// Reason is the reason code that a failure must be logged with.
func (f *Fault) Reason() string {
	s, _ := contract.ScenarioByID(f.Scenario)
	return s.Reason
}

// Select returns the faults that match any pattern: a name, a glob, a row, a scenario or an origin. No pattern selects all. A pattern that
// matches nothing is an error.
func Select(all []Fault, patterns []string) ([]Fault, error) {
	if len(patterns) == 0 {
		return all, nil
	}
	hit := make([]bool, len(all))
	for _, p := range patterns {
		found := false
		for i := range all {
			f := &all[i]
			match, err := path.Match(p, f.Name)
			if err != nil {
				return nil, fmt.Errorf("pattern %q: %w", p, err)
			}
			if match || strings.EqualFold(p, f.Row()) || strings.EqualFold(p, f.Scenario) || p == string(f.Origin) {
				hit[i], found = true, true
			}
		}
		if !found {
			return nil, fmt.Errorf("pattern %q matches none of %d faults; --list shows them", p, len(all))
		}
	}
	var out []Fault
	for i, h := range hit {
		if h {
			out = append(out, all[i])
		}
	}
	return out, nil
}
