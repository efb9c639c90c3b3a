package bugs

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/scenario"
)

// standsAgain reports whether a node gets the votes of two puppets, may be replaced by a puppet, and then has a reason for another election.
func standsAgain(steps []*scenario.Step) bool {
	voters := map[string]bool{}
	var reasons []string
	for _, st := range steps {
		switch words := wordsOf(st); {
		case strings.HasPrefix(words, "send AUTH_ACK"):
			voters[st.Actor] = true
		case len(voters) > 1 && strings.HasPrefix(words, "set role=master"):
			reasons = append(reasons, "CLUSTER FAILOVER", "send FAIL about=$"+st.Actor+".id")
		case slices.ContainsFunc(reasons, func(reason string) bool { return strings.HasPrefix(words, reason) }):
			return true
		}
	}
	return false
}
