// Package session reads what a bug report says happened: the commands and replies of a redis-cli transcript, a file of commands, a MONITOR
// log or an append-only file, with the listings of the cluster and the events between them.
//
// Addresses and IDs stay as the input spells them, and a name such as "replica" stands for an address that it does not give.
// Working out which nodes they mean, inferring the cluster and writing the case is left to
// package importer, which also fills a session from a packet capture.
package session
