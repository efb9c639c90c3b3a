package matrix

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/answer/mask"
	"github.com/slotdiff/slotdiff/harness/scenario"
)

// Single returns one cell of the row on a line as an ordinary case: the set-up of the sheet, the keys of the cell, and its commands. wanted
// has the reference's answer for each cell of the row, from which the expected blocks come. No ordinary steps do what a [Live]
// row, a mode or an inline command does, so such a row is kept as it is.
func Single(sheet *scenario.Case, line, index int, wanted []string) *scenario.Case {
	s := SheetOf(sheet)
	at := s.index(line)
	cell, head := s.Cells(line)[index], s.head(at)
	cell.resolve(wanted[:index])
	asRow := cell.Row.Has(Live|ReadsBack) || cell.Column.has(anyMode|inline)
	var setUp []scenario.Step
	for i, st := range s.steps[:at] {
		switch {
		case asRow && isVerb(st, ColumnsVerb):
			setUp = append(setUp, st.Clone())
		case i == head:
			for _, key := range cell.Existing() {
				setUp = append(setUp, helperSteps(st.Actor, cell.Fill(key))...)
			}
		case !IsRow(st) && !isVerb(st, ColumnsVerb):
			setUp = append(setUp, st.Clone())
		}
	}
	steps := []scenario.Step{s.steps[at].Clone()}
	if asRow {
		steps[0].Expect = Encode(s.Cells(line), wanted)
	} else {
		steps = cell.steps(s.steps[at].Actor, wanted[index])
	}
	out := &scenario.Case{
		Path:     strings.ToLower(strings.ReplaceAll(cell.Row.Name, " ", "_")) + "." + cell.Name() + scenario.Ext,
		Comments: []string{fmt.Sprintf("%s in the situation %s: cell %s of %s.", cell.Row.Name, cell.Column.Name, cell.Name(), sheet.Name())},
		Header:   sheet.Header,
		Sections: []scenario.Section{
			{Title: "the situation", Steps: setUp},
			{Title: "the cell", Steps: steps},
		},
	}
	out.Header.Deadline = 0
	out.Header.OwnAnswers = cell.Row.Has(Specified)
	return out
}

// bare returns the commands of a cell as a case without set-up or answers.
func (c *Cell) bare() *scenario.Case {
	return &scenario.Case{Sections: []scenario.Section{{Steps: c.steps("a", mask.Any)}}}
}

func step(actor string, command []string, expect ...string) scenario.Step {
	return scenario.Step{Actor: actor, Words: scenario.Words(command...), Expect: expect}
}

func helperSteps(actor string, helpers []Helper) (steps []scenario.Step) {
	for _, h := range helpers {
		if h.Reply == "" {
			h.Reply = mask.Any
		}
		steps = append(steps, step(actor, h.Command, h.Reply))
	}
	return steps
}

// steps returns the commands of a cell with the replies that make an answer.
func (c *Cell) steps(node, answer string) (steps []scenario.Step) {
	if subscribe, block := c.Beside(); subscribe != nil {
		steps = append(steps, step(node+"/subscriber", subscribe, mask.Any), step(node+"/blocked", append([]string{"send"}, block...), "ok"),
			scenario.Step{
				Actor: "wait", Words: scenario.Words(node, "within=10s"), Input: []string{"INFO clients | blocked_clients"},
				Expect: []string{"blocked_clients:1"},
			})
	}
	conn := node + "/cell"
	before, observed := c.request()
	steps = append(steps, helperSteps(conn, append(c.Greeting(), before...))...)
	own, others := c.split(answer)
	replies := splitReplies(own)
	switch {
	case c.Row.Has(directive) && replies[0][0] == "+OK":
		if observed = append(observed, []string{"CONFIG", "GET", c.Row.Name}); len(replies) == 1 {
			replies = append(replies, []string{"*2", fmt.Sprintf("  %q", c.Row.Name), fmt.Sprintf("  %q", c.Call[3])})
		}
	case c.readsBack(): // such a cell becomes commands only to find a crash
		replies = slices.Repeat([][]string{{mask.Any}}, len(observed))
	case len(observed) == 1:
		replies = [][]string{slices.Concat(replies...)}
	case len(replies) == 1:
		replies = [][]string{{queued}, c.inExec(replies[0])}
	case replies[1][0] == aborted:
		replies[1][0] += " " + mask.Any
	}
	for i, command := range observed {
		if hidesMember(replies[i]) {
			replies[i] = []string{replies[i][0][:1] + mask.Any}
		}
		steps = append(steps, step(conn, command, replies[i]...))
	}
	if c.watches() {
		for _, command := range c.Release() {
			steps = append(steps, step(node+"/release", command, mask.Any))
		}
		steps = append(steps, step(node+"/subscriber", []string{"PING"}, others[0]...),
			step(node+"/blocked", []string{"recv", "within=5s"}, others[1]...))
	}
	return steps
}

// hidesMember reports whether an aggregate has a member of which only the type is known. A placeholder can say that only of a whole reply.
func hidesMember(reply []string) bool {
	return slices.ContainsFunc(reply, func(line string) bool {
		return len(line) > 2 && line[0] == ' ' && strings.TrimSpace(line)[1:] == mask.Any
	})
}

// inExec returns the reply to EXEC that has the reply to the call.
func (c *Cell) inExec(reply []string) []string {
	exec := []string{"*1"}
	if c.Column.has(beside) {
		exec = []string{"*2", "  :0"}
	}
	for _, line := range reply {
		exec = append(exec, "  "+line)
	}
	return exec
}

// splitReplies returns the lines of each reply in an answer. There is at least one.
func splitReplies(lines []string) (replies [][]string) {
	for _, line := range lines {
		if n := len(replies); n > 0 && strings.IndexAny(line, " |") == 0 {
			replies[n-1] = append(replies[n-1], line)
		} else {
			replies = append(replies, []string{line})
		}
	}
	return replies
}
