// Package session reads what a bug report says happened: the commands and replies of a redis-cli transcript, a file of commands, a MONITOR
// log or an append-only file, with the listings of the cluster and the events between them.
//
// Addresses and IDs stay as the input spells them. If the input calls a node "replica" and gives no address, that name takes the address's place. Working
// out which nodes they mean, inferring the cluster and writing the case is left to package importer, which also fills a session from a packet capture.
package session
