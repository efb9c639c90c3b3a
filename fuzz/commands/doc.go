// Package commands fuzzes what clients see. It generates streams of commands, sends each to two cluster nodes with the
// same topology, and compares the replies and the resulting state.
//
// An episode is one stream of commands, generated from one seed and sent to both sides. A campaign runs many episodes.
//
// Package cmdgen generates the topology, the configuration and the commands of an episode. A probe before the first episode decides what
// they leave out for the target (probe.go).
//
// Each side is one node and two puppets. For a target without Redis's bus the peers are real nodes, or there are none (testbed.go).
//
// Replies are compared as raw bytes, a window of up to 512 commands at a time. Only a window whose bytes differ is parsed: unordered
// replies are sorted, times may differ slightly, and masks apply. The number of keys in each slot is compared after each window; key
// contents, expiry times, the snapshot and invariants less often.
//
// Some episodes instead write one large value, command or reply, which real nodes replicate or migrate (large.go).
//
// A difference that leaves the same data on both sides does not end an episode. New differences are shrunk on the live nodes afterward.
// Invariant: what an episode sends never depends on earlier episodes.
//
// Confirming, grouping and saving findings is left to package triage, which receives complete cases.
//
// Limits:
//   - It leaves out writes at offsets from 100,000 to 2^32-1, and lexicographic ranges over different scores. With --only, it sends no large values.
//   - Without puppets, it leaves out the replica role, unassigned slots, slot changes and snapshots. On a single node it tests no redirects. It sets
//     expiry times in the past only with puppets and DEBUG, and tests blocked clients only if INFO has blocked_clients.
//   - Of the commands that Redis 8.6 lacks, it leaves out those of modules, those that block or vary, and those without keys that may change the
//     server.
//   - It avoids the commands behind a frequent inherited crash, and blocking commands within a pipeline once those have stalled the reference.
package commands
