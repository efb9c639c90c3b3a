package contract

import (
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
)

// Tags is what the matrix needs to know of a case.
type Tags struct {
	Name     string   // "redirect/moved_after_claim"
	Scenario string   // full or short id
	Row      string   // full or short id; empty if none
	Anchors  []string // full or short ids
	Class    Class
	Mixes    int // the number of mixed clusters it runs in; 0 if it is not a mixed case
}

// Fault is a bug that was injected into a node to see whether the cases catch it.
type Fault struct {
	Scenario string // the scenario whose cases should catch it
	Caught   bool
}

// Matrix is the coverage of the contract by cases.
type Matrix struct {
	SchemaVersion int     `json:"schema_version"`
	Packet        string  `json:"packet_id"`
	Cases         int     `json:"cases"`
	Mixed         int     `json:"mixed"` // cases that run in mixed clusters
	Mixes         int     `json:"mixes"` // the total number of their mixes
	Rows          []Line  `json:"rows"`
	Scenarios     []Line  `json:"scenarios"`
	Anchors       []Line  `json:"anchors"`
	Units         []Line  `json:"units"` // here Line.Cases lists tests
	Summary       Summary `json:"summary"`
}

// Line is one row, scenario or anchor of the matrix.
type Line struct {
	ID   string `json:"id"`
	Text string `json:"text"`
	// Testable is false if the contract describes no behavior (A30).
	Testable bool     `json:"testable"`
	Cases    []string `json:"cases"`
	// ByClass counts the cases by path class.
	ByClass map[Class]int `json:"by_class"`
	// Mistakes counts the injected faults of this line that were caught. It is nil if there was no calibration.
	Mistakes *Share `json:"mistakes,omitempty"`
}

// Summary counts covered against testable lines.
type Summary struct {
	Rows      Share `json:"rows"`
	Scenarios Share `json:"scenarios"`
	Anchors   Share `json:"anchors"`
	Units     Share `json:"units"`
}

// Share is a count out of a total.
type Share struct {
	Covered int `json:"covered"`
	Of      int `json:"of"`
}

// untestable are the anchors that describe no behavior of a cluster node.
var untestable = []string{"A30"}

// Coverage counts the cases for each part of the contract. It ignores unknown ids, which the case parser has already rejected.
func Coverage(cases []Tags) Matrix {
	m := Matrix{SchemaVersion: 1, Packet: Packet, Cases: len(cases)}
	for _, t := range cases {
		if t.Mixes > 0 {
			m.Mixed++
			m.Mixes += t.Mixes
		}
	}
	for _, r := range rows {
		m.Rows = append(m.Rows, line(r.ID, r.Trigger, cases, func(t Tags) bool { return Short(t.Row) == r.ID }))
	}
	for _, s := range scenarios {
		m.Scenarios = append(m.Scenarios, line(s.ID, s.Title, cases, func(t Tags) bool { return Short(t.Scenario) == s.ID }))
	}
	for _, a := range anchors {
		m.Anchors = append(m.Anchors, line(a.ID, a.Contract, cases, func(t Tags) bool {
			return slices.ContainsFunc(t.Anchors, func(id string) bool { return Short(id) == a.ID })
		}))
	}
	for i, u := range units {
		tests := UnitTests(u.ID)
		m.Units = append(m.Units, Line{
			ID: u.ID, Text: u.Property, Testable: true, Cases: tests,
			ByClass: map[Class]int{rows[i].Class: len(tests)},
		})
	}
	m.Summary = Summary{Rows: share(m.Rows), Scenarios: share(m.Scenarios), Anchors: share(m.Anchors), Units: share(m.Units)}
	return m
}

