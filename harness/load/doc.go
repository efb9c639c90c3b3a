// Package load puts a server under load and says how many commands a second it answers, and how late. One thread serves all
// connections, so that on a small machine most of the time is left to the server.
//
// It does not look at replies beyond their first byte: what is right is the business of others.
//
// This package is an implementation detail of slotdiff and is not meant for import.
package load
