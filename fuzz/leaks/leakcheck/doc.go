// Package leakcheck sends millions of mutated packets to the bundled node, in process or over a socket, and samples the process's resources.
// The node must not panic, send an invalid packet or leak. Whether its answers are right is for `slotdiff fuzz bus` to check.
//
// Invariant: the node is reset at fixed intervals, so any growth from sample to sample is a leak.
package leakcheck

// Options configure a leak check.
type Options struct {
	Seed    uint64
	Packets uint64
	// Every is the number of packets between two samples. Zero means a tenth of Packets.
	Every uint64
	// Sampled, if not nil, is called with each sample.
	Sampled func(Sample)
}

// packetsPerReset is how many packets a node gets between resets. Without resets it would grow legitimately: like Redis, it keeps every
// node that gossip invents.
const packetsPerReset = 20_000
