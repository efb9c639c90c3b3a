// Package varies lists the replies of Redis that differ from run to run, and the commands that stop a server or take over a connection,
// each with its reason. All engines that send commands share it. Fields that a mask hides are in package harness/mask.
//
// This package is an implementation detail of slotdiff and is not meant for import.
package varies

// Engine is a set of engines.
type Engine uint8

// These are the engines that send commands.
const (
	// Streams is fuzz commands, which compares thousands of pipelined replies byte for byte.
	Streams Engine = 1 << iota
	// Cases is fuzz cases, which mutates recorded cases and masks the replies.
	Cases
	// CasesComplete is fuzz cases, but only for a call without arguments that narrow the reply.
	CasesComplete
)

// CasesWhole is the former name of [CasesComplete].
//
// Deprecated: Use [CasesComplete].
const CasesWhole = CasesComplete

// entry is a command that some engines do not send.
type entry struct {
	name   string // as in Redis's command table: "cluster|forget"
	not    Engine // the engines that do not send it
	reason string
}

var entries = []entry{
	// These end a server, stall it or take over a connection.
	{"shutdown", Streams | Cases, "ends the server"},
	{"debug|segfault", Streams | Cases, "ends the server"},
	{"debug|panic", Streams | Cases, "ends the server"},
	{"debug|assert", Streams | Cases, "ends the server"},
	{"debug|oom", Streams | Cases, "ends the server"},
	{"debug|restart", Streams | Cases, "ends the server and starts another"},
	{"debug|crash-and-recover", Streams | Cases, "ends the server and starts another"},
	{"debug|sleep", Streams | Cases, "stalls the server"},
	{"debug|loop", Streams | Cases, "stalls the server"},
	{"debug|populate", Streams | Cases, "may take longer than a case"},
	{"memory|purge", Streams, "stalls a server with a garbage collector"},
	{"client|pause", Streams | Cases, "stalls the server"},
	{"monitor", Streams | Cases, "its lines come at no fixed place in the stream"},
	{"psync", Streams | Cases, "takes over the connection"},
	{"replconf", Streams | Cases, "takes over the connection"},
	{"sync", Streams | Cases, "takes over the connection"},
	{"cluster|syncslots", Streams, "internal: it ends the connection; fuzz cases sends it"},
	{"quit", Streams, "ends the connection"},
	{"script|debug", Streams, "takes over the connection"},
	{"client|reply", Streams, "takes away the replies that are compared"},
	{"auth", Streams, "8.6 does not answer a failed AUTH after a reply that is not yet written; see docs/reference/findings.md"},
	{"acl|setuser", Streams, "a user without permissions ends the episode; cases/mode and cases/redirect cover users"},
	{"restore", Cases, "the server trusts a mutated payload"},
	{"restore-asking", Cases, "the server trusts a mutated payload"},
	{"config|rewrite", Streams | Cases, "writes the file that the server starts from"},
	{"cluster|saveconfig", Streams, "writes a file; cases/cluster cover it"},
	{"migrate", Streams, "connects to another server"},
	{"cluster|meet", Streams, "adds nodes at addresses that do not exist"},

	// These have random replies, or describe the server's internals.
	{"debug|internal_secret", Streams | Cases, "its reply is random"},
	{"acl|genpass", Streams | Cases, "its reply is random"},
	{"lolwut", Streams, "its reply is random"},
	{"vlinks", Streams, "its reply has a random number of levels"},
	{"memory|usage", Streams, "it depends on the allocator"},
	{"object|freq", Streams, "it is an estimate"},
	{"function|stats", Streams, "lists engines with counts of memory"},
	{"info", CasesComplete, "describes the server's own memory, threads and event loop"},

	// These depend on the clock.
	{"acl|log", Streams, "shows ages"},
	{"client|tracking", Streams, "its pushes come at no fixed place in the stream"},
	{"cluster|failover", Streams, "elections take their time; cases/failover cover it"},
	{"cluster|migration", Streams, "tasks continue on their own; a scene sends calls that start none"},
	{"wait", Streams, "counts replicas, of which there are none, until it times out"},
	{"waitaof", Streams, "waits for a disk"},

	// These never change, or come in hash table order.
	{"command", Streams | CasesComplete, "a quarter of a megabyte that never changes, in no order; fixtures/commands has it"},
	{"command|docs", Streams | CasesComplete, "half a megabyte that never changes, in no order; fixtures/commands has it"},
	{"command|list", Streams | CasesComplete, "long, in no order, and never changes"},
	{"command|info", Streams, "without names a quarter of a megabyte; a scene asks for some"},
	{"function|list", Streams, "functions come in hash table order, in nested replies"},
	{"function|dump", Cases, "libraries come in hash table order, in one payload"},
	{"script|kill", Streams, "there is never a running script"},

	// These do not fit the topology of streams.
	{"cluster|forget", Streams, "the topology has no node to spare; cases/cluster cover it"},
	{"cluster|replicate", Streams, "would start a replication link; cases/cluster cover it"},
	{"cluster|reset", Streams, "ends the topology; cases/cluster cover it"},
	{"cluster|set-config-epoch", Streams, "a chosen epoch causes collisions, which random ids decide; cases/epoch cover it"},
}

var byName = func() map[string]*entry {
	m := map[string]*entry{}
	for i := range entries {
		if m[entries[i].name] != nil {
			panic("varies: " + entries[i].name + " stands twice")
		}
		m[entries[i].name] = &entries[i]
	}
	return m
}()

// NotSent returns why an engine does not send a command, or "" if it does. The name is in lower case, with a bar before a subcommand.
func NotSent(e Engine, name string) (reason string) {
	if x := byName[name]; x != nil && x.not&e != 0 {
		return x.reason
	}
	return ""
}
