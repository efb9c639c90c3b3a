// Package load is a load generator that measures a server's throughput and latency. One thread serves all connections,
// which leaves most of a small machine to the server.
//
// It checks only the first byte of replies; it is not a correctness test.
package load
