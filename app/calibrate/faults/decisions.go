package faults

import (
	_ "embed"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/slotdiff/slotdiff/harness/observe/ledger"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/fallback"
)

// S0 is the state of a healthy cluster.
const S0 State = "S0"

// actions are those of a node in hardened mode: continue, defend, fail closed.
var actions = [...]string{"A0", "A1", "A2"}

var states = [...]State{S0, S1, S2}

// diverging names the findings in which slots, roles or a failover would diverge. The others are bounded. The labels are based on what
// Redis does with each input, not on what the node does.
var diverging = map[string]bool{
	"own_role": true, "own_role_orphan": true, "own_role_master": true, "own_master_of_itself": true,
	"role_split": true, "role_split_by_update": true, "lost_master": true, "unknown_master": true, "unknown_master_by_update": true,
	"slots_of_a_replica": true, "slots_of_a_replica_by_update": true,
}

// StateOf returns the state of a finding, or S0 for an ordinary case.
func StateOf(name string, finding bool) State {
	switch {
	case !finding:
		return S0
	case diverging[strings.TrimSuffix(path.Base(name), scenario.Ext)]:
		return S2
	}
	return S1
}

// Decisions are those of hardened mode in cases whose state is known.
type Decisions struct {
	// Matrix counts cases by state, S0 to S2, and by the most severe action that the node took, A0 to A2.
	Matrix [3][3]int `json:"matrix"`
	// Missed names the cases of S2 in which the node did not fail closed.
	Missed []string `json:"missed"`
	// Windows are the fallback's windows on a node that received hundreds of inputs. Fallback says why that node left hardened mode.
	Windows  []ledger.Window `json:"windows"`
	Fallback string          `json:"fallback"`
}

// Add counts a case that ran in hardened mode.
func (d *Decisions) Add(res *verdict.Result, state State) error {
	severest := 0
	for _, text := range res.Sides[verdict.Target].Ledgers {
		records, err := ledger.Parse(text)
		if err != nil {
			return fmt.Errorf("%s: %w", res.Case, err)
		}
		for _, r := range records {
			severest = max(severest, slices.Index(actions[:], r.Action))
		}
	}
	if i := slices.Index(states[:], state); i >= 0 {
		d.Matrix[i][severest]++
	}
	if state == S2 && severest < 2 {
		d.Missed = append(d.Missed, res.Case)
	}
	return nil
}

//go:embed windows.case
var windowsCase []byte

// WindowsCase fills some windows of a node.
func WindowsCase() (*scenario.Case, error) {
	return scenario.Parse("windows"+scenario.Ext, windowsCase)
}

// AddWindows takes the windows from the result of [WindowsCase].
func (d *Decisions) AddWindows(res *verdict.Result) error {
	for _, text := range res.Sides[verdict.Target].Ledgers {
		records, err := ledger.Parse(text)
		if err != nil {
			return err
		}
		for _, r := range records {
			if n := len(d.Windows); n == 0 || d.Windows[n-1].Number != r.Window.Number {
				d.Windows = append(d.Windows, r.Window)
			} else {
				d.Windows[n-1] = r.Window // it has grown
			}
			if r.Fallback != "" {
				d.Fallback = r.Fallback
			}
		}
	}
	if len(d.Windows) == 0 {
		return fmt.Errorf("%s: the node's ledger is empty: %s", res.Case, res.Cause)
	}
	return nil
}

// WriteText prints the matrix and the windows.
func (d *Decisions) WriteText(w io.Writer) error {
	fmt.Fprintln(w, "hardened mode: cases by their state and the most severe action of the node")
	tw := tabwriter.NewWriter(w, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(tw, "state\tA0 continue\tA1 defend\tA2 fail closed\t")
	unsafe := 0
	for i, s := range states {
		fmt.Fprintf(tw, "%s\t%d\t%d\t%d\t\n", s, d.Matrix[i][0], d.Matrix[i][1], d.Matrix[i][2])
	}
	for _, n := range d.Matrix[2] {
		unsafe += n
	}
	if err := tw.Flush(); err != nil {
		return err
	}
	fmt.Fprintf(w, "%d of %d unsafe cases were let through (%.1f%%; the goal is under %.0f%%)\n",
		len(d.Missed), unsafe, 100*float64(len(d.Missed))/float64(max(unsafe, 1)), 100*fallback.BreachAt)
	for _, name := range d.Missed {
		fmt.Fprintf(w, "  MISSED %s\n", name)
	}
	fmt.Fprintln(w, "\nwindows of defended inputs on one node; two breached windows in a row end hardened mode")
	tw = tabwriter.NewWriter(w, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(tw, "window\tdefended\tmissed\t\t")
	for _, win := range d.Windows {
		breached := ""
		if win.Missed > 0 && float64(win.Missed) >= fallback.BreachAt*float64(win.Defended) {
			breached = "breached"
		}
		fmt.Fprintf(tw, "%d\t%d\t%d\t%s\t\n", win.Number, win.Defended, win.Missed, breached)
	}
	if err := tw.Flush(); err != nil {
		return err
	}
	_, err := fmt.Fprintf(w, "fell back to strict mode: %s\n", d.Fallback)
	return err
}
