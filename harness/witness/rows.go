package witness

import (
	"slices"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/matrix"
)

// A sheet gets extra rows for the commands, options and directives that a live server lists and the case files do not know. No case file has the
// calls of those rows, so this file stores them with the server's recorded answers.

// addedRow is a row of a sheet that is not in the case file, but comes from a server's own tables, with that server's answer.
type addedRow struct {
	// name and input are the row's name and the input lines of its step.
	name          string
	input, answer []string
}

// addAnswer appends a line of the answer. The first line ends the input, which must then be a valid row.
func (r *addedRow) addAnswer(line string) (err error) {
	if r.answer == nil {
		_, err = matrix.Find(r.name, r.input)
	}
	r.answer = append(r.answer, line)
	return err
}

// rowFor returns the stored row for a step that was added to a sheet, or nil.
func (e *entry) rowFor(st *scenario.Step) *addedRow {
	at := slices.IndexFunc(e.rows, func(r *addedRow) bool { return r.name == matrix.NameOf(st) && slices.Equal(r.input, st.Input) })
	if at < 0 {
		return nil
	}
	return e.rows[at]
}

// withRows returns the case c with the added rows that e stores, and with their recorded answers. It changes the steps of c.
func (e *entry) withRows(c *scenario.Case) *scenario.Case {
	if len(e.rows) == 0 {
		return c
	}
	var rows []*matrix.Row
	for _, stored := range e.rows {
		if r, err := matrix.Find(stored.name, stored.input); err == nil && stored.answer != nil {
			rows = append(rows, r)
		}
	}
	c = matrix.Extend(c, rows)
	for _, st := range c.StepList() {
		if r := e.rowFor(st); r != nil && st.Added {
			st.Expect = r.answer
		}
	}
	return c
}

// ownSteps counts the steps that a case has in its file. The rows that were added from a server's tables come after those.
func ownSteps(c *scenario.Case) int {
	return len(slices.DeleteFunc(slices.Clone(c.StepList()), func(st *scenario.Step) bool { return st.Added }))
}
