package outcome

import (
	"fmt"
	"math"
	"strings"
)

// Score counts the answers to one command, or to several, for the compatibility table.
type Score struct {
	Same      int `json:"same,omitempty"`
	Different int `json:"different,omitempty"`
	// Skipped answers are those of the cases that a baseline leaves out. They lower the score, so that skipping a case cannot raise it.
	Skipped int `json:"skipped,omitempty"`
	// Unreached answers are those that the target has not got to, for a missing feature or an earlier difference. They lower it likewise.
	Unreached int `json:"unreached,omitempty"`
	// Unknown is set if the target lacks the command or its feature, and Executed if it has answered with anything but an error.
	Unknown  bool `json:"unknown,omitempty"`
	Executed bool `json:"executed,omitempty"`
	// Example is one of the different answers.
	Example Example `json:"example,omitzero"`
}

// Example is a request with the parts in which its two answers differ.
type Example struct {
	Case    string `json:"case"`
	Request string `json:"request"`
	// Situation is the column of a cell. It is empty for a step of its own.
	Situation string `json:"situation,omitempty"`
	Want      string `json:"want"`
	Got       string `json:"got"`
}

// better returns the example that a reader learns more from, whatever their order: one that the reference executes, and then a simple one.
func better(a, b Example) Example {
	cost := func(e Example) int {
		const refused = 1 << 20
		switch length := len(e.Request) + len(e.Situation); {
		case e == Example{}:
			return math.MaxInt
		case strings.HasPrefix(e.Want, "-"):
			return refused + length
		default:
			return length
		}
	}
	if a == b || cost(a) < cost(b) {
		return a
	}
	if cost(a) == cost(b) && fmt.Sprint(a) < fmt.Sprint(b) { // any fixed order decides a tie
		return a
	}
	return b
}

// Plus returns the sum of two scores.
func (c Score) Plus(d Score) Score {
	return Score{
		Same: c.Same + d.Same, Different: c.Different + d.Different, Skipped: c.Skipped + d.Skipped, Unreached: c.Unreached + d.Unreached,
		Unknown: c.Unknown || d.Unknown, Executed: c.Executed || d.Executed, Example: better(c.Example, d.Example),
	}
}

// Worst returns the score of one answer that stands for all: it is the same only if they all are.
func (c Score) Worst() Score {
	switch {
	case c.Different > 0:
		return Score{Different: 1, Example: c.Example}
	case c.Unreached > 0:
		return Score{Unreached: 1}
	}
	return Score{Same: min(1, c.Same)}
}

// Total is the number of answers that the score is a share of.
func (c Score) Total() int { return c.Same + c.Different + c.Skipped + c.Unreached }

// Percent is the share of the same answers. It is rounded down, so that 100% means all, and empty if there are none to count.
func (c Score) Percent() string {
	if c.Total() == 0 {
		return ""
	}
	return fmt.Sprintf("%g%%", float64(1000*c.Same/c.Total())/10)
}

// Answers has the counts by command, under names such as "GET" and "CLUSTER NODES". The zero value is ready to use.
type Answers map[string]Score

// Add counts further answers to a command.
func (a *Answers) Add(command string, c Score) {
	if *a == nil {
		*a = Answers{}
	}
	(*a)[command] = (*a)[command].Plus(c)
}

// Merge adds other counts.
func (a *Answers) Merge(other Answers) {
	for command, c := range other {
		a.Add(command, c)
	}
}

// Sum is the count of all commands together.
func (a Answers) Sum() (sum Score) {
	for _, c := range a {
		sum = sum.Plus(c)
	}
	return sum
}
