package plan

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/oracle"
)

// Reusable reports whether a case can run on a server that earlier cases have used: it has one node, and is unlikely to read or leave any state
// that outlives a reset of that server. A wrong guess costs a second run, not a wrong verdict.
func Reusable(c *verb.Case, t *Traits) bool {
	needs, err := Capabilities(c)
	declared := len(c.Header.Needs) > 1 || len(c.Header.Needs) == 1 && !verb.NeedsTLS(c.Case)
	if err != nil || declared || needs&^(oracle.CapConf|oracle.CapFresh) != 0 || t.GoesDownAgain || t.Mixed || c.Header.Login != nil {
		return false
	}
	return !slices.ContainsFunc(c.Steps, outlivesReset)
}

// keptByReset lists the commands, subcommands and words in the names of redis.conf directives that concern state which CLUSTER RESET does not
// clear.
var keptByReset = []string{
	"SYNC", "PSYNC", "REPLCONF", "MIGRATION", "SYNCSLOTS", // replication offsets
	"FUNCTION", "SCRIPT", "EVALSHA", "ACL", "PAUSE", "APPENDONLY", "BGSAVE", "BGREWRITEAOF", "SHUTDOWN",
	"SLOWLOG", "LATENCY", "MEMORY", "MONITOR", // statistics
}

// outlivesReset reports whether a step is about state that CLUSTER RESET keeps.
func outlivesReset(st *verb.Reading) bool {
	switch op := st.Op.(type) {
	case *verb.StartNode:
		if slices.ContainsFunc(op.Directives, func(d verb.Directive) bool { return hasTerm(d.Key, keptByReset) }) {
			return true
		}
	case *verb.Columns, *verb.Preload: // they load scripts, and set directives or users
		return true
	case *verb.Inject: // it leaves a secret and a list of forgotten nodes in the server
		return true
	case *verb.StartPuppet:
		if hasExtensions(op.Fields, nil) {
			return true
		}
	case *verb.Set:
		return hasExtensions(op.Fields, nil)
	case *verb.SendPacket:
		return hasExtensions(op.Fields, op.Lines)
	case *verb.Reply:
		return hasExtensions(op.Fields, op.Lines)
	}
	return usesFreePort(st) || // the case may change the port, by which the harness finds the server
		meetsItself(st) || sends(st, "INFO", "CLIENT LIST", "CLIENT KILL") || mentions(st, keptByReset...)
}

// hasExtensions reports whether the fields and lines of a packet may announce that its sender supports extensions.
func hasExtensions(fields []scenario.Word, lines []string) bool {
	return slices.ContainsFunc(lines, func(line string) bool { return strings.HasPrefix(strings.TrimSpace(line), "ext ") }) ||
		slices.ContainsFunc(fields, func(w scenario.Word) bool {
			key, _, _ := w.KeyValue()
			return key == "mflags"
		})
}

// meetsItself reports whether a step tells a node to meet its own address. The node has then seen a packet with extensions, which a reset does not
// undo.
func meetsItself(st *verb.Reading) bool {
	op, is := st.Op.(*verb.Command)
	return is && sends(st, "CLUSTER MEET") && len(op.Words) > 2 &&
		slices.ContainsFunc(op.Words[2].Parts, func(p scenario.Part) bool { return p.Ref.Name == st.Actor })
}
