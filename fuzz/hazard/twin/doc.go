// Package twin runs cases on the bundled node's core, in process and in virtual time, to detect inputs that Redis does
// not survive. The core marks them ([cluster.Mark]), and engines ask before they send a case to a real server.
//
// A run takes less than a millisecond. How long a wait takes depends on answers that are unknown here, so each case runs twice: once with
// short waits and once with full ones.
//
// Invariant: the package starts no server. The core only predicts what a packet does. Servers are judged over the wire.
package twin
