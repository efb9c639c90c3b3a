package commands

import "github.com/slotdiff/slotdiff/fuzz/internal/cmdgen"

// Refusal is a command that streams never execute.
type Refusal struct{ Command, Reason string }

// Refusals lists the commands that are never executed, in the order of the table.
func Refusals() []Refusal {
	var out []Refusal
	for _, c := range cmdgen.LoadCatalog().All {
		if c.Handling.Reason != "" {
			out = append(out, Refusal{c.Name, c.Handling.Reason})
		}
	}
	return out
}
