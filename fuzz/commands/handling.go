package commands

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/varies"
)

// handling says how a command is used in a stream. Every command of the table is asked for its route (with keys that
// are not served here), its arity and its keys; the ways are about running it.
type handling struct {
	run     bool   // the plain way: run with arguments of its tree
	scene   bool   // only scenes of the generator run it, because it changes what a connection or the table is
	reason  string // why it is not run at all; empty when run or scene is set
	order   bool   // the reply's elements come in no particular order
	clock   bool   // the reply has what is left of a time, or a moment made from it
	elapsed bool   // the reply tells how long ago something was
}

// scenes are the commands that change the connection, the transaction or the slot table: the generator
// knows where each may stand.
var scenes = []string{
	"multi", "exec", "discard", "watch", "unwatch", "asking", "readonly", "readwrite", "hello", "reset",
	"eval", "eval_ro", "evalsha", "evalsha_ro", "fcall", "fcall_ro", "script|load", "script|exists", "function|load",
	"subscribe", "ssubscribe", "psubscribe", "unsubscribe", "sunsubscribe", "punsubscribe",
	"cluster|addslots", "cluster|addslotsrange", "cluster|delslots", "cluster|delslotsrange", "cluster|flushslots",
	"cluster|setslot", "cluster|bumpepoch", "cluster|nodes", "cluster|info", "cluster|slots", "cluster|shards",
	"cluster|getkeysinslot", "config|get", "command|getkeys", "command|getkeysandflags", "flushall", "flushdb",
}

// comparableCommands are commands that would be refused for their flags and tips, but are comparable.
var comparableCommands = []string{
	"acl|cat", "acl|whoami", "acl|users", "cluster|countkeysinslot", "cluster|keyslot", "cluster|myid", "cluster|links",
	"cluster|count-failure-reports", "cluster|replicas", "cluster|slaves", "ttl", "pttl", "httl", "hpttl",
	"keys", "client|getname", "client|setname", "client|setinfo", "client|getredir", "client|caching",
	"client|no-evict", "client|no-touch", "client|unblock", "restore", "restore-asking", "swapdb", "role",
	"xadd", "xautoclaim", "xclaim", "xtrim", "xpending", "xinfo|consumers",
}

// handlingOf decides by name first (package fuzz/varies has the reasons), then by what the table says of the command.
func handlingOf(c *command) (w handling) {
	w.order = slices.Contains(c.Tips, "nondeterministic_output_order") || varies.In(c.Name)&varies.Unordered != 0
	w.clock, w.elapsed = varies.In(c.Name)&varies.Span != 0, varies.In(c.Name)&varies.Ago != 0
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
		w.reason = "the table says admin: it is about the server, not the cluster"
	case slices.Contains(c.Flags, "pubsub") && !slices.Contains([]string{"publish", "spublish"}, c.Name):
		w.reason = "a listing of subscribers, in no order"
	case strings.HasSuffix(c.Name, "|help"):
		w.reason = "a text that never changes; fixtures/commands has it"
	case slices.Contains(c.Categories, "@dangerous") && !c.keyed:
		w.reason = "the table says dangerous, and it has no keys"
	default:
		w.run = true
	}
	return w
}

// Refusal is one command that no stream runs.
type Refusal struct{ Command, Reason string }

// Refusals lists what is not run, with the reasons, in the order of the table.
func Refusals() []Refusal {
	var out []Refusal
	for _, c := range loadCatalog().all {
		if c.handling.reason != "" {
			out = append(out, Refusal{c.Name, c.handling.reason})
		}
	}
	return out
}
