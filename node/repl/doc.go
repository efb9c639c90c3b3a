// Package repl is replication as a state machine: bytes and the time come in, bytes and effects go out. [History] is the stream
// that a server writes, with the part of it that is kept for replicas that come back; [Follower] is a replica's side of the link
// to its master, from the handshake to the stream.
//
// It has no socket, file, clock or goroutine, and gives commands no meaning. Facts are those of replication.c of 8.6.3.
//
// This package is an implementation detail of slotdiff and is not meant for import.
package repl
