package commands

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/harness/puppet"
)

// testbed is the two sides with the puppets, which both share: so ports and ids of the others are equal on both.
type testbed struct {
	sides   [2]*side // oracle, target
	pups    []*puppet.Puppet
	current *topology // what stands, if nothing has changed its table since
}

const (
	oracleSide = iota
	targetSide
)

func (bed *testbed) close() {
	bed.closePuppets()
	for _, s := range bed.sides {
		s.stop()
	}
}

// closePuppets sends the puppets home.
func (bed *testbed) closePuppets() {
	for _, p := range bed.pups {
		_ = p.Close() // nothing of it is wanted any more
	}
	bed.pups = nil
}

// build makes the topology from whatever the last episode left. It is that of topology.steps. Epochs outlive an
// episode; where those of the sides have parted, for one side was started again, both are.
func (bed *testbed) build(ctx context.Context, t *topology) error {
	if err := bed.setUp(ctx, t); err != nil || bed.sameEpochs() {
		return err
	}
	for _, s := range bed.sides {
		s.stop()
	}
	return bed.setUp(ctx, t)
}

func (bed *testbed) sameEpochs() bool {
	var epochs [2]string
	for i, s := range bed.sides {
		v, err := s.probe.Do("CLUSTER", "INFO")
		if err != nil {
			return false
		}
		for line := range strings.Lines(string(v.Str)) {
			if strings.Contains(line, "_epoch:") {
				epochs[i] += line
			}
		}
	}
	return epochs[oracleSide] == epochs[targetSide]
}

// setUp is build, whatever the epochs.
func (bed *testbed) setUp(ctx context.Context, t *topology) error {
	bed.closePuppets()
	bed.current = nil
	for _, s := range bed.sides {
		if _, err := s.start(ctx); err != nil {
			return err
		}
		if err := s.reset(t); err != nil {
			return err
		}
	}
	for i, name := range t.peers() {
		p, err := bed.puppet(name, "role=master", "slots="+t.slotsOf(name).String(), "currentEpoch=2", fmt.Sprintf("configEpoch=%d", i+1), "auto=pong")
		if err != nil {
			return err
		}
		bed.pups = append(bed.pups, p)
	}
	for _, s := range bed.sides {
		for _, p := range bed.pups {
			port, cport := strconv.Itoa(int(p.Addr().Port())), strconv.Itoa(int(p.BusAddr().Port()))
			if v, err := s.probe.Do("CLUSTER", "MEET", "127.0.0.1", port, cport); err != nil || v.IsError() {
				return fmt.Errorf("%s: CLUSTER MEET: %s %w", s.name, v.Str, orNil(err))
			}
		}
	}
	for _, s := range bed.sides {
		if err := bed.meetPuppets(ctx, s, t); err != nil {
			return err
		}
	}
	for _, p := range bed.pups {
		if err := p.Set("slots=" + t.claimedBy(p.Name()).String()); err != nil {
			return err
		}
	}
	for _, s := range bed.sides {
		if err := bed.finishSetUp(ctx, s, t); err != nil {
			return err
		}
	}
	return nil
}

// puppet makes one whose ports are not those of a side, which may be in a network of its own: where a reply shows a port it must be
// plain whose that is.
func (bed *testbed) puppet(name string, words ...string) (*puppet.Puppet, error) {
	for {
		p, err := puppet.New(puppet.Config{Name: name, Seed: nodeSeed, Words: words})
		if err != nil {
			return nil, err
		}
		taken := false
		for _, s := range bed.sides {
			for _, port := range []uint16{p.Addr().Port(), p.BusAddr().Port()} {
				taken = taken || port == s.node.Addr().Port() || port == s.node.BusAddr().Port()
			}
		}
		if !taken {
			return p, nil
		}
		defer p.Close() // once another has other ports
	}
}

// reuse makes the topology once more for ops to be played. Where ops before it left the slot table alone, so
// that the topology still stands, only data and connections have to go.
func (bed *testbed) reuse(ctx context.Context, t *topology, ops []op) error {
	intact := bed.current == t
	for _, s := range bed.sides {
		intact = intact && s.node != nil && s.probe != nil
	}
	if intact {
		for _, s := range bed.sides {
			intact = intact && s.flush() == nil
		}
	}
	if !intact {
		if err := bed.build(ctx, t); err != nil {
			return err
		}
	}
	bed.current = t
	for _, o := range ops {
		if o.changesTable() {
			bed.current = nil
		}
	}
	return nil
}

// orNil lets a format name an error that may be nil.
func orNil(err error) error {
	if err == nil {
		return fmt.Errorf("refused")
	}
	return err
}

// meetPuppets waits until the puppets are known and lets them claim their slots.
func (bed *testbed) meetPuppets(ctx context.Context, s *side, t *topology) error {
	for _, p := range bed.pups {
		id := p.ID()
		if err := s.await(ctx, "the handshake", func(a string) bool { return strings.HasPrefix(a, "integer") }, "CLUSTER", "COUNT-FAILURE-REPORTS", id.String()); err != nil {
			return err
		}
		if err := p.Dial(ctx, s.node.BusAddr(), s.name); err != nil {
			return err
		}
		ping, err := p.Build([]string{"PING"}, nil)
		if err != nil {
			return err
		}
		if err := p.Send(ctx, s.name, ping); err != nil {
			return err
		}
	}
	want := fmt.Sprintf("cluster_slots_assigned:%d\r\n", t.covered())
	return s.await(ctx, want, func(a string) bool { return strings.Contains(a, want) }, "CLUSTER", "INFO")
}

// finishSetUp does the node's own part.
func (bed *testbed) finishSetUp(ctx context.Context, s *side, t *topology) error {
	pID := nodeID("p")
	for _, c := range t.commands() {
		for i := range c {
			if c[i] == "$p.id" {
				c[i] = pID
			}
		}
		if v, err := s.probe.Do(c...); err != nil || v.IsError() {
			return fmt.Errorf("%s: %s: %s %w", s.name, strings.Join(c, " "), v.Str, orNil(err))
		}
	}
	// A node that has just started and that is down counts its masters late.
	want := fmt.Sprintf("cluster_state:%s\r\ncluster_slots_assigned:%d\r\n", t.state(), t.covered())
	size := fmt.Sprintf("cluster_size:%d\r\n", t.size())
	return s.await(ctx, want+size, func(a string) bool { return strings.Contains(a, want) && strings.Contains(a, size) }, "CLUSTER", "INFO")
}
