// Package asm is atomic slot migration as a state machine: a node gives whole slots to another one while clients go on to use them.
//
// The destination imports. It connects to the source twice: the snapshot channel brings the keys of the slots as commands, the main
// channel brings what was written since. When the destination is nearly level, the source pauses writes, sends the rest and says that
// this was the end; the destination then claims the slots in the cluster, and the source lets them go when it hears of the claim.
//
//	import.go   the destination's side
//	migrate.go  the source's side
//	trim.go     the keys of slots that a node no longer owns, or never came to own
//	replica.go  what a replica knows of its master's task, so that it can clean up after a failover
//
// A [Manager] has no socket, clock, goroutine or keys. Events come in as calls with the time; effects go out with [Manager.Effects], to
// be performed in order, and what the machine must know of the node around it, it asks of a [Node]. States, texts and time limits are
// those of cluster_asm.c of Redis 8.6.3, and comments name the functions that the code mirrors.
//
// This package is an implementation detail of slotdiff and is not meant for import.
package asm
