package policy

import (
	"encoding/json"
	"fmt"

	"github.com/slotdiff/slotdiff/node/cluster"
)

// Record is one decision of hardened mode, a line of the ledger.
type Record struct {
	Seq  uint64 `json:"seq"`   // from 1, without gaps
	Time int64  `json:"ts_ms"` // Unix time
	// Unsafe lists the rules that the input matched. For a packet, the fields below it give its type and sender.
	Unsafe []string `json:"unsafe"`
	Packet string   `json:"packet,omitempty"`
	Sender string   `json:"sender,omitempty"`
	// Evidence lists the kinds of evidence that those rules provide.
	Evidence     []string   `json:"evidence"`
	Posterior    Belief     `json:"posterior"`     // of S0, S1, S2
	ExpectedLoss [3]float64 `json:"expected_loss"` // of A0, A1, A2
	Action       string     `json:"action"`
	// Classes lists the classes of the defense. BudgetLeft is the remaining budget of the last one.
	Classes    []string `json:"classes,omitempty"`
	BudgetLeft int      `json:"budget_left"`
	// ReasonCode says why no defense was applied although one had the least expected loss.
	ReasonCode string `json:"reason_code,omitempty"`
	// Late is set if the packet had already been defended against for another rule.
	Late   bool   `json:"late,omitempty"`
	Window Window `json:"window"`
	// Fallback says why the defenses end with this decision.
	Fallback string `json:"fallback,omitempty"`

	suspect  *cluster.Suspect
	evidence []Evidence
	classes  [classes]bool
	action   Action
	silent   bool // an equivalent decision has been recorded before
}

// record passes a decision to Config.Record.
func (p *Policy) record(r *Record) {
	if r.silent || p.cfg.Record == nil {
		return
	}
	p.seq++
	r.Seq, r.Action = p.seq, r.action.String()
	s := r.suspect
	for u := range s.Unsafe.All() {
		name := u.String()
		if u == cluster.UnsafeFrame {
			name = s.Rule.String()
		}
		r.Unsafe = append(r.Unsafe, name)
	}
	if s.Link != 0 {
		r.Packet, r.Sender = s.Type.String(), s.Sender.String()
	}
	for _, e := range r.evidence {
		r.Evidence = append(r.Evidence, e.String())
	}
	if r.action == A1 {
		for c, used := range r.classes {
			if used {
				r.Classes = append(r.Classes, Class(c).String())
			}
		}
	}
	p.cfg.Record(r)
}

// AppendLine appends the record as a line of JSON.
func (r *Record) AppendLine(b []byte) []byte {
	line, err := json.Marshal(r)
	if err != nil {
		panic("policy: " + err.Error()) // a Record always marshals
	}
	return append(append(b, line...), '\n')
}

// String formats the record for the server's log.
func (r *Record) String() string {
	s := fmt.Sprintf("hardened mode, decision %d: %s for %v", r.Seq, r.Action, r.Unsafe)
	switch {
	case r.ReasonCode != "":
		s = r.ReasonCode + ": " + s
	case len(r.Classes) > 0:
		s += fmt.Sprintf(", %v, %d left", r.Classes, r.BudgetLeft)
	}
	if r.Fallback != "" {
		s += "; falling back to strict mode: " + r.Fallback
	}
	return s
}
