// Package varies is the table of what Redis answers differently from run to run, and of what stops a server or takes a connection over,
// each with its reason. The engines that send commands read it: what one of them has learnt, the others know.
//
// What a mask hides stands in package harness/mask.
//
// This package is an implementation detail of slotdiff and is not meant for import.
package varies

// Engine is a set of engines.
type Engine uint8

// The engines that send commands.
const (
	// Streams is fuzz commands: thousands of commands on one connection, whose answers are compared byte for byte.
	Streams Engine = 1 << iota
	// Cases is fuzz cases: changed steps of recorded cases, whose answers are masked.
	Cases
	// CasesWhole is fuzz cases, but only where a command asks for all that there is.
	CasesWhole
)

// entry is a command that some engines do not send.
type entry struct {
	name   string // as in the table of Redis: "cluster|forget"
	not    Engine // that do not send it
	reason string
}

var entries = []entry{
	// What ends a server, stops it or takes a connection over.
	{"shutdown", Streams | Cases, "ends the server"},
	{"debug|segfault", Streams | Cases, "ends the server"},
	{"debug|panic", Streams | Cases, "ends the server"},
	{"debug|assert", Streams | Cases, "ends the server"},
	{"debug|oom", Streams | Cases, "ends the server"},
	{"debug|restart", Streams | Cases, "ends the server and starts another"},
	{"debug|crash-and-recover", Streams | Cases, "ends the server and starts another"},
	{"debug|sleep", Streams | Cases, "stops the server"},
	{"debug|loop", Streams | Cases, "stops the server"},
	{"debug|populate", Streams | Cases, "may take longer than a case"},
	{"client|pause", Streams | Cases, "stops the server"},
	{"monitor", Streams | Cases, "its lines come at no fixed place in the stream"},
	{"psync", Streams | Cases, "takes the connection over"},
	{"replconf", Streams | Cases, "takes the connection over"},
	{"sync", Streams | Cases, "takes the connection over"},
	{"cluster|syncslots", Streams, "internal: it ends the connection; fuzz cases sends it"},
	{"quit", Streams, "ends the connection"},
	{"script|debug", Streams, "takes the connection over"},
	{"client|reply", Streams, "takes away the replies that are compared"},
	{"auth", Streams, "8.6 does not answer a failed AUTH behind a reply that is not yet written, see docs/findings.md"},
	{"acl|setuser", Streams, "a user without permissions ends the episode; cases/mode and cases/redirect cover users"},
	{"restore", Cases, "the server believes what a changed payload says"},
	{"restore-asking", Cases, "the server believes what a changed payload says"},
	{"config|rewrite", Streams | Cases, "writes the file that the server starts from"},
	{"cluster|saveconfig", Streams, "writes a file; cases/cluster cover it"},
	{"migrate", Streams, "connects to another server"},
	{"cluster|meet", Streams, "makes nodes of addresses that nobody has"},

	// What is chance, or the server's own.
	{"debug|internal_secret", Streams | Cases, "its answer is chance"},
	{"acl|genpass", Streams | Cases, "its answer is chance"},
	{"lolwut", Streams, "its answer is chance"},
	{"memory|usage", Streams, "bytes of an allocator"},
	{"object|freq", Streams, "an estimate"},
	{"function|stats", Streams, "lists engines with counts of memory"},
	{"info", CasesWhole, "tells of the server's own memory, threads and event loop"},

	// What a clock decides.
	{"acl|log", Streams, "shows ages"},
	{"client|tracking", Streams, "its pushes come at no fixed place in the stream"},
	{"cluster|failover", Streams, "elections take their time; cases/failover cover it"},
	{"cluster|migration", Streams, "tasks run by themselves; a scene asks for what begins none"},
	{"wait", Streams, "counts replicas, of which there are none, until its time is over"},
	{"waitaof", Streams, "waits for a disk"},

	// What never changes, or comes in the order of a hash table.
	{"command", Streams | CasesWhole, "a quarter of a megabyte that never changes, in no order; fixtures/commands has it"},
	{"command|docs", Streams | CasesWhole, "half a megabyte that never changes, in no order; fixtures/commands has it"},
	{"command|list", Streams | CasesWhole, "long, in no order, and never changes"},
	{"command|info", Streams, "without names a quarter of a megabyte; a scene asks for some"},
	{"function|list", Streams, "functions come in the order of a hash table, inside of others"},
	{"script|kill", Streams, "there is never a running script"},

	// What the topology of streams has no room for.
	{"cluster|forget", Streams, "the topology has no node to spare; cases/cluster cover it"},
	{"cluster|replicate", Streams, "would start a replication link; cases/cluster cover it"},
	{"cluster|reset", Streams, "ends the topology; cases/cluster cover it"},
	{"cluster|set-config-epoch", Streams, "an epoch of one's choice makes collisions, which random ids decide; cases/epoch cover it"},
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

// NotSent says why an engine does not send a command; "": it does. The name is in small letters, with its subcommand behind a bar.
func NotSent(e Engine, name string) (reason string) {
	if x := byName[name]; x != nil && x.not&e != 0 {
		return x.reason
	}
	return ""
}
