// Package ledger reads what a node in hardened mode has recorded: a line of JSON for each decision about an input that Redis does not survive.
// The node leaves the file in its directory, and says each number in its log too.
//
// It refuses to judge a difference: what a record backs is the runner's to say.
//
// This package is an implementation detail of slotdiff and is not meant for import.
package ledger

import (
	"bytes"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// File is the ledger's name in the directory of a node.
const File = "hardened.jsonl"

// classes are the defences that the contract allows.
var classes = []string{"BoundedParserDiagnostics", "MetadataSanitization", "ResourceClamp"}

// Record is one decision. Fields that nobody here needs are left out.
type Record struct {
	Seq        uint64     `json:"seq"` // from 1 in each life of the node
	Unsafe     []string   `json:"unsafe"`
	Packet     string     `json:"packet"`
	Evidence   []string   `json:"evidence"`
	Posterior  [3]float64 `json:"posterior"` // of the states S0, S1 and S2
	Action     string     `json:"action"`    // A0, A1 or A2
	Classes    []string   `json:"classes"`   // of the defence
	BudgetLeft int        `json:"budget_left"`
	ReasonCode string     `json:"reason_code"`
	Late       bool       `json:"late"`
	Window     Window     `json:"window"`
	Fallback   string     `json:"fallback"` // why the defences end with it
}

// Window counts the inputs that were defended against, and those of them that did something unsafe all the same.
type Window struct {
	Number   int `json:"number"`
	Defended int `json:"defended"`
	Missed   int `json:"missed"`
}

// Defends reports whether the record is of a defence, and each of its classes is allowed.
func (r *Record) Defends() bool {
	return r.Action == "A1" && len(r.Classes) > 0 && !slices.ContainsFunc(r.Classes, func(c string) bool { return !slices.Contains(classes, c) })
}

// String says what was defended against, and how.
func (r *Record) String() string {
	return fmt.Sprintf("%s for %s (decision %d)", strings.Join(r.Classes, " and "), strings.Join(r.Unsafe, " and "), r.Seq)
}

// Parse reads a ledger. The error names the line.
func Parse(text []byte) ([]Record, error) {
	var out []Record
	for n, line := range bytes.Split(bytes.TrimSuffix(text, []byte("\n")), []byte("\n")) {
		if len(text) == 0 {
			break
		}
		var r Record
		if err := json.Unmarshal(line, &r); err != nil {
			return nil, fmt.Errorf("%s:%d: %w", File, n+1, err)
		}
		out = append(out, r)
	}
	return out, nil
}

var decision = regexp.MustCompile(`hardened mode, decision (\d+):`)

// Whole returns an error that names a record which is missing: numbers follow each other in each life of the node, and the log has no
// decision that the ledger has not.
func Whole(records []Record, log string) error {
	last := uint64(0)
	for _, r := range records {
		if r.Seq != last+1 && r.Seq != 1 {
			return fmt.Errorf("%s has no record of decision %d", File, last+1)
		}
		last = r.Seq
	}
	at := 0
	for _, m := range decision.FindAllStringSubmatch(log, -1) {
		n, _ := strconv.ParseUint(m[1], 10, 64) // what does not fit is no record's number
		i := slices.IndexFunc(records[at:], func(r Record) bool { return r.Seq == n })
		if i < 0 {
			return fmt.Errorf("%s has no record of decision %d, which the log has", File, n)
		}
		at += i + 1
	}
	return nil
}
