package commands

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/harness/puppet"
	"github.com/slotdiff/slotdiff/internal/base/transport"
	"github.com/slotdiff/slotdiff/internal/fuzz/cmdgen"
	"github.com/slotdiff/slotdiff/internal/harness/feature"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// buildWithPuppets builds the topology that [stepList.puppetSteps] describes. Epochs outlive an episode, so they differ once one side
// has been restarted. Both sides are restarted then.
func (bed *testbed) buildWithPuppets(ctx context.Context, t *cmdgen.Topology) error {
	if err := bed.formCluster(ctx, t); err != nil || bed.sameEpochs() {
		return err
	}
	bed.close()
	return bed.formCluster(ctx, t)
}

func (bed *testbed) sameEpochs() bool {
	var epochs [2]string
	for i, s := range bed.sides {
		v, err := s.probe.Do("CLUSTER", "INFO")
		if err != nil {
			return true // the stream will find out why
		}
		for line := range strings.Lines(string(v.Str)) {
			if strings.Contains(line, "_epoch:") {
				epochs[i] += line
			}
		}
	}
	return epochs[oracleSide] == epochs[targetSide]
}

func (bed *testbed) formCluster(ctx context.Context, t *cmdgen.Topology) error {
	bed.closePuppets()
	for _, s := range bed.sides {
		if err := s.start(ctx); err != nil {
			return err
		}
		if err := s.reset(t, bed.stopsActiveExpiry()); err != nil {
			return err
		}
	}
	for i, name := range t.Peers() {
		p, err := bed.newPuppet(ctx, name, t.PuppetFields(i)...)
		if err != nil {
			return err
		}
		bed.puppets = append(bed.puppets, p)
	}
	for _, s := range bed.sides {
		for _, p := range bed.puppets {
			port, cport := strconv.Itoa(int(p.Addr().Port())), strconv.Itoa(int(p.BusAddr().Port()))
			if err := s.do("CLUSTER", "MEET", "127.0.0.1", port, cport); err != nil {
				return err
			}
		}
	}
	for _, s := range bed.sides {
		if err := bed.claimSlots(ctx, s, t); err != nil {
			return err
		}
	}
	for _, p := range bed.puppets {
		if err := p.Set("slots="+t.ClaimedBy(p.Name()).String(), cmdgen.Silent); err != nil {
			return err
		}
	}
	for _, s := range bed.sides {
		if err := s.finishSetUp(ctx, t); err != nil {
			return err
		}
	}
	return nil
}

// stopsActiveExpiry reports whether both sides are sent [cmdgen.NoActiveExpiry]. A case with a DEBUG step cannot have real peers.
func (bed *testbed) stopsActiveExpiry() bool {
	return bed.layout == cmdgen.LayoutPuppets && bed.can(oracle.CapDebug) && !bed.server.Lacks.Has(feature.Debug)
}

// start starts the node unless it is running.
func (s *side) start(ctx context.Context) (err error) {
	if s.node != nil {
		return nil
	}
	spec := oracle.NodeSpec{Name: cmdgen.NodeName, Directives: [][2]string{{"cluster-node-timeout", cmdgen.SettledTimeout}}}
	if s.driver.Capabilities().Has(oracle.CapFiles) {
		// Both sides get the same id, so that replies that show it have equal bytes.
		conf := nodeID(cmdgen.NodeName) + " :0@0 myself,master - 0 0 0 connected 0-16383\nvars currentEpoch 0 lastVoteEpoch 0\n"
		spec.Files = map[string][]byte{"nodes.conf": []byte(conf)}
	}
	if s.node, err = s.driver.Start(ctx, spec); err != nil {
		return fmt.Errorf("%s: %w", s.name, err)
	}
	return nil
}

// reset makes the node forget everything but its id and its epochs, and gives it its slots.
func (s *side) reset(t *cmdgen.Topology, stopActiveExpiry bool) error {
	if err := s.reconnect(); err != nil {
		return err
	}
	required := [][]string{{"CLUSTER", "MYID"}, {"CLUSTER", "RESET", "SOFT"}}
	for _, d := range t.Directives() {
		if d[0] == "cluster-node-timeout" {
			d[1] = cmdgen.SettledTimeout
		}
		required = append(required, []string{"CONFIG", "SET", d[0], d[1]})
	}
	if mine := t.AddMine(); mine != nil {
		// A node that runs its cron without slots finds itself in a minority, and is then down for seconds. So the slots follow in the
		// same pipeline, and FLUSHALL, which lets the cron run, comes before the reset.
		required = append(required, mine)
	}
	commands := slices.Clone(flushCommands)
	if stopActiveExpiry {
		commands = append(commands, cmdgen.NoActiveExpiry)
	}
	replies, err := s.probe.Pipeline(append(commands, required...)...)
	if err != nil {
		return fmt.Errorf("%s: %w", s.name, err)
	}
	replies = replies[len(commands):]
	for i := range required {
		err = cmp.Or(err, s.refusal(required[i], replies[i]))
	}
	s.fold = folder{}
	s.nameNode(cmdgen.NodeName, string(replies[0].Str), s.node)
	return err
}

// newPuppet starts a puppet whose ports differ from those of both nodes, which may be in networks of their own. A port in a reply must
// identify its owner.
func (bed *testbed) newPuppet(ctx context.Context, name string, words ...string) (*puppet.Puppet, error) {
	for {
		p, err := puppet.New(puppet.Config{Name: name, Seed: nodeSeed, Words: words, TLS: transport.In(ctx)})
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
		defer p.Close() // it keeps its ports until the next one has others
	}
}

func (bed *testbed) closePuppets() {
	for _, p := range bed.puppets {
		_ = p.Close() // it has nothing to save
	}
	bed.puppets = nil
}

// claimSlots waits until the node knows the puppets, and has them claim their slots.
func (bed *testbed) claimSlots(ctx context.Context, s *side, t *cmdgen.Topology) error {
	for _, p := range bed.puppets {
		id, known := p.ID(), func(v resp.Value) bool { return v.Kind == resp.Integer }
		if err := s.await(ctx, "the handshake", known, "CLUSTER", "COUNT-FAILURE-REPORTS", id.String()); err != nil {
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
	return s.awaitInfo(ctx, fmt.Sprintf("cluster_slots_assigned:%d", t.Covered()))
}

// finishSetUp opens the node's slots or makes it a replica, and waits for its state.
func (s *side) finishSetUp(ctx context.Context, t *cmdgen.Topology) error {
	for _, c := range t.Commands(nodeID("p")) {
		if err := s.do(c...); err != nil {
			return err
		}
	}
	// A node that has just started and is down counts its masters late.
	return s.awaitInfo(ctx,
		"cluster_state:"+t.State(), fmt.Sprintf("cluster_slots_assigned:%d", t.Covered()), fmt.Sprintf("cluster_size:%d", t.Size()))
}

// awaitInfo waits until CLUSTER INFO has all of the lines.
func (s *side) awaitInfo(ctx context.Context, lines ...string) error {
	complete := func(v resp.Value) bool {
		return !slices.ContainsFunc(lines, func(line string) bool { return !strings.Contains(string(v.Str), line+"\r\n") })
	}
	return s.await(ctx, strings.Join(lines, " "), complete, "CLUSTER", "INFO")
}
