// Package repl implements replication as state machines: bytes and the time go in, bytes and effects come out.
// [Backlog] holds a server's replication ID, offset and backlog. [Replica] is a replica's side of the link to its master, from the handshake
// to the command stream.
//
// The package has no sockets, files, clock or goroutines, and does not interpret commands. It follows replication.c of Redis 8.6.3.
package repl