// Calibrate records which injected faults the cases caught. A fault counts for its scenario, and for that scenario's row and anchors.
func (m Matrix) Calibrate(faults []Fault) {
	count := func(lines []Line, belongs func(s *Scenario, id string) bool) {
		for i := range lines {
			l := &lines[i]
			l.Mistakes = &Share{}
			for _, fault := range faults {
				if s, ok := ScenarioByID(fault.Scenario); ok && belongs(&s, l.ID) {
					l.Mistakes.Of++
					if fault.Caught {
						l.Mistakes.Covered++
					}
				}
			}
		}
	}
	count(m.Rows, func(s *Scenario, id string) bool { return s.Row == id })
	count(m.Scenarios, func(s *Scenario, id string) bool { return s.ID == id })
	count(m.Anchors, func(s *Scenario, id string) bool { return slices.Contains(s.Anchors, id) })
}

// Uncovered returns the ids of testable lines that no case exercises: rows,
// then scenarios, then anchors.
func (m Matrix) Uncovered() []string {
	var out []string
	for _, l := range slices.Concat(m.Rows, m.Scenarios, m.Anchors, m.Units) {
		if l.Testable && len(l.Cases) == 0 {
			out = append(out, l.ID)
		}
	}
	return out
}

// WriteText writes the matrix as a table with a line for each id and its case counts by class. With verbose it also lists the cases.
func (m Matrix) WriteText(w io.Writer, verbose bool) error {
	var b strings.Builder
	fmt.Fprintf(&b, "%s: %d cases", m.Packet, m.Cases)
	if m.Mixed > 0 {
		fmt.Fprintf(&b, ", %d of them in %d mixed clusters", m.Mixed, m.Mixes)
	}
	b.WriteByte('\n')
	part := func(title string, lines []Line, s Share) {
		fmt.Fprintf(&b, "\n%-9s  cases  normal  edge  adversarial  (%d of %d covered)\n", title, s.Covered, s.Of)
		for _, l := range lines {
			mark := ""
			switch {
			case !l.Testable:
				mark = "  no behavior to check"
			case len(l.Cases) == 0:
				mark = "  NOT COVERED"
			}
			if l.Mistakes != nil && l.Mistakes.Of > 0 {
				mark += fmt.Sprintf("  %d of %d faults caught", l.Mistakes.Covered, l.Mistakes.Of)
			}
			fmt.Fprintf(&b, "%-9s  %5d  %6d  %4d  %11d  %s%s\n", l.ID, len(l.Cases),
				l.ByClass[Normal], l.ByClass[Edge], l.ByClass[Adversarial], clip(l.Text, 70), mark)
			if verbose {
				for _, c := range l.Cases {
					fmt.Fprintf(&b, "             %s\n", c)
				}
			}
		}
	}
	part("row", m.Rows, m.Summary.Rows)
	part("scenario", m.Scenarios, m.Summary.Scenarios)
	part("anchor", m.Anchors, m.Summary.Anchors)
	part("unit test", m.Units, m.Summary.Units)
	_, err := io.WriteString(w, b.String())
	return err
}

// WriteJSON writes the matrix as indented JSON.
func (m Matrix) WriteJSON(w io.Writer) error {
	enc := json.NewEncoder(w)
	enc.SetIndent("", "  ")
	return enc.Encode(m)
}

func line(id, text string, cases []Tags, match func(Tags) bool) Line {
	l := Line{
		ID: id, Text: text, Testable: !slices.Contains(untestable, id),
		Cases: []string{}, ByClass: map[Class]int{Normal: 0, Edge: 0, Adversarial: 0},
	}
	for _, t := range cases {
		if match(t) {
			l.Cases = append(l.Cases, t.Name)
			l.ByClass[t.Class]++
		}
	}
	slices.Sort(l.Cases)
	return l
}

func share(lines []Line) Share {
	var s Share
	for _, l := range lines {
		if !l.Testable {
			continue
		}
		s.Of++
		if len(l.Cases) > 0 {
			s.Covered++
		}
	}
	return s
}

// clip cuts text to n runes, with an ellipsis where something was cut.
func clip(s string, n int) string {
	r := []rune(s)
	if len(r) <= n {
		return s
	}
	return string(r[:n-1]) + "…"
}
