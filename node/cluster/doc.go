// Package cluster is the core of a Redis Cluster node: who is in the cluster, who owns which
// slot, who is failing, whether the cluster is up, and where a command must go.
//
// It is a deterministic state machine. Every input is an [Event], passed to [Node.Step] with the time. Every output is in [Ready], which
// [Node.Ready] drains and a driver performs in field order. The same events give the same effects, because the core has no clock, sockets,
// files, locks or log, and [Config.Rand] is its only random source.
//
// A driver is a loop of this shape:
//
//	for {
//		wait until an event or until NextTick
//		n.Step(now, event)          // once for each event that is there
//		rd := n.Ready()             // also runs what Redis defers to beforeSleep
//		persist, perform data operations, close, dial, send, answer: in this order
//	}
//
// What the core does with a packet follows cluster_legacy.c of Redis 8.6.3 step by step, and each block names the function that it mirrors.
// Where real Redis would read out of bounds, loop forever or corrupt its own table, the core ignores the offending entry and says so with a
// [Mark] that names the rule ([Unsafe]).
//
// The core holds no keys: facts about the keyspace come in with requests and [Report], and effects on it go out as [DataOp]. It has no
// sockets: links are numbers, and frames are bytes.
package cluster
