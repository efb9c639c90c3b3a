// Package cmdgen generates the streams of the command fuzzer from seeds: a topology, a configuration, and windows of commands.
//
// The seed determines which slots are owned, foreign, migrating, importing or unassigned, whether the node is a replica (topology.go), and
// its configuration (config.go).
//
// Commands are generated from the argument trees of the recorded command table, so the routing, arity and keys of every Redis command come
// up. Streams also have transactions, scripts, RESP3, blocked clients, subscribers, CLUSTER SETSLOT and snippets of recorded cases. A
// [Support] says what they leave out for a target.
//
// It also enumerates the calls of each command for the matrix (calls.go, rows.go), and draws streams from the tables of two builds (pairstream.go).
//
// Invariant: all randomness comes from the caller's seed or random source, and no result depends on the order in which a live server lists its
// commands. The package opens no socket. Probing the target, building the topology,
// sending the windows and comparing the replies is left to package commands.
package cmdgen
