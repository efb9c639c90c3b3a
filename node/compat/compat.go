// Package compat lists the values that the bundled node reports as Redis would although they are not true of a Go process, and holds their
// constants. The list in docs/generated/imitations.md is generated from it. Every other value that the node reports is measured or counted.
package compat

// The identity that clients see.
const (
	Product = "redis"
	Version = "8.6.3"
	// Module is the name of the module to which Redis's command table assigns the vector set commands.
	Module = "vectorset"
)

// The memory that Redis needs for a client, in bytes.
const (
	Client         = 1280     // sizeof(client)
	QueryBuffer    = 20474    // the usable size of a new query buffer
	ReplyBuffer    = 16 << 10 // PROTO_REPLY_CHUNK_BYTES
	IdleReply      = 1 << 10  // PROTO_REPLY_MIN_BYTES, to which the reply buffer of an idle client shrinks
	ReplyBlock     = 20504    // each further block of replies
	ReplyBlockRoom = 20456    // the usable part of a block
	QueuedCommand  = 32       // a command in a transaction, without its arguments
	WatchedKey     = 32       // without its name
	TrackedPrefix  = 64
)

// ReplyPeakReset is how long a client is idle before its reply buffer shrinks, in ms (REPLY_BUFFER_DEFAULT_PEAK_RESET_TIME).
const ReplyPeakReset = 5000

// The memory that Redis needs for an idle cluster-bus link, in bytes.
const (
	LinkQueue  = 48   // sizeof(list)
	LinkBuffer = 1024 // RCVBUF_INIT_LEN
)

// Imitation is one thing that the node reports as Redis would.
type Imitation struct{ Where, What, Why string }

// Imitations is the complete list.
var Imitations = []Imitation{
	{
		"`HELLO`, `INFO server`, `LOLWUT`, RDB files, log lines",
		"the product `" + Product + "` and the version " + Version + "; `redis_build_id` is `slotnode`",
		"Clients choose features by version, and scripts wait for Redis's log lines.",
	},
	{
		"`COMMAND`, `COMMAND DOCS`, `ACL CAT`",
		"Redis's command table, including the commands of `" + Module + "`, which are routed and then refused",
		"Cluster clients take key positions from it.",
	},
	{
		"`qbuf-free`, `rbs`, `rbp`, `obl`, `oll`, `omem`, `multi-mem` and `tot-mem` in `CLIENT LIST`; `mem_clients_normal`",
		"the real number of waiting bytes, in the buffers that Redis would allocate for them",
		"`client-output-buffer-limit` and `maxmemory-clients` then disconnect the same clients as in Redis.",
	},
	{
		"`send-buffer-allocated` and `send-buffer-used` in `CLUSTER LINKS`; `mem_cluster_links`",
		"the real number of waiting bytes, plus the size of an idle link in Redis",
		"Redis never reports 0, and its tests compare these figures.",
	},
	{
		"`MEMORY USAGE`, `memory-bytes` in `CLUSTER SLOT-STATS`, the memory histograms of `INFO keysizes`, `DEBUG SDSLEN`",
		"the size that the key would have in Redis with jemalloc; `used_memory` is the real Go heap",
		"Go does not report the size of one value.",
	},
	{
		"`OBJECT ENCODING`, `OBJECT REFCOUNT`, `DEBUG OBJECT`",
		"the encoding and the list nodes that the value would have in Redis",
		"They decide the order of elements in replies and the bytes of `DUMP`.",
	},
}
