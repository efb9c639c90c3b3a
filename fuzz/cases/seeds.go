package cases

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/cases/caserun"
	"github.com/slotdiff/slotdiff/fuzz/input/varies"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// maxNodes limits the nodes of a seed, because the traffic between more nodes depends on timing.
const maxNodes = 2

// usable reports whether mutants of the case can be compared.
func usable(c *scenario.Case) bool {
	if c.Header.ProbeAtEnd || c.Header.TargetOnly { // with ProbeAtEnd, a mutant could leave the node stalled, which looks like a hang
		return false
	}
	nodes := 0
	for _, st := range c.Steps() {
		switch st.Actor {
		case "node":
			nodes++
			if varies.Setting(st.Text()) != "" {
				return false
			}
		case "cut", "heal", "delay", "pause", "resume", "advance":
			return false
		}
		// A node with a full disk exits by design, which looks like a crash.
		if len(st.Conds) > 0 || strings.HasPrefix(verb.Describe(c, st), "disk ") {
			return false
		}
	}
	return nodes > 0 && nodes <= maxNodes && !slices.Contains(c.Header.Needs, "sim")
}

// seed is a case to mutate. Its tail is the run of plain commands at its end, and its setup is everything before that.
type seed struct {
	*scenario.Case
	setup int    // the number of steps in the setup
	key   string // the text of the setup; empty unless mutants of the tail can share their servers
	// writes is set if the setup stores keys, which must then stay from one mutant to the next.
	writes bool
	// hasRoles is set if the case has a replica, or a puppet that sends something.
	hasRoles bool
}

var replicates = lazyre.New(`myself,slave|CLUSTER REPLICATE `)

// leastTail is how many commands a tail needs to be worth mutating by itself.
const leastTail = 2

func newSeed(c *scenario.Case) *seed {
	s := &seed{Case: c}
	steps := verb.Read(c)
	nodes := 0
	for i, st := range steps {
		if !plain(st) {
			s.setup = i + 1
		}
		if st.Step.Actor == "node" {
			nodes++
		}
		_, sends := st.Op.(*verb.SendPacket)
		s.hasRoles = s.hasRoles || sends || replicates.MatchString(st.Step.Text())
	}
	if nodes > 1 || len(steps)-s.setup < leastTail { // a second node would see the writes at an unpredictable time
		return s
	}
	var key strings.Builder
	key.WriteString(c.Header.Omit)
	for _, st := range steps[:s.setup] {
		key.WriteString("\n" + st.Step.Text() + "\n" + strings.Join(st.Step.Expect, "\n"))
		if op, ok := st.Op.(*verb.Command); ok && caserun.HasFlag(op.Words, "write") {
			s.writes = true
		}
	}
	s.key = key.String()
	return s
}

// plain reports whether a step is a command that is answered at once and changes nothing but data and its own connection.
func plain(st *verb.Reading) bool {
	op, ok := st.Op.(*verb.Command)
	if !ok || len(op.Words) == 0 || caserun.HasFlag(op.Words, "admin", "blocking") {
		return false
	}
	name := strings.ToUpper(op.Words[0].String())
	return name != "CLIENT" && !strings.HasSuffix(name, "SUBSCRIBE")
}
