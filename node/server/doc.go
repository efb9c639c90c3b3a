// Package server runs a node: it provides the sockets, goroutines, files and clock that the engine and the cluster core lack.
//
// One goroutine, the event loop, executes commands and steps the cluster core, one event at a time. On Linux, a node that has the process
// to itself polls its client sockets in the event loop. Otherwise each client has a reader goroutine, which passes its data to the loop and
// waits until the loop has consumed it. Connections to other nodes always have reader goroutines. The event loop never waits for a socket
// to become writable, except in MIGRATE.
//
// Commands are implemented in node/command and the cluster protocol in node/cluster.
package server
