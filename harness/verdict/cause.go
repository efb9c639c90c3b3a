package verdict

import (
	"strconv"

	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// Cause is one difference between the sides, or one fault of a server. It is also an entry of "differences" in summary.json.
type Cause struct {
	Key   string     `json:"cause"`           // the same for every hit of it: "divergence GET: -MOVED, not bulk"
	Kind  string     `json:"-"`               // the first word of Key
	Title string     `json:"title,omitempty"` // a readable line about this occurrence
	Line  int        `json:"line,omitempty"`  // the step's line in the case file; 0 for the check after the last step
	Known Acceptance `json:"known,omitempty"` // why it is accepted; empty if it is not
	Ends  bool       `json:"-"`               // it is accepted and ends the case, whose later steps would show only its effects
	// Intended is set in a summary if the difference is accepted, and its entry is not still waiting for review.
	Intended bool `json:"intended,omitempty"`
	// Bug names the known bug of a real server that the target has here, or has fixed. Remark says which, and what the user can do.
	Bug    string `json:"bug,omitempty"`
	Remark string `json:"remark,omitempty"`
	// Subject is the command or verb, and Want and Got are the parts of its answers that differ. They are empty unless two answers differ.
	Subject string `json:"subject,omitempty"`
	Want    string `json:"want,omitempty"`
	Got     string `json:"got,omitempty"`
	// Data names the key that differs and both of its values, if Want and Got are digests. It is empty if that is not known.
	Data string `json:"data,omitempty"`
	// Cell is the first cell that shows it, if the step is a row of a matrix.
	Cell Cell `json:"cell,omitzero"`
	// Input is what was sent: the step, and for one that reads earlier replies, the steps before it.
	Input string `json:"-"`
	// General is the key of the step as a whole, which names only its first difference. An entry for it accepts all causes of the step. A summary
	// leaves it out if it equals Key.
	General string `json:"general,omitempty"`
	// Exact is the key of this difference alone, if Key joins it with others of the same bug. A baseline may name the difference by either.
	Exact string `json:"exact,omitempty"`
	// Follows is set if the difference only follows from an earlier step, whose cause Key is.
	Follows bool `json:"follows,omitempty"`
	// Reordered is set if the answers have the same members, in an order that the command does not promise.
	Reordered bool `json:"reordered,omitempty"`
	// Origin is the line of an earlier step that differs, if two builds lose this difference without that step, or lose both without
	// the input before it. It is zero otherwise.
	Origin int `json:"effect_of_line,omitempty"`
	// EffectOf is the key of the cause, in any case of the run, from which a counter follows. It may be empty.
	EffectOf string `json:"effect_of,omitempty"`
	// Added is set if two builds differ here only by names that the target has gained: "command MSETEX", "field a,b". AddedInput is set if
	// the step has sent such a name, which the reference has refused.
	Added      string `json:"added,omitempty"`
	AddedInput bool   `json:"-"`
	// Replaced is set for a missing feature or a topology that the server does without by design, as its topology hook shows.
	Replaced bool `json:"replaced_by_hook,omitempty"`
	// Step and Value are fingerprints of the step and of the values that differ. They are empty unless two answers differ.
	Step  string `json:"step,omitempty"`
	Value string `json:"value,omitempty"`
	// Parts has a fingerprint for each cell, field or value that Value stands for, so that a baseline can accept fewer of them.
	Parts string `json:"parts,omitempty"`
	// Outcome is set if something other than a baseline excuses the difference, or if it was not confirmed. A summary keeps it only for a failure
	// that is inherited or fixed.
	Outcome outcome.Outcome `json:"ruling,omitempty"`
	// Rates says how often each of two builds has shown it. It is empty unless this case has confirmed it.
	Rates string `json:"rates,omitempty"`
	// New is set if it is accepted only because the run updates a baseline. Varies then says that Value is not the same in every run.
	New    bool `json:"new,omitempty"`
	Varies bool `json:"varies,omitempty"`
}

// Acceptance says why a difference is accepted. Its JSON says only whether there is one, and is read as [ReasonNotStored].
type Acceptance string

// ReasonNotStored stands for the reason in a summary, which has the text only once for each cause.
const ReasonNotStored Acceptance = "accepted"

// MarshalJSON writes true or false.
func (r Acceptance) MarshalJSON() ([]byte, error) { return strconv.AppendBool(nil, r != ""), nil }

// UnmarshalJSON reads true or false.
func (r *Acceptance) UnmarshalJSON(text []byte) error {
	known, err := strconv.ParseBool(string(text))
	if known {
		*r = ReasonNotStored
	}
	return err
}
