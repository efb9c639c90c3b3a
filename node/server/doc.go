// Package server runs a node as a process: it is the only package under node/
// with sockets, goroutines, files and a clock.
//
// One goroutine, the owner, executes commands and steps the cluster core, one
// event after the other. A process with one node on Linux polls the sockets of
// its clients in the owner itself; elsewhere each client has a goroutine that
// hands over what came, and waits until the owner is done with it. Other nodes
// always have goroutines. The owner never waits for a write.
//
// It decides nothing about commands (node/command) or the cluster
// (node/cluster).
//
// This package is an implementation detail of slotdiff and is not meant for import.
package server
