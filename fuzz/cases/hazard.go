package cases

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/twin"
	"github.com/slotdiff/slotdiff/harness/mask"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// hazard names why a mutant must not run, or returns "".
func hazard(c *scenario.Case) string {
	if escapesMask(c) {
		return maskedElsewhere
	}
	if name := commandBug(c); name != "" {
		return name
	}
	return twin.Judge(c)
}

// maskedElsewhere holds back a mutant in which a reply that needs a mask arrives as the reply to another command: inside EXEC, or after an
// unread reply.
const maskedElsewhere = "masked-elsewhere"

func escapesMask(c *scenario.Case) bool {
	type conn struct {
		queues bool // MULTI
		unread []string
		late   bool // a reply was read in place of a later command's
	}
	conns := map[string]*conn{}
	masked := func(what string) bool { return len(mask.ForKind(what)) > 0 }
	for _, st := range c.Steps() {
		to := conns[st.Actor]
		if to == nil {
			to = &conn{}
			conns[st.Actor] = to
		}
		what, sent := strings.CutPrefix(runner.Describe(c, st), "send ")
		switch {
		case strings.HasPrefix(what, "recv"):
			to.unread = to.unread[min(1, len(to.unread)):]
			continue
		case sent:
			to.unread = append(to.unread, what)
		case len(to.unread) > 0:
			to.late = to.late || masked(what) || slices.ContainsFunc(to.unread, masked)
		}
		if masked(what) && (to.queues || to.late) {
			return true
		}
		switch what {
		case "MULTI":
			to.queues = true
		case "EXEC", "DISCARD", "RESET":
			to.queues = false
		}
	}
	return slices.ContainsFunc(slices.Collect(maps.Values(conns)), func(to *conn) bool { return to.late })
}

// taskByClock names a difference in the start time or progress of a slot migration.
const taskByClock = "migration-by-clock"

// showsMigrationTask reports whether a run ended at CLUSTER MIGRATION STATUS while the oracle had a task.
func showsMigrationTask(res *verdict.Result) bool {
	_, command, _ := strings.Cut(strings.ToUpper(lastStep(res).Text), " ")
	return strings.HasPrefix(command, "CLUSTER MIGRATION STATUS") &&
		slices.ContainsFunc(res.Steps[:len(res.Steps)-1], func(st verdict.Step) bool { return oracleSaid(st, `"<task>"`) })
}

func oracleSaid(st verdict.Step, line string) bool {
	return st.Oracle != nil && slices.Equal(st.Oracle.Lines, []string{line})
}

// writeAfterSnapshot names a difference on a connection that was written to after it became the RDB channel of a slot migration. The server
// closes that connection when the snapshot is sent, so the write races with the close.
const writeAfterSnapshot = "write-after-snapshot"

// writesToSnapshotChannel reports whether a run ended on such a connection.
func writesToSnapshotChannel(res *verdict.Result) bool {
	conn, _, _ := strings.Cut(lastStep(res).Text, " ")
	streaming := false
	for _, st := range res.Steps {
		words, same := strings.CutPrefix(st.Text, conn+" ")
		switch {
		case !same:
		case words == "close":
			streaming = false
		case streaming && !strings.HasPrefix(words, "recv"):
			return true
		case oracleSaid(st, "+SLOTSSNAPSHOT"):
			streaming = true
		}
	}
	return false
}

// replyOnMainChannel names a difference after a command on the main channel of a slot migration whose snapshot has not begun. Redis does
// not send the reply, and the stream of writes stalls behind it.
const replyOnMainChannel = "reply-on-main-channel"

// repliesOnMainChannel reports whether a run had such a command. An acknowledgment has no reply, so it does not count.
func repliesOnMainChannel(res *verdict.Result) bool {
	waiting := "" // the main channel, until the snapshot begins
	for _, st := range res.Steps {
		conn, words, _ := strings.Cut(st.Text, " ")
		switch {
		case oracleSaid(st, "+RDBCHANNELSYNCSLOTS"):
			waiting = conn
		case oracleSaid(st, "+SLOTSSNAPSHOT"), conn == waiting && strings.HasPrefix(words, "close"):
			waiting = ""
		case conn == waiting && !strings.HasPrefix(words, "recv") && !strings.Contains(words, "SYNCSLOTS ACK"):
			return true
		}
	}
	return false
}

// replyInStream names a difference after a scripted source has sent a reply where only commands may follow. Redis takes it for an inline
// command from a master, stops reading, and leaves the connection open.
const replyInStream = "reply-in-stream"

// repliesInStream reports whether a run had such a reply.
func repliesInStream(res *verdict.Result) bool {
	streaming := map[string]bool{}
	for _, st := range res.Steps {
		conn, words, _ := strings.Cut(st.Text, " ")
		reply, answers := strings.CutPrefix(words, "answer ")
		switch reply = strings.TrimPrefix(reply, `"`); {
		case !answers:
			streaming[conn] = streaming[conn] && !strings.HasPrefix(words, "accept")
		case streaming[conn] && strings.IndexAny(reply, "+-") == 0:
			return true
		case reply == "+SLOTSSNAPSHOT" || reply == "+RDBCHANNELSYNCSLOTS":
			streaming[conn] = true
		}
	}
	return false
}

var drawsMembers = regexp.MustCompile(`(?i)^\S+ (SPOP|SRANDMEMBER|HRANDFIELD|ZRANDMEMBER) `)

// drawsInAnotherOrder reports whether a run ended at a random draw in which both sides returned the same members. With two or three
// members, Redis can repeat its order by chance in all reruns.
func drawsInAnotherOrder(res *verdict.Result) bool {
	st := lastStep(res)
	sorted := func(a *verdict.Answer) []string { return slices.Sorted(slices.Values(a.Lines)) }
	return drawsMembers.MatchString(st.Text) && st.Oracle != nil && st.Target != nil && slices.Equal(sorted(st.Oracle), sorted(st.Target))
}
