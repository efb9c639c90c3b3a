package commands

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"syscall"

	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/peer/puppet"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/transport"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// buildWithPuppets builds the topology that [setupSteps] describes. Epochs outlive an episode, so they differ once one side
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
		v, err := s.admin.Do("CLUSTER", "INFO")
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
	for _, st := range joinSteps(t) {
		if err := bed.perform(ctx, &st); err != nil {
			return err
		}
	}
	return nil
}

// perform runs one of the [joinSteps] on both sides.
func (bed *testbed) perform(ctx context.Context, st *scenario.Step) (err error) {
	var words []string
	for _, w := range st.Words {
		text, literal := w.Literal()
		if !literal {
			text = bed.resolve(w.String())
		}
		words = append(words, text)
	}
	if st.Actor == "puppet" {
		return bed.addPuppet(ctx, words[0], words[1:])
	}
	for _, s := range bed.sides {
		switch p := bed.puppets[st.Actor]; {
		case st.Actor == cmdgen.NodeName:
			err = s.do(words...)
		case st.Actor == "wait":
			query, _, _ := strings.Cut(bed.resolve(st.Input[0]), "|")
			err = s.awaitLines(ctx, st.Expect, strings.Fields(query))
		case words[0] == "set":
			err = p.Set(words[1:]...)
		case words[0] == "dial":
			err = p.Dial(ctx, s.node.BusAddr(), s.name)
		case words[0] == "send":
			packet, invalid := p.Build(words[1:], nil)
			if invalid != nil {
				return invalid
			}
			err = p.Send(ctx, s.name, packet)
		default:
			panic("commands: no code performs the set-up step " + words[0])
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// resolve replaces the references to puppets in a text.
func (bed *testbed) resolve(text string) string {
	for name, p := range bed.puppets {
		for field, value := range map[string]any{"id": p.ID(), "ip": p.Addr().Addr(), "port": p.Addr().Port(), "cport": p.BusAddr().Port()} {
			text = strings.ReplaceAll(text, "$"+name+"."+field, fmt.Sprint(value))
		}
	}
	return text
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
	replies, err := s.admin.Pipeline(append(commands, required...)...)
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

// addPuppet starts a puppet on reserved ports, because a node dials the client port of its master, where it must not find another server. Each
// name keeps its pair until the testbed closes: a pair for every episode would use them all up.
func (bed *testbed) addPuppet(ctx context.Context, name string, words []string) error {
	for {
		if bed.ports[name] == nil {
			port, err := oracle.AcquirePort()
			if err != nil {
				return err
			}
			bed.ports[name] = port
		}
		if port := bed.ports[name]; !bed.nodeHas(port) {
			p, err := puppet.New(puppet.Config{Name: name, Seed: nodeSeed, Port: port.Client(), Words: words, TLS: transport.In(ctx)})
			if err == nil {
				bed.puppets[name] = p
			}
			if !errors.Is(err, syscall.EADDRINUSE) { // the reservation does not bind other programs
				return err
			}
		}
		bed.releasePort(name)
	}
}

// nodeHas reports whether a node has a port of the pair, as it may in a network of its own. A port in a reply must identify its owner.
func (bed *testbed) nodeHas(pair *oracle.Port) bool {
	inPair := func(a netip.AddrPort) bool { return a.Port() == pair.Client() || a.Port() == pair.Bus() }
	return slices.ContainsFunc(bed.sides[:], func(s *side) bool { return inPair(s.node.Addr()) || inPair(s.node.BusAddr()) })
}

func (bed *testbed) releasePort(name string) {
	bed.ports[name].Release()
	delete(bed.ports, name)
}

func (bed *testbed) closePuppets() {
	for _, p := range bed.puppets {
		_ = p.Close() // it has nothing to save
	}
	bed.puppets = map[string]*puppet.Puppet{}
}

// awaitLines waits until the reply to a query has all of the lines.
func (s *side) awaitLines(ctx context.Context, lines, query []string) error {
	complete := func(v resp.Value) bool {
		have := append(strings.Fields(string(v.Str)), strings.TrimSpace(resp.Text(v)))
		return !slices.ContainsFunc(lines, func(line string) bool { return !slices.Contains(have, line) })
	}
	return s.await(ctx, strings.Join(query, " ")+" to show "+strings.Join(lines, " "), complete, query...)
}
