// Package show explains a failing trace to a reader who has no slotdiff: as a page with a redis-cli transcript, and as a Python script.
//
// Invariant: the package only formats; it runs no server.
package show

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/harness/evidence/bugpage"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// expectations says what each check demands.
var expectations = map[record.Check]string{
	record.Crash:      "Every node keeps running.",
	record.Hang:       "Every node keeps answering.",
	record.Turns:      "Every node keeps answering in virtual time, as those of the reference do.",
	record.Logged:     "No node logs a sanitizer's report.",
	record.Replies:    "Each request gets exactly one well-formed reply. At the end, blocked clients are released with CLIENT UNBLOCK.",
	record.Blocked:    "A blocked client is served once its key is ready.",
	record.Clients:    "INFO counts no client after all have disconnected.",
	record.Converges:  "The nodes agree on who serves each slot, and each replica catches up.",
	record.Replicas:   "Once it has caught up, a replica has the same data as its master.",
	record.Restarts:   "A node loads the data that it had before.",
	record.Migrates:   "The new owner of the slot has the data that the old one had.",
	record.Placement:  "A node has only keys of its own slots.",
	record.Votes:      "A master votes once in an epoch, and a replica needs the votes of a majority.",
	record.Saved:      "A master saves a config epoch before it announces it.",
	record.LostWrites: "Every acknowledged write is still there.",
}

// Page describes a run with a violation.
func Page(res *drive.Result, v *record.Violation, s *drive.Server) *bugpage.Page {
	detail, more, _ := strings.Cut(v.Detail, "\n")
	p := &bugpage.Page{
		Setup: setupOf(&res.Trace.Setup), Arguments: bugpage.JoinArguments(bugpage.ArgumentsOf(s.Driver.Identity())), Steps: transcript(res),
		Expected: expectations[v.Check], Actual: v.Cause + ": " + detail, Stack: more,
	}
	if drive.IsOfFeed(v) {
		p.Expected = "A replica gets a snapshot in a form that it has announced, and then only commands."
	}
	if strings.Count(p.Steps, "\n") > bugpage.MaxLines { // the page will leave steps out
		p.Trigger = suspects(res, v)
	}
	if s.Lacks.Has(feature.RedisConf) {
		return p.Clipped()
	}
	p.Config = "cluster-enabled yes"
	for _, d := range s.StartDirectives(&res.Trace.Setup) {
		p.Config += "\n" + d[0] + " " + cmp.Or(d[1], `""`)
	}
	return p.Clipped()
}

func setupOf(s *trace.Setup) string {
	roles := map[trace.Role]string{
		trace.Master: "serves all slots", trace.Replica: "replicates it", trace.Other: "serves the rest", trace.Spare: "replicates that",
	}
	if s.Has(trace.Other) {
		roles[trace.Master] = "serves the slots 0 to 8191"
	}
	if s.FailsOver() {
		for _, shard := range s.Shards() {
			roles[shard.Master] = fmt.Sprintf("serves the slots %d to %d", shard.First, shard.Last)
		}
		roles[trace.Standby] = roles[trace.Spare]
	}
	var parts []string
	for _, n := range s.Nodes {
		part := fmt.Sprintf("%q %s", n, roles[n])
		if slices.Contains(s.Reference, n) {
			part += " and runs the reference's build"
		}
		parts = append(parts, part)
	}
	if s.TLS {
		parts = append(parts, "all connections use TLS")
	}
	if s.ShortIO {
		parts = append(parts, "reads and writes on sockets are often short, as on a slow network")
	}
	return "The node " + strings.Join(parts, "; ") + "."
}

