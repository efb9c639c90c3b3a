package caserun

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/internal/caseedit"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// Chain is a sequence of mutants with the same setup that share one pair of servers, because starting Redis costs as much as ten mutants.
// Each mutant has its own connections. A mutant that runs alone is a chain of one.
type Chain struct {
	Mutants []*scenario.Case
	Setup   int  // how many steps the mutants share
	Flush   bool // the keys are deleted between two mutants
	Early   bool // the set-up does not wait until the node serves its slots
	// Held counts what was left out when the mutants were drawn.
	Held campaign.Stats
	// Sheet is set if the only mutant is a sheet for two builds. Token is reached if all of it is compared, and may be empty.
	Sheet bool
	Token string
	Err   error // why it could not be made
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
func (ch *Chain) join() (*joined, error) {
	j := &joined{Case: ch.Mutants[0], mutants: ch.Mutants, firstLines: []int{0}}
	if len(ch.Mutants) == 1 {
		return j, nil
	}
	c := ch.Mutants[0].Clone()
	c.Header.Deadline = caseedit.MaxDeadline
	if first := &c.Sections[0]; ch.Early {
		node, _ := first.Steps[ch.Setup].Conn()
		first.Steps = slices.Insert(first.Steps, ch.Setup, caseedit.Idle(node, startUp))
	}
	for n, m := range ch.Mutants[1:] {
		sec := scenario.Section{Title: fmt.Sprintf("mutant %d", n+2)}
		tail := m.Sections[0].Steps[ch.Setup:]
		if node, _ := tail[0].Conn(); ch.Flush {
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
