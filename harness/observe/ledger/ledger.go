// Package ledger reads the records of a node in hardened mode: a line of JSON for each decision about an input that
// breaks Redis. The node writes the file to its directory, and also logs each decision's number.
//
// The runner decides which differences a record justifies.
package ledger

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// File is the ledger's name in the directory of a node.
const File = "hardened.jsonl"

// classes are the defenses that the contract allows.
var classes = []string{"BoundedParserDiagnostics", "MetadataSanitization", "ResourceClamp"}

// Record is one decision. It has only the fields that the harness needs.
type Record struct {
	Seq        uint64     `json:"seq"` // restarts at 1 with the node
	Unsafe     []string   `json:"unsafe"`
	Packet     string     `json:"packet"`
	Evidence   []string   `json:"evidence"`
	Posterior  [3]float64 `json:"posterior"` // the probabilities of the states S0, S1 and S2
	Action     string     `json:"action"`    // A0, A1 or A2
	Classes    []string   `json:"classes"`   // the classes of the defense
	BudgetLeft int        `json:"budget_left"`
	ReasonCode string     `json:"reason_code"`
	Late       bool       `json:"late"`
	Window     Window     `json:"window"`
	Fallback   string     `json:"fallback"` // why this decision ended hardened mode, if it did
}

// Window counts the inputs that were defended against, and those that had an unsafe effect anyway.
type Window struct {
	Number   int `json:"number"`
	Defended int `json:"defended"`
	Missed   int `json:"missed"`
}

// Defends reports whether the record is a defense whose classes are all allowed.
func (r *Record) Defends() bool {
	return r.Action == "A1" && len(r.Classes) > 0 &&
		!slices.ContainsFunc(r.Classes, func(c string) bool { return !slices.Contains(classes, c) })
}

// String says what was defended against, and how.
func (r *Record) String() string {
	return fmt.Sprintf("%s for %s (decision %d)", strings.Join(r.Classes, " and "), strings.Join(r.Unsafe, " and "), r.Seq)
}

// Parse reads a ledger. The error names the line.
func Parse(text []byte) ([]Record, error) {
	var out []Record
	for line := range bytes.Lines(text) {
		var r Record
		if err := json.Unmarshal(line, &r); err != nil {
			return nil, fmt.Errorf("%s:%d: %w", File, len(out)+1, err)
		}
		out = append(out, r)
	}
	return out, nil
}

var decision = lazyre.New(`hardened mode, decision (\d+):`)

// CheckComplete returns an error that names a missing record. Numbers must be consecutive between restarts of the node, and every decision
// in the log must be in the ledger.
func CheckComplete(records []Record, log string) error {
	last := uint64(0)
	for _, r := range records {
		if r.Seq != last+1 && r.Seq != 1 {
			return fmt.Errorf("%s has no record of decision %d", File, last+1)
		}
		last = r.Seq
	}
	at := 0
	for _, m := range decision.FindAllStringSubmatch(log, -1) {
		n, _ := strconv.ParseUint(m[1], 10, 64) // a number that overflows matches no record
		i := slices.IndexFunc(records[at:], func(r Record) bool { return r.Seq == n })
		if i < 0 {
			return fmt.Errorf("%s has no record of decision %d, which the log has", File, n)
		}
		at += i + 1
	}
	return nil
}