// remarks has a sentence for each verb and check that is not a plain command. WHO stands for its actor, and NUMBER for its number.
var remarks = map[trace.Verb]string{
	trace.Queue:          "the next command is pipelined with the one after it",
	trace.Send:           "do not wait for the reply to the next command",
	trace.Tear:           "send only a part of the next command, and the rest with the one after it",
	trace.Inline:         "send the next command as a line of text, as telnet does",
	trace.Mute:           "WHO stops reading its replies",
	trace.Unmute:         "WHO reads its replies again",
	trace.Close:          "WHO disconnects",
	trace.Pause:          "kill -STOP WHO",
	trace.Resume:         "kill -CONT WHO",
	trace.Kill:           "kill -KILL WHO",
	trace.Truncate:       "kill -KILL WHO, and cut NUMBER bytes off its append-only file",
	trace.Restart:        "start WHO again",
	trace.Load:           "keep WHO busy from now on, as redis-benchmark -t ping -P 2000 -l does, and wait NUMBER ms",
	trace.Sleep:          "wait NUMBER ms",
	trace.Sync:           "wait until the replicas have caught up",
	trace.Open:           "mark slot 3300 as MIGRATING on its owner, and as IMPORTING on the other master",
	trace.Handover:       "move slot 3300 to the other master, as redis-cli --cluster reshard does",
	trace.Promote:        "have the topology hook promote WHO",
	trace.Migrate:        "have the topology hook move slot 3300 to the other master",
	trace.Reset:          "disconnect all clients, run FLUSHALL, and with an append-only file BGREWRITEAOF",
	trace.AfterReload:    "at the end, run DEBUG RELOAD, or with an append-only file DEBUG LOADAOF",
	trace.AfterMigration: "at the end, move slot 3300 to the other master with an atomic migration",
}

// transcript renders a run as a redis-cli session. The prompt is "master>", or "master/c1>" if the node has several connections.
func transcript(res *drive.Result) string {
	replies, calls := map[int][]byte{}, map[string][][]string{}
	for _, c := range res.Clients {
		maps.Copy(replies, c.Replies)
	}
	firstConn, several := map[trace.Role]string{}, map[trace.Role]bool{}
	for _, s := range res.Trace.Steps {
		firstConn[s.Node] = cmp.Or(firstConn[s.Node], s.Conn)
		several[s.Node] = several[s.Node] || s.Conn != "" && s.Conn != firstConn[s.Node]
	}
	var lines []string
	for i, s := range res.Trace.Steps {
		who, args := string(s.Node), spelled(s.Args)
		if several[s.Node] {
			who = s.Actor()
		}
		if remark := remarkOn(&s); remark != "" {
			lines = append(lines, "# "+strings.ReplaceAll(strings.ReplaceAll(remark, "NUMBER", strconv.Itoa(s.N)), "WHO", who))
		}
		switch {
		case s.Verb == trace.Call:
			calls[who] = append(calls[who], args)
			continue
		case s.Verb == trace.Eval:
			args, calls[who] = trace.Script(&s, calls[who]), nil
		case !s.IsCommand():
			continue
		}
		lines = append(lines, who+"> "+trace.Words(args...))
		if replies[i+1] == nil {
			continue
		}
		if reply, err := resp.NewReader(bytes.NewReader(replies[i+1]), resp.Limits{}).Read(); err == nil {
			lines = append(lines, client.CLILines(reply)...)
		}
	}
	return strings.Join(lines, "\n")
}

func remarkOn(s *trace.Step) string {
	switch {
	case s.Verb == trace.Await:
		return "repeat the next command for up to NUMBER ms, until its reply has " + s.Until
	case s.Verb == trace.Garble:
		return "WHO sends the bytes " + strconv.Quote(trace.Garbage[s.Args[0]])
	case s.Verb != trace.Check:
		return remarks[s.Verb]
	case s.Args[0] == trace.AfterRestart:
		return "at the end, shut the master down, and start it again from its files"
	}
	return remarks[trace.Verb(s.Args[0])]
}

var placeholders = map[trace.Placeholder]string{
	trace.NodeID: "<id-of-%s>", trace.Port: "<port-of-%s>", trace.BusPort: "<bus-port-of-%s>", trace.Addr: "<address-of-%s>",
	trace.ClientID: "<client-id-of-%s>", trace.Reply: "<reply-to-%s>", trace.Millis: "<now-in-ms+%s>", trace.Seconds: "<now-in-seconds+%s>",
	trace.Bytes: "<%s-bytes>", trace.Info: "<%s-of-the-last-INFO>",
}

func spelled(args []string) []string {
	out := slices.Clone(args)
	for i, arg := range args {
		if p, operand := trace.Cut(arg); p != "" {
			out[i] = fmt.Sprintf(placeholders[p], operand)
		}
	}
	return out
}
