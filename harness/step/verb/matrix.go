package verb

import (
	"github.com/slotdiff/slotdiff/harness/peer/loopback"
	"github.com/slotdiff/slotdiff/harness/step/matrix"
)

// Columns is a parsed "columns" step, which names the situations, such as a migrating slot, in which the next rows of a
// sheet send their calls.
type Columns struct{ columns []*matrix.Column }

func (*Columns) isOp() {}

func (op *Columns) allowed(_ *dryRun, _ string, g loopback.Guard) error {
	for _, c := range op.columns {
		for _, command := range c.After {
			if err := g.Command(command...); err != nil {
				return err
			}
		}
	}
	return nil
}

var verbColumns = &Verb{
	Name: matrix.ColumnsVerb, Where: OnNode,
	Usage: "NODE columns A=SITUATION B=SITUATION ...",
	Doc: "Names the situations of the rows that follow, and creates on this node the keys that they need. A situation is the place of the " +
		"keys (own, foreign, migrating, importing, unassigned, two-slots, two-nodes), followed by any of +keys, +first-key, +asking, " +
		"+readonly, +resp3, +multi, +script, +inline, +beside, the client modes +monitoring, +subscribed, +tracking and +silent, " +
		"and +plain or +options for fewer calls. The steps before must have set those slots up. " +
		"The [sheets for two builds](../reference/runs.md#between-two-builds) also use +expired, +paused, +flushing, +follow, +large, " +
		"+counts, +stream, +topology and `+after COMMAND`.",
	read: func(r *reader) Op {
		columns, err := matrix.ColumnsOf(r.step)
		if err != nil {
			r.fail("%w", err)
		}
		return &Columns{columns}
	},
	fixed: -1,
}

// Row is a parsed "row" step of a sheet, which sends every call of one command in every column, or sets a directive to
// its boundary values.
type Row struct{ *matrix.Row }

func (*Row) isOp() {}

var verbRow = &Verb{
	Name: matrix.RowVerb, Where: OnNode,
	Usage: "NODE row COMMAND   or   NODE row directive\n[traits, and a line for each call]",
	Doc: "Sends every call of a command in every column, or sets a directive to its boundaries. The answer has a line for each different " +
		"reply, after the cells that got it: `AC1-3,B` is calls 1 to 3 in columns A and C and all calls in B, and `*` is the rest. " +
		"Without input lines, the calls are those of harness/step/matrix/rows.txt. A difference does not end the case.",
	read: func(r *reader) Op {
		row, err := matrix.RowOf(r.step)
		if err != nil {
			r.fail("%w", err)
		}
		return &Row{row}
	},
	lines: true, fixed: -1,
}

func (op *Row) describe() string { return matrix.RowVerb + " " + op.Name }

func (op *Row) allowed(_ *dryRun, _ string, g loopback.Guard) error {
	for _, call := range op.Calls {
		if err := g.Command(op.Guarded(call)...); err != nil {
			return err
		}
	}
	return nil
}
