package commands

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/observe/topology"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/peer/puppet"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// buildWithPeers builds a topology without puppets. No slot ever changes its owner in these layouts, so a cluster serves many episodes.
func (bed *testbed) buildWithPeers(ctx context.Context, t *cmdgen.Topology) error {
	for _, s := range bed.sides {
		if s.node != nil && (s.reconnect() != nil || !s.flush()) {
			if s.failure(ctx, "FLUSHALL") != nil {
				return sideError{s, errors.New("no reply to FLUSHALL")}
			}
			s.stop() // a server without FLUSHALL is emptied by a restart
		}
		if s.node == nil {
			if err := bed.startCluster(ctx, s, t); err != nil {
				return sideError{s, err}
			}
		} else if bed.layout != cmdgen.LayoutOpenSlots {
			continue
		}
		if err := s.applyTopology(ctx, t); err != nil {
			return sideError{s, err}
		}
	}
	serves := func(v resp.Value) bool { return !client.NotReady(v) }
	for _, s := range bed.sides {
		for _, read := range []string{"GET", "EXISTS"} { // an immature server may answer one of them without routing it
			if err := s.await(ctx, "the cluster to be up", serves, read, t.Groups[cmdgen.PlaceOwned][0].Tag); err != nil {
				return err
			}
		}
	}
	return nil
}

// startCluster starts the node and its peers, and chooses how they get their topology.
func (bed *testbed) startCluster(ctx context.Context, s *side, t *cmdgen.Topology) error {
	var server feature.Server
	if s.index == targetSide || bed.alike {
		server = bed.server
	}
	spec := oracle.NodeSpec{}
	const timeout = "cluster-node-timeout"
	if s.driver.Capabilities().Has(oracle.CapConf) && !server.Lacks.Has(feature.RedisConf) && !slices.Contains(server.Refused, timeout) {
		spec.Directives = [][2]string{{timeout, cmdgen.SettledTimeout}}
	}
	s.fold = folder{}
	for _, spec.Name = range append([]string{cmdgen.NodeName}, t.Peers()...) {
		n, err := s.driver.Start(ctx, server.WithID(s.driver, spec, puppet.ID(nodeSeed, spec.Name)))
		if err != nil {
			return err
		}
		if s.node == nil {
			s.node = n
		} else {
			s.peers = append(s.peers, n)
		}
		server.AwaitStart(ctx, n)
		id, err := idOf(ctx, n, s.missing|server.Late)
		if err != nil {
			return err
		}
		s.nameNode(spec.Name, id, n)
	}
	switch {
	case (s.index == targetSide || bed.alike) && bed.hook != "":
		s.builder = &topology.Hook{Command: bed.hook}
	case !server.Lacks.Has(feature.Admin):
		s.builder = topology.Commands{}
	}
	return s.reconnect()
}

// idOf asks a node for its id. A node that cannot report it gets one from the topology hook.
func idOf(ctx context.Context, n oracle.Node, missing client.Missing) (string, error) {
	c, err := client.Dial(ctx, n.Addr(), replyTimeout)
	if err != nil {
		return "", err
	}
	defer c.Close()
	switch {
	case missing&client.NoClusterMyID == 0:
		return c.Text("CLUSTER", "MYID")
	case missing&client.NoClusterNodes == 0:
		if text, err := c.Text("CLUSTER", "NODES"); err == nil {
			return cmp.Or(client.OwnID(text, n.Addr().Port()), nodeID(n.Name())), nil
		}
	}
	return nodeID(n.Name()), nil
}

// applyTopology gives the running nodes their slots and sets the migrating and importing slots of the node under test.
func (s *side) applyTopology(ctx context.Context, t *cmdgen.Topology) error {
	if s.builder == nil {
		return nil // the server owns every slot from its start
	}
	var members topology.Topology
	for i, n := range append([]oracle.Node{s.node}, s.peers...) {
		m := topology.Node{Name: cmdgen.NodeName, Slots: t.Mine, Epoch: uint64(i + 1), Addr: n.Addr(), Bus: n.BusAddr()}
		if i == 0 {
			m.Migrating, m.Importing = openTo("p", t.Migrating), openTo("p", t.Importing)
		} else {
			m.Name = cmdgen.PuppetNames[i-1]
			m.Slots = *t.SlotsOf(m.Name)
		}
		m.ID = s.fold.word("$" + m.Name + ".id")
		members = append(members, m)
	}
	done, builder := make(chan error, 1), s.builder
	go func() { done <- builder.Build(ctx, members) }() // Build does not watch ctx while it waits for a reply
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

func openTo(peer string, slots []uint16) map[uint16]string {
	open := map[uint16]string{}
	for _, s := range slots {
		open[s] = peer
	}
	return open
}

// declined reports whether a build failed because the target cannot have the topology, so that a simpler layout may work.
func declined(err error) bool {
	e, ok := errors.AsType[*topology.Error](err)
	return errors.Is(err, errRefused) || ok && e.Refused
}
