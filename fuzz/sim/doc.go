// Package sim runs entire clusters of the bundled node's core on a virtual clock and an in-memory network, and checks
// the protocol's invariants after every step.
//
// A [Schedule] determines a run: the setup of the cluster, a seed, and the faults. The seed is the only source of randomness, there are no
// goroutines, and no map is iterated where the order could matter. So the same schedule gives the same run, byte for byte, and a violated
// invariant ([Broken]) replays from its schedule alone.
//
// The loop of a host follows that of node/server: it steps the core with the pending inputs, then applies the effects in the field order of
// cluster.Ready. What is persisted survives a power failure only if the core asked for Sync.
//
// The checks never read the core's tables. They use only what is visible from outside: frames, files, and the views that operators get. The
// data plane consists of replication offsets, and of the keys in slots that migrate atomically.
//
// # The model
//
// Connections behave like TCP. A cut queues their data and delivers it after the network heals, so old packets do arrive late. Dropped,
// duplicated and reordered frames go beyond TCP, and show what the protocol relies on. A kill keeps a process's writes, but a power failure
// may lose those that were not synced, even in the middle of a Ready. Clocks may jump ahead and run at different speeds.
//
// The model has no send-buffer limits, no TLS, no clocks that go back, and no file that is cut exactly at the end of a line. A simulated
// second costs time in proportion to the square of the number of nodes; BenchmarkSecond measures it.
//
// # The invariants
//
//   - one-owner: two elected masters never claim the same slot at the same config epoch. Epochs that were taken without a vote are exempt,
//     as in Redis.
//   - one-winner, one-vote, quorum: an epoch has one winner, who has votes from a majority, and a master votes once in it, even across a
//     restart.
//   - epochs-rise, persist-first: epochs never decrease, and a vote, a request for votes or a new config epoch is durable before it is
//     sent.
//   - converges, switches: after the faults all views agree, and a manual failover in a healthy cluster succeeds.
//   - restarts: a node starts from the file that it wrote, and refuses a torn one unless Redis loads it too.
//   - keeps-keys: the owner of a migrated slot has every acknowledged write, once and in order, wherever Redis guarantees that.
//   - no-panic: the core does not crash.
package sim
