package caserun

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/hazard/twin"
	"github.com/slotdiff/slotdiff/harness/answer/mask"
	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// Hazard returns the reason why a mutant must not run, or "".
func Hazard(c *scenario.Case, reference bugs.Detectors) string {
	switch {
	case escapesMask(c):
		return maskedElsewhere
	case writesToSnapshotChannel(c):
		return writeAfterSnapshot
	case slices.ContainsFunc(c.StepList(), func(st *scenario.Step) bool { return hugeSample.MatchString(st.Text()) }):
		return endlessSample
	case slices.ContainsFunc(c.StepList(), func(st *scenario.Step) bool { return setsDirectory.MatchString(st.Text()) }):
		return movesDirectory
	case sendsUnderTinyLimit(c):
		return linkClosedByTimer
	}
	if name := reference.Case(c); name != "" {
		return name
	}
	if name := twin.Judge(c); !bugs.IsSimulated(name) || reference.HoldsSimulated(name) {
		return name
	}
	return ""
}

// endlessSample holds back a request for ten million random members or more, with repetition. Any server would use up its memory.
const endlessSample = "endless-sample"

var hugeSample = lazyre.New(`(?i)\b(SRANDMEMBER|HRANDFIELD|ZRANDMEMBER) \S+ -\d{8}`)

// movesDirectory holds back a change of the working directory. A server that cannot write there fails the checks of nodes.conf by design.
const movesDirectory = "moves-directory"

var setsDirectory = lazyre.New(`(?i)\bCONFIG SET\b.* dir `)

// linkClosedByTimer holds back a packet for a node whose cluster-link-sendbuf-limit is so low that even an empty queue exceeds it. Every cron
// tick then closes all links, which races with the packet.
const linkClosedByTimer = "link-closed-by-timer"

var setsLinkLimit = lazyre.New(`(?i)\bcluster-link-sendbuf-limit[ =](\S+)`)

func sendsUnderTinyLimit(c *scenario.Case) bool {
	const emptyQueue = 48 // bytes
	tiny := false
	for _, st := range verb.Read(c) {
		if _, sends := st.Op.(*verb.SendPacket); sends && tiny {
			return true
		}
		if m := setsLinkLimit.FindStringSubmatch(st.Step.Text()); m != nil {
			limit, _ := strconv.Atoi(m[1])
			tiny = limit > 0 && limit < emptyQueue
		}
	}
	return false
}

// maskedElsewhere holds back a mutant in which a reply that needs a mask arrives as the reply to another command: inside EXEC, or after an
// unread reply.
const maskedElsewhere = "masked-elsewhere"

func escapesMask(c *scenario.Case) bool {
	type conn struct {
		queues bool // inside MULTI
		unread []string
		late   bool // a reply was read in place of a later command's
	}
	conns := map[string]*conn{}
	masked := func(what string) bool { return len(mask.ForKind(what)) > 0 }
	// Describe scans the entire case on every call, so it gets a copy with only the steps that matter here: the puppets.
	puppets := c.Clone()
	puppets.Keep(func(_ int, st *scenario.Step) bool { return st.Actor == "puppet" })
	for _, st := range c.Steps() {
		to := conns[st.Actor]
		if to == nil {
			to = &conn{}
			conns[st.Actor] = to
		}
		what, sent := strings.CutPrefix(verb.Describe(puppets, st), "send ")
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
			to.queues = !slices.Contains(st.Input, "EXEC")
		case "EXEC", "DISCARD", "RESET":
			to.queues = false
		}
	}
	return slices.ContainsFunc(slices.Collect(maps.Values(conns)), func(to *conn) bool { return to.late })
}

// writeAfterSnapshot holds back a write to a connection that has become the RDB channel of a slot migration. The server closes that
// connection when the snapshot is sent, so the write races with the close.
const writeAfterSnapshot = "write-after-snapshot"

func writesToSnapshotChannel(c *scenario.Case) bool {
	streaming := map[string]bool{}
	for _, st := range c.Steps() {
		switch words := strings.TrimPrefix(st.Text(), st.Actor+" "); {
		case words == "close":
			streaming[st.Actor] = false
		case streaming[st.Actor] && !strings.HasPrefix(words, "recv"):
			return true
		case slices.Contains(st.Expect, bugs.RDBChannel):
			streaming[st.Actor] = true
		}
	}
	return false
}
