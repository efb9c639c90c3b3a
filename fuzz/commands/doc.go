// Package commands fuzzes what clients see: it makes streams of commands for a cluster node, sends
// them to two nodes of the same topology, and compares the replies and the state they leave.
//
// Each side is one node and two scripted peers. The topology follows from the episode's seed: slots that the node owns, that others
// own, that are migrating, importing or unassigned; one node in eight is a replica, one in twelve demands full coverage.
//
// A stream follows from a seed. Its commands come from the recorded command table with its argument
// trees, so every command that Redis has is asked for its route, its arity and its keys; which commands the
// target runs as the oracle does is probed once, before the first episode. Keys are chosen by what the topology does with their slots. Transactions, scripts (also generated ones), RESP3,
// blocked clients, subscribers, CLUSTER SETSLOT and runs of commands from recorded cases are part of it.
//
// Replies are compared as raw bytes, a window of up to 512 commands at a time, while the next window is made. Only a window that
// differs is looked at closer: what has no order is sorted, times may be a little off, masks apply. After each window the number of keys in
// each slot is compared, and now and then every key with its content and time to live, the views of the cluster, and the invariants.
//
// Now and then an episode is no stream but one large value, command or reply, which real nodes replicate or migrate (large.go).
//
// A difference that leaves the same data on both sides does not end an episode. New ones are shortened on the live nodes when the
// episode is over. What an episode sends never depends on those before it.
//
// It refuses to confirm, group or save what it finds: that is package triage's, which gets complete cases. It knows
// nothing of the bundled node beyond the words of its refusal.
//
// This package is an implementation detail of slotdiff and is not meant for import.
package commands
