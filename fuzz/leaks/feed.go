package leaks

import (
	"context"
	"fmt"

	"github.com/slotdiff/slotdiff/fuzz/bus/busgen"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/harness/peer/guard"
)

// node is the bundled node's core, or all of that node.
type node interface {
	// Reset makes it a new node that has met the actors in met, and binds its ID and the actors' ports.
	Reset(met []int, b *busgen.Bindings) error
	// Perform does a localized step once.
	Perform(*busgen.Step) error
}

// leastInterval is the least number of packets between two samples.
const leastInterval = 20_000

// inProcess feeds a core. If that panics or loops, the error is a [*guard.Bug].
func (e *Engine) inProcess(ctx context.Context, seed uint64) ([]sample, error) {
	var samples []sample
	var err error
	if fault := guard.Run(func(p *guard.Progress) { samples, err = e.feed(ctx, seed, busgen.NewCore(p), 1) }); fault != nil {
		return nil, fault
	}
	return samples, err
}

// feed sends solo episodes to a node, and takes a sample after each tenth of the packets. It resets the node before an episode once that has got
// perReset packets. Without resets the node would grow legitimately: like Redis, it keeps every node that gossip invents.
func (e *Engine) feed(ctx context.Context, seed uint64, n node, perReset uint64) (samples []sample, _ error) {
	var b busgen.Bindings
	var sent, resetDue uint64
	interval := max(e.Packets/10, leastInterval)
	for i := uint64(0); sent < e.Packets && ctx.Err() == nil; i++ {
		ep := busgen.Options{Solo: true}.Episode(campaign.EpisodeSeed(seed, i))
		if ep.Fault != nil {
			return samples, ep.Fault
		}
		var err error
		if sent >= resetDue {
			copy(b.Mark[:], fmt.Sprintf("%06x", i%(1<<24))) // new IDs, so that whatever is kept for each ID grows
			err, resetDue = n.Reset(ep.Met, &b), sent+perReset
		}
		if err == nil {
			sent, err = e.send(n, ep, &b, sent)
		}
		if due := min(uint64(len(samples)+1)*interval, e.Packets); err == nil && sent >= due {
			err, resetDue = n.Reset(nil, &b), sent // only a reset node holds no state from packets
			samples = append(samples, measure(sent))
			fmt.Fprintln(e.Progress, samples[len(samples)-1])
		}
		if err != nil {
			return samples, fmt.Errorf("garbage: after %d packets of seed %d: %w", sent, seed, err)
		}
	}
	return samples, ctx.Err()
}

// send performs an episode, and returns sent plus its packets. It stops at the engine's last packet.
func (e *Engine) send(n node, ep *busgen.Episode, b *busgen.Bindings, sent uint64) (uint64, error) {
	var frame []byte
	for _, st := range ep.Script().Steps {
		frame = busgen.Localize(frame[:0], st.Frame, b)
		st.Frame, st.Args = frame, b.LocalArgs(st.Args)
		for range max(1, st.Times) {
			err := n.Perform(&st)
			if sent += min(1, st.Packets()); err != nil || sent == e.Packets {
				return sent, err
			}
		}
	}
	return sent, nil
}
