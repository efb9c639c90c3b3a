// Package asm implements atomic slot migration as a state machine: a node hands entire slots to another while clients
// keep using them.
//
// The destination imports. It opens two connections to the source: the snapshot channel carries the slots' keys as commands, and the main
// channel carries later writes. When the destination has nearly caught up, the source pauses writes, sends the rest and marks the end of
// the stream. The destination then claims the slots in the cluster, and the source releases them when it learns of the claim.
//
//	import.go   the destination's side
//	migrate.go  the source's side
//	trim.go     the keys of slots that a node no longer owns, or never came to own
//	replica.go  what a replica knows of its master's task, so that it can clean up after a failover
//
// A [Manager] has no sockets, clock, goroutines or keys. Events come in as method calls with the time, and effects go out through
// [Manager.Effects], to be performed in order. It queries the surrounding node through [Node]. States, texts and timeouts are those of
// cluster_asm.c of Redis 8.6.3, and comments name the functions that the code mirrors.
package asm
