package cases

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// chain is a sequence of mutants with the same setup that share one pair of servers, because starting Redis costs as much as ten mutants.
// Each mutant has its own connections. A mutant that runs alone is a chain of one.
type chain struct {
	mutants []*scenario.Case
	setup   int  // how many steps the mutants share
	flush   bool // the keys are deleted between two mutants
	early   bool // the set-up does not wait until the node serves its slots
	// held counts what was left out when the mutants were drawn.
	held campaign.Stats
	// sheet is set if the only mutant is a sheet for two builds. token is reached if all of it is compared, and may be empty.
	sheet bool
	token string
	err   error // why it could not be made
}

// startUp outlasts the two seconds for which a new master refuses clients. A chain takes long enough to see them end, on one side first.
const startUp = "2200ms"

// joined is a chain as one case.
type joined struct {
	*scenario.Case
	mutants []*scenario.Case
	// firstLines has, for each mutant, the line of its first step.
	firstLines []int
}

// join concatenates a nonempty chain into one case.
func (ch *chain) join() (*joined, error) {
	j := &joined{Case: ch.mutants[0], mutants: ch.mutants, firstLines: []int{0}}
	if len(ch.mutants) == 1 {
		return j, nil
	}
	c := ch.mutants[0].Clone()
	c.Header.Deadline = maxDeadline
	if first := &c.Sections[0]; ch.early {
		node, _ := first.Steps[ch.setup].Conn()
		first.Steps = slices.Insert(first.Steps, ch.setup, idle(node, startUp))
	}
	for n, m := range ch.mutants[1:] {
		sec := scenario.Section{Title: fmt.Sprintf("mutant %d", n+2)}
		tail := m.Sections[0].Steps[ch.setup:]
		if node, _ := tail[0].Conn(); ch.flush {
			sec.Steps = append(sec.Steps, scenario.Step{Actor: node + "/flush", Words: scenario.Words("FLUSHALL")})
		}
		for _, st := range tail {
			node, conn, _ := strings.Cut(st.Actor, "/")
			st.Actor = fmt.Sprintf("%s/m%d%s", node, n+2, conn)
			sec.Steps = append(sec.Steps, st)
		}
		c.Sections = append(c.Sections, sec)
	}
	var err error
	if j.Case, err = runner.Validate(c); err != nil {
		return nil, fmt.Errorf("joining mutants: %w", err)
	}
	for _, sec := range j.Sections[1:] {
		j.firstLines = append(j.firstLines, sec.Steps[0].Line)
	}
	return j, nil
}

// mutantAt returns the index of the mutant that has the step on a line. The set-up counts as the first one's.
func (j *joined) mutantAt(line int) (i int) {
	for i+1 < len(j.firstLines) && j.firstLines[i+1] <= line {
		i++
	}
	return i
}

// reached returns the index of the last mutant that began, and whether the run ended within it.
func (j *joined) reached(res *verdict.Result) (i int, within bool) {
	if line := res.Steps[len(res.Steps)-1].Line; line > 0 {
		return j.mutantAt(line), true
	}
	return len(j.mutants) - 1, false
}
