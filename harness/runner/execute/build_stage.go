package execute

import (
	"context"

	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/oracle"
)

// stage is a side as its [Builder] sees it.
type stage struct{ *side }

// Run performs a step as it is written.
func (s stage) Run(ctx context.Context, st *verb.Reading) (Output, error) {
	out, err := (&call{Reading: st, side: s.side}).run(ctx)
	out.of = st
	return out, err
}

// StartPeer starts a node that stands in for a puppet.
func (s stage) StartPeer(ctx context.Context, name string, directives [][2]string) (Output, error) {
	if err := s.unused(name); err != nil {
		return Output{}, err
	}
	out, err := s.startNode(ctx, s.driver, oracle.NodeSpec{Name: name, Shared: true, Directives: directives, Pace: s.clock.now()})
	if n := s.nodes[name]; n != nil {
		n.peer = true
	}
	return out, err
}
