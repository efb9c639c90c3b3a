package execute

import (
	"context"

	"github.com/slotdiff/slotdiff/harness/step/verb"
)

func (c *call) partition(ctx context.Context, p *verb.Partition) (Output, error) {
	for _, name := range verb.NodesOf(p) {
		n := c.side.nodes[name]
		if !n.reachable() {
			continue
		}
		// The case may have changed the node's id, by which the relays recognize its packets.
		if err := c.side.learnID(ctx, n); err != nil {
			return Output{}, err
		}
	}
	net := c.side.relays
	return ok, p.Each(func(from, to string) error {
		switch c.Verb.Name {
		case verb.Cut:
			return net.Cut(from, to, p.How)
		case verb.Heal:
			return net.Heal(from, to)
		default:
			return net.Delay(from, to, c.side.clock.real(p.By)) // relays run in real time
		}
	})
}
