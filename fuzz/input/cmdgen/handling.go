package cmdgen

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/input/varies"
)

// Handling says whether streams execute a command. The routing, arity and keys of every command are compared regardless.
type Handling struct {
	Run    bool   // it is executed with arguments from its tree
	Scene  bool   // only scenes execute it, because it changes the state of a connection or the slot table
	Reason string // why it is never executed; empty if Run or Scene is set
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

// handlingOf decides by name first (package fuzz/input/varies has the reasons), then by the command's flags and tips.
func handlingOf(c *Command) (w Handling) {
	switch reason := varies.NotSent(varies.Streams, c.LowerName()); {
	case reason != "":
		w.Reason = reason
	case slices.Contains(scenes, c.Name):
		w.Scene = true
	case slices.Contains(comparableCommands, c.Name):
		w.Run = true
	case slices.Contains(c.Tips, "nondeterministic_output"):
		w.Reason = "the table says nondeterministic_output"
	case slices.Contains(c.Flags, "admin"):
		w.Reason = "it is an admin command, about the server and not the cluster"
	case slices.Contains(c.Flags, "pubsub") && !slices.Contains([]string{"publish", "spublish"}, c.Name):
		w.Reason = "it lists subscribers in no particular order"
	case strings.HasSuffix(c.Name, "|help"):
		w.Reason = "its text never changes, and fixtures/commands has it"
	case slices.Contains(c.Categories, "@dangerous") && !c.Keyed:
		w.Reason = "the table says dangerous, and it has no keys"
	default:
		w.Run = true
	}
	return w
}
