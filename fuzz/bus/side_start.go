package bus

import (
	"context"

	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/oracle"
)

// This file starts the node of a side, with an ID that sorts as episodes expect.

// server returns what is known of the side's server.
func (s *side) server() *feature.Server {
	if s.name == sideNames[0] {
		return &s.gaps.reference
	}
	return &s.gaps.Server
}

// launch starts a new node and connects to it.
func (s *side) launch(ctx context.Context, name string) error {
	s.stop()
	spec := oracle.NodeSpec{Name: name, Directives: s.directives()}
	s.launches++
	n, err := s.driver.Start(ctx, s.server().EmptyWithID(s.driver, spec, feature.NodeID(s.launches, s.name)))
	if err != nil {
		return err
	}
	s.node, s.pristine, s.names = n, "", nil
	s.port, s.cport = n.Addr().Port(), n.BusAddr().Port()
	return s.connect()
}

// start launches a node and its subscriber.
func (s *side) start(ctx context.Context, name string) error {
	if err := s.launch(ctx, name); err != nil || s.gaps.lacks("PSUBSCRIBE") {
		return err
	}
	s.sub.fold = s.fold
	s.sub.noShards = s.gaps.lacks("SSUBSCRIBE")
	return s.sub.open(ctx, s.node.Addr())
}

// restart is used instead of reset for a server that cannot be reset. If the server draws its own IDs, it starts up to eight nodes, until one has
// an ID that [side.renew] would accept.
func (s *side) restart(ctx context.Context, name string) error {
	for try := 1; ; try++ {
		if err := s.start(ctx, name); err != nil {
			return err
		}
		id, err := s.myID()
		if err != nil || feature.SortsInTheMiddle(id) || try == 8 {
			s.closeLinks(id)
			return err
		}
	}
}
