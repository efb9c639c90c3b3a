package commands

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/varies"
)

// handling says whether streams execute a command. The routing, arity and keys of every command are compared regardless.
type handling struct {
	run    bool   // it is executed with arguments from its tree
	scene  bool   // only scenes execute it, because it changes the state of a connection or the slot table
	reason string // why it is never executed; empty if run or scene is set
}

// scenes are the commands that change the connection, the transaction or the slot table. The generator decides where each may appear.
var scenes = []string{
	"multi", "exec", "discard", "watch", "unwatch", "asking", "readonly", "readwrite", "hello", "reset",
	"eval", "eval_ro", "evalsha", "evalsha_ro", "fcall", "fcall_ro", "script|load", "script|exists", "function|load",
	"subscribe", "ssubscribe", "psubscribe", "unsubscribe", "sunsubscribe", "punsubscribe",
	"cluster|addslots", "cluster|addslotsrange", "cluster|delslots", "cluster|delslotsrange", "cluster|flushslots",
	"cluster|setslot", "cluster|bumpepoch", "cluster|nodes", "cluster|info", "cluster|slots", "cluster|shards",
	"cluster|getkeysinslot", "config|get", "command|getkeys", "command|getkeysandflags", "flushall", "flushdb",
}

// comparableCommands are executed although their flags or tips would exclude them.
var comparableCommands = []string{
	"acl|cat", "acl|whoami", "acl|users", "cluster|countkeysinslot", "cluster|keyslot", "cluster|myid", "cluster|links",
	"cluster|count-failure-reports", "cluster|replicas", "cluster|slaves", "ttl", "pttl", "httl", "hpttl",
	"keys", "client|getname", "client|setname", "client|setinfo", "client|getredir", "client|caching",
	"client|no-evict", "client|no-touch", "client|unblock", "restore", "restore-asking", "swapdb", "role",
	"xadd", "xautoclaim", "xclaim", "xtrim", "xpending", "xinfo|consumers",
}

// handlingOf decides by name first (package fuzz/varies has the reasons), then by the command's flags and tips.
func handlingOf(c *command) (w handling) {
	if w.reason = varies.NotSent(varies.Streams, strings.ToLower(c.Name)); w.reason != "" {
		return w
	}
	if slices.Contains(scenes, c.Name) {
		w.scene = true
		return w
	}
	if slices.Contains(comparableCommands, c.Name) {
		w.run = true
		return w
	}
	switch {
	case slices.Contains(c.Tips, "nondeterministic_output"):
		w.reason = "the table says nondeterministic_output"
	case slices.Contains(c.Flags, "admin"):
		w.reason = "it is an admin command, about the server and not the cluster"
	case slices.Contains(c.Flags, "pubsub") && !slices.Contains([]string{"publish", "spublish"}, c.Name):
		w.reason = "it lists subscribers in no particular order"
	case strings.HasSuffix(c.Name, "|help"):
		w.reason = "its text never changes, and fixtures/commands has it"
	case slices.Contains(c.Categories, "@dangerous") && !c.keyed:
		w.reason = "the table says dangerous, and it has no keys"
	default:
		w.run = true
	}
	return w
}

// Refusal is a command that streams never execute.
type Refusal struct{ Command, Reason string }

// Refusals lists the commands that are never executed, in the order of the table.
func Refusals() []Refusal {
	var out []Refusal
	for _, c := range loadCatalog().all {
		if c.handling.reason != "" {
			out = append(out, Refusal{c.Name, c.handling.reason})
		}
	}
	return out
}
