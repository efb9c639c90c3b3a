package execute

import (
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// permanentError matches the errors of Redis that do not go away with time. The probe knows another server's word for a missing command.
var permanentError = lazyre.New(`(?i)^-(ERR unknown (sub)?command|NOPERM )`)

// WaitRecord remembers how the waits of a run ended, so that hundreds of cases need not time out on the same hopeless wait. It is safe for
// concurrent use.
type WaitRecord struct {
	mu sync.Mutex
	// met holds the conditions that the target has ever reached. timeouts counts the waits that ran out, by condition and last answer.
	met      map[string]bool
	timeouts map[[2]string]int
	// gaps counts the waits in which two builds have agreed, but never reached the expected block. Its key is the gap: the words in which the answer
	// and the block differ. See [call.noteGap].
	gaps map[string]int
	// misses counts, for each step, how often a build has waited in vain for the step's whole limit. A count is negative once the build has got what
	// the step waits for.
	misses map[string]int
}

// enoughTimeouts is how often a wait must time out with the same answer before later waits for the same condition are cut short.
const enoughTimeouts = 3

func condition(st *scenario.Step) string {
	return strings.Join(st.Input, "\n") + "\n" + strings.Join(st.Expect, "\n")
}

// note records the end of a wait. A nil record keeps nothing.
func (w *WaitRecord) note(st *scenario.Step, seen []string, met bool) {
	if w == nil {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.met == nil {
		w.met, w.timeouts = map[string]bool{}, map[[2]string]int{}
	}
	if met {
		w.met[condition(st)] = true
	} else {
		w.timeouts[[2]string{condition(st), strings.Join(seen, "\n")}]++
	}
}

// hopeless reports whether a wait can end early. That is so if the server rejects the wait's query for good. It is also so if the server has never
// met the condition, and gave this same answer when several earlier waits timed out. settled says that the answer has been the same for minWait.
func (w *WaitRecord) hopeless(st *scenario.Step, seen []string, settled bool) bool {
	if w == nil {
		return false
	}
	if len(seen) == 1 && permanentError.MatchString(seen[0]) {
		return true
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	return settled && !w.met[condition(st)] && w.timeouts[[2]string{condition(st), strings.Join(seen, "\n")}] >= enoughTimeouts
}

// noteArrival records whether a build has got what a step waits for. place identifies the step; see [Lockstep.placeOf].
func (w *WaitRecord) noteArrival(place string, arrived bool) {
	if w == nil {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.misses == nil {
		w.misses = map[string]int{}
	}
	if arrived {
		w.misses[place] = -1
	} else if w.misses[place] >= 0 {
		w.misses[place]++
	}
}

// alwaysMisses reports whether a build has repeatedly failed to get what a step, which place identifies, waits for. The reruns of the case then need
// not wait as long.
func (w *WaitRecord) alwaysMisses(place string) bool {
	if w == nil {
		return false
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.misses[place] >= enoughTimeouts
}

// noteSent remembers the command whose reply a later step is to read.
func (c *call) noteSent(op *verb.Send) {
	if c.node.lastSent == nil {
		c.node.lastSent = map[string]string{}
	}
	delete(c.node.lastSent, c.Conn)
	if len(op.Commands) != 1 {
		return
	}
	if args, err := c.expandAll(op.Commands[0]); err == nil && len(args) > 0 {
		c.node.lastSent[c.Conn] = verb.CommandKind(args)
	}
}

// aboutClients matches the queries by which a case waits until a command has blocked or subscribed.
var aboutClients = lazyre.New(`(?i)clients|^(CLIENT|PUBSUB) `)

// unexecuted is for a wait that polls until a client has blocked or subscribed. If the target has already answered that it does not know that
// client's command, the wait is in vain, and unexecuted returns the command. Otherwise it returns "". n may be nil.
func (c *call) unexecuted(n *node) string {
	if n == nil || !c.side.underTest() || !slices.ContainsFunc(c.Step.Input, aboutClients.MatchString) {
		return ""
	}
	for _, name := range slices.Sorted(maps.Keys(n.lastSent)) {
		if conn := n.conns[name]; !conn.Closed() {
			if refusal := conn.UnreadError(); unknownCommand.MatchString(refusal) || c.side.server.NoCommand(n.lastSent[name], []string{refusal}) {
				return n.lastSent[name]
			}
		}
	}
	return ""
}

var unknownCommand = lazyre.New(`(?i)^-(ERR )?unknown (sub)?command`)
