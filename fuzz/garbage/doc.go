// Package garbage sends millions of mutated packets to the bundled node, in process or over a socket, and samples the process's resources.
// The node must not panic, send an invalid packet or leak. Whether its answers are right is for `slotdiff fuzz bus` to check.
//
// This package is an implementation detail of slotdiff and is not meant for import.
package garbage

import (
	"cmp"
	"context"
	"fmt"
)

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

// run sends the packets, resets the node between rounds, and takes the samples. send is given the number of packets so far, and returns
// how many more it has sent, all in one round.
func (o *Options) run(ctx context.Context, reset func(round uint64) error, send func(sent uint64) (uint64, error)) (samples []Sample, err error) {
	// Samples follow a reset, because only then the node holds no state from packets.
	every := max(cmp.Or(o.Every, o.Packets/10)/packetsPerReset, 1) * packetsPerReset
	sample := func(packets uint64) {
		if samples = append(samples, measure(packets)); o.Sampled != nil {
			o.Sampled(samples[len(samples)-1])
		}
	}
	for sent, n := uint64(0), uint64(0); sent < o.Packets && ctx.Err() == nil; sent += n {
		if sent%packetsPerReset == 0 {
			if err = reset(sent / packetsPerReset); err == nil && sent > 0 && sent%every == 0 {
				sample(sent)
			}
		}
		if err == nil {
			n, err = send(sent)
		}
		if err != nil {
			return samples, fmt.Errorf("garbage: after %d packets of seed %d: %w", sent, o.Seed, err)
		}
	}
	if ctx.Err() != nil {
		return samples, ctx.Err()
	}
	if err := reset(0); err != nil {
		return samples, fmt.Errorf("garbage: at the end: %w", err)
	}
	sample(o.Packets)
	return samples, nil
}
