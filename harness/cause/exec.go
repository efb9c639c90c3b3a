package cause

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/matrix"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// part is a command in a transaction whose element of EXEC's reply differs. It is named as it would be outside the transaction, because a
// reduced case may show the same difference without one.
type part struct {
	name      string // of the command
	want, got []string
	multi     int // line of the step that began the transaction; 0 for a step on its own
	index     int // in the transaction
	// cell is the first of the cells of a row that differ in this way, and cells has the names of all. They are zero for other steps.
	cell  *matrix.Cell
	cells []string
	// options are those that the command has gained, if they make the cells differ. Blanks separate them.
	options string
	// filtered is set for a field that the step has not asked for.
	filtered bool
}

// differingParts returns the queued commands whose replies differ if the step is an EXEC, the cells if it is a row, and otherwise the
// step itself as one part.
func differingParts(c *scenario.Case, res *verdict.Result, step *verdict.Step) []part {
	want, got := step.Reference(), step.Target.Lines
	if parts := cellParts(c, step); parts != nil {
		return parts
	}
	if f := step.Target.Filtered; f != nil && f.Changed != nil {
		return filteredParts(f)
	}
	if parts := queuedParts(c, res, step, want, got); parts != nil {
		return parts
	}
	name := describe(c, step)
	if asked := asksAbout(c, step); asked != "" && isArray(want) && isArray(got) {
		name += " of " + asked
	}
	return []part{{name: name, want: want, got: got}}
}

// filteredParts names each field as a reply of its command that has no other, whatever kind of step has sent that.
func filteredParts(f *verdict.Filtered) (out []part) {
	text := func(line string) []string {
		return slices.DeleteFunc([]string{"$crlf", "| " + line}, func(l string) bool { return l == "| " })
	}
	for _, lines := range f.Changed {
		out = append(out, part{name: f.Command, want: text(lines[0]), got: text(lines[1]), filtered: true})
	}
	return out
}

// queuedParts returns the queued commands whose replies differ. There are none if the step is not an EXEC, if a side refused it, or if the
// queue is not fully known.
func queuedParts(c *scenario.Case, res *verdict.Result, step *verdict.Step, want, got []string) (out []part) {
	exec := find(c, step)
	if exec == nil || verb.Describe(c, exec) != "EXEC" {
		return nil
	}
	ws, gs := elements(want), elements(got)
	queue, multi := queued(c, res, exec)
	if len(ws) != len(queue) || len(gs) != len(queue) {
		return nil
	}
	for i, st := range queue {
		if !slices.Equal(ws[i], gs[i]) {
			out = append(out, part{name: verb.Describe(c, st), want: ws[i], got: gs[i], multi: multi, index: i})
		}
	}
	return out
}

// queued returns the steps that the connection of an EXEC has queued, and the line of their MULTI.
func queued(c *scenario.Case, res *verdict.Result, exec *scenario.Step) (queue []*scenario.Step, multi int) {
	for i := range res.Steps {
		st := find(c, &res.Steps[i])
		switch {
		case st == nil || st.Actor != exec.Actor:
		case st == exec:
			return queue, multi
		case answered(&res.Steps[i], "+QUEUED"):
			queue = append(queue, st)
		case verb.Describe(c, st) == "MULTI" && answered(&res.Steps[i], "+OK"):
			queue, multi = nil, st.Line
		}
	}
	return queue, multi
}

// answered reports whether every side that ran a step answered with exactly that line.
func answered(step *verdict.Step, line string) bool {
	for _, a := range []*verdict.Answer{step.Oracle, step.Target} {
		if a != nil && (len(a.Lines) != 1 || a.Lines[0] != line) {
			return false
		}
	}
	return true
}

// elements splits the text form of an array into the text forms of its elements. It returns nil for any other reply.
func elements(lines []string) [][]string {
	if len(lines) == 0 || lineClass(lines[0]) != "array" {
		return nil
	}
	var out [][]string
	for _, l := range lines[1:] {
		l, ok := strings.CutPrefix(l, indent)
		if !ok {
			return nil
		}
		if n := len(out); n > 0 && (strings.HasPrefix(l, indent) || strings.HasPrefix(l, "|")) {
			out[n-1] = append(out[n-1], l)
			continue
		}
		out = append(out, []string{l})
	}
	return out
}

// indent is the indentation of an element in the text form (resp.Text).
const indent = "  "
