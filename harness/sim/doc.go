// Package sim (not meant for import) runs entire clusters of the bundled node's core on a virtual clock and an in-memory network, and checks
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
package sim
