package matrix

import (
	"slices"

	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/scenario"
)

// A crash ends a row of a sheet, and makes the judge repeat the sheet several times. An [Unsafe] row may have dozens of calls on which every
// build fails, so those calls are found beforehand and are not sent.

// Trial is a server on which the calls of [Unsafe] rows are tried in advance, to find those that crash or hang it.
type Trial interface {
	// Configure sends a command with which the sheet changes a setting.
	Configure(command []string)
	// Survives reports whether send succeeds on a connection to a server that has all settings given to Configure so far.
	Survives(send func(*client.Conn) bool) bool
}

// HasUnsafe reports whether a case has an [Unsafe] row.
func HasUnsafe(c *scenario.Case) bool {
	return slices.ContainsFunc(c.StepList(), func(st *scenario.Step) bool { return unsafeRow(st) != nil })
}

func unsafeRow(st *scenario.Step) *Row {
	if !IsRow(st) {
		return nil
	}
	if r, err := RowOf(st); err == nil && r.Has(Unsafe) {
		return r
	}
	return nil
}

// HoldFatal returns a copy of sheet that does not send the calls which crash or hang the server t. Each such call becomes a row of its own that
// is marked as held back, so that it is counted. The rows with the remaining calls are no longer marked [Unsafe].
func HoldFatal(sheet *scenario.Case, t Trial) (*scenario.Case, error) {
	s, out := SheetOf(sheet), sheet.Clone()
	for i := range out.Sections {
		var steps []scenario.Step
		for _, st := range out.Sections[i].Steps {
			r := unsafeRow(&st)
			if r == nil {
				if command := setting(&st); command != nil {
					t.Configure(command)
				}
				steps = append(steps, st)
				continue
			}
			for _, part := range r.splitFatal(s.Cells(st.Line), t) {
				steps = append(steps, part.step(&st))
			}
		}
		out.Sections[i].Steps = steps
	}
	return out.Reparse()
}

// setting returns the command of a step that changes a setting, or nil.
func setting(st *scenario.Step) []string {
	if len(st.Words) < 2 || st.Words[0].String() != "CONFIG" && st.Words[0].String() != "DEBUG" {
		return nil
	}
	return append([]string{st.Words[0].String()}, arguments(st)...)
}

// splitFatal returns a row that is held back, and so not sent, for each call that crashes or hangs t. One further row has the other calls, if
// there are any.
func (r *Row) splitFatal(cells []Cell, t Trial) (parts []*Row) {
	fatal := map[int]bool{}
	for i := range cells {
		if !t.Survives(cells[i].answered) {
			fatal[cells[i].Number-1] = true
		}
	}
	rest := &Row{Name: r.Name, Type: r.Type, Options: 1, Traits: r.Traits&^Unsafe | Live}
	for i, call := range r.Calls {
		if fatal[i] {
			parts = append(parts, &Row{Name: r.Name, Traits: Live, Held: "the reference does not survive " + Spell(call)})
		} else {
			rest.Calls = append(rest.Calls, call)
		}
	}
	if rest.Calls != nil {
		parts = append(parts, rest)
	}
	return parts
}

// answered sends the commands of a cell that needs no set-up, and reports whether each gets one reply.
func (c *Cell) answered(conn *client.Conn) bool {
	_, observed := c.request()
	replies, err := conn.Pipeline(append(observed, fence)...)
	return err == nil && string(replies[len(observed)].Str) == fence[1]
}
