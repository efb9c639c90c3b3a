package bugs

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// standsAgain reports whether a node gets the votes of two puppets, may be replaced by a puppet, and then has a reason for another election.
// That puppet may have been marked as failed before it takes over.
func standsAgain(steps []*scenario.Step) bool {
	voters := map[string]bool{}
	var reasons []string
	for i, st := range steps {
		switch words := wordsOf(st); {
		case strings.HasPrefix(words, "send AUTH_ACK"):
			voters[st.Actor] = true
		case len(voters) > 1 && strings.HasPrefix(words, "set role=master"):
			fails := "send FAIL about=$" + st.Actor + ".id"
			if slices.ContainsFunc(steps[:i], func(earlier *scenario.Step) bool { return strings.HasPrefix(wordsOf(earlier), fails) }) {
				return true
			}
			reasons = append(reasons, "CLUSTER FAILOVER", fails)
		case slices.ContainsFunc(reasons, func(reason string) bool { return strings.HasPrefix(words, reason) }):
			return true
		}
	}
	return false
}

// failsOverDuringScript reports whether a manual failover, which waits for the master's offset, begins while a script has not been answered.
func failsOverDuringScript(steps []*scenario.Step) bool {
	running := map[string]bool{}
	for _, st := range steps {
		switch words := strings.ToUpper(wordsOf(st)); {
		case strings.HasPrefix(words, "SEND EVAL"), strings.HasPrefix(words, "SEND FCALL"):
			running[st.Actor] = true
		case strings.HasPrefix(words, "RECV"):
			delete(running, st.Actor)
		case words == "CLUSTER FAILOVER" && len(running) > 0:
			return true
		}
	}
	return false
}

var (
	ownMaster = lazyre.New(`(?m) myself,slave\S* (\S+)`)
	// givesOffset matches a scripted master's answer to PSYNC.
	givesOffset = inOrder(`answer .*\+(FULLRESYNC|CONTINUE)`)
	// startsStream matches a command after which a master counts an offset.
	startsStream      = lazyre.New(`^(PSYNC|SYNC|CLUSTER MIGRATION IMPORT)\b`)
	standsWithAnyData = inOrder(`validity-factor[ =]"?0\b`)
	changesRole       = inOrder(`CLUSTER (REPLICATE|MIGRATION IMPORT|SETSLOT|SYNCSLOTS SYNC)|\bslots=`)
	// takesOver matches a step by which a puppet or a node may replace a master.
	takesOver = lazyre.New(`^(SET .*\bROLE=MASTER|CLUSTER FAILOVER)\b`)
)

func isStreamStart(st *scenario.Step) bool {
	return startsStream.MatchString(strings.ToUpper(strings.TrimPrefix(wordsOf(st), "send ")))
}

// changesMaster reports whether CLUSTER REPLICATE gives a replica another master. The master in a nodes.conf is a puppet, so it counts only
// if it sends data. A master that has been replaced counts if it had a stream, and so an offset.
// Any master with a stream counts if replicas may stand for election however old their data is.
func changesMaster(steps []*scenario.Step) bool {
	if standsWithAnyData(steps) && changesRole(steps) && slices.ContainsFunc(steps, isStreamStart) {
		return true
	}
	masters := map[string]string{}
	hasStream := map[string]bool{}
	for _, st := range steps {
		node, _, _ := strings.Cut(strings.ToUpper(st.Actor), "/")
		words := strings.ToUpper(strings.TrimPrefix(wordsOf(st), "send "))
		if m := ownMaster.FindStringSubmatch(strings.Join(st.Input, "\n")); m != nil && node == "NODE" && givesOffset(steps) {
			masters[strings.Fields(words)[0]] = strings.ToUpper(m[1])
		}
		if len(st.Expect) > 0 && strings.HasPrefix(st.Expect[0], "-") {
			continue
		}
		if startsStream.MatchString(words) {
			hasStream[node] = true
		}
		if takesOver.MatchString(words) {
			for replaced := range hasStream {
				if replaced != node && masters[replaced] == "" {
					masters[replaced] = "$" + node + ".ID"
				}
			}
		}
		master, replicates := strings.CutPrefix(words, "CLUSTER REPLICATE ")
		if !replicates {
			continue
		}
		if former := masters[node]; former != "" && former != master {
			return true
		}
		masters[node] = master
		hasStream[strings.TrimSuffix(strings.TrimPrefix(master, "$"), ".ID")] = true
	}
	return false
}
