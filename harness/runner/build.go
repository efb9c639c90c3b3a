package runner

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/slotdiff/slotdiff/harness/client"
	"github.com/slotdiff/slotdiff/internal/feature"
	"github.com/slotdiff/slotdiff/internal/topology"
	"github.com/slotdiff/slotdiff/oracle"
)

// builder gives the target the topology of a case in another way than the steps say. Real nodes of the target take the place of puppets.
type builder struct {
	way    way
	plan   *plan
	probed *Probed
	build  topology.Builder // nil where the server has the topology anyway
	// pending is set while the nodes have not been given the latest topology. They may answer nothing sensible until then.
	pending bool
	// failure is why a topology was not built; it ends the case.
	failure *topology.Error
	// want is the expected block of the current step.
	want []string
}

// newBuilder returns nil if the case runs exactly as written.
func newBuilder(w way, p *plan, probed *Probed) *builder {
	b := &builder{way: w, plan: p, probed: probed}
	switch {
	case w == withHook:
		b.build = &topology.Hook{Command: probed.Hook}
	case w == withCommands || w == asWritten && probed.StartsFull && p.asWritten != 0 && !probed.Lacks.Has(feature.Admin):
		b.build = topology.Commands{}
	case w == asWritten:
		return nil
	}
	return b
}

// run performs one step.
func (b *builder) run(ctx context.Context, c *call) (output, error) {
	b.want = c.Step.Expect
	out, err := b.perform(ctx, c, b.plan.steps[c.Reading])
	if failure, unbuilt := errors.AsType[*topology.Error](err); unbuilt {
		b.failure = &topology.Error{Cause: c.side.names.fold(failure.Cause), Detail: c.side.names.fold(failure.Detail)}
		return output{kind: "topology", lines: []string{b.failure.Error()}}, nil
	}
	return out, err
}

func (b *builder) perform(ctx context.Context, c *call, step *planned) (out output, err error) {
	node, _ := c.Op.(*StartNode)
	external := b.way == withHook || b.way == asItIs
	out = output{kind: "ok", lines: c.Step.Expect} // of a step that the builder stands in for
	switch {
	case b.way == asWritten:
		if out, err = c.Op.run(ctx, c); err != nil || node == nil || len(node.Lines) > 0 || node.FromOracle || !slices.Equal(out.lines, ok.lines) {
			return out, err
		}
		return out, b.apply(ctx, c.side, topology.Topology{{Name: node.Name}}) // takes away the slots that it starts with
	case step.role == roleNode:
		bare := *node
		bare.Lines = nil
		b.pending = true
		if out, err = bare.run(ctx, c); err != nil || !slices.Equal(out.lines, ok.lines) {
			return out, err
		}
		if !external && len(node.Lines) == 0 {
			return out, b.apply(ctx, c.side, topology.Topology{{Name: node.Name}})
		}
	case step.role == rolePeer:
		if out, err = b.startPeer(ctx, c.side, c.Op.(*StartPuppet).Name); err != nil || !b.pending {
			return out, err
		}
	case step.role == roleAdmin && !external:
		return b.command(ctx, c, step)
	case step.role == roleSilent, step.role == roleReady && external && b.probed.Missing&client.NoClusterInfo != 0:
		return out, nil
	case step.role == roleNone || step.role == roleReady:
		return c.Op.run(ctx, c)
	}
	if b.pending = true; external && step.more {
		return out, nil
	}
	return out, b.apply(ctx, c.side, step.after)
}

// peerDirectives keep a node that stands in for a puppet from suspecting the others on a busy machine.
var peerDirectives = [][2]string{{"cluster-node-timeout", "60000"}}

func (b *builder) startPeer(ctx context.Context, s *side, name string) (output, error) {
	if err := s.unused(name); err != nil {
		return output{}, err
	}
	out, err := s.startNode(ctx, s.driver, oracle.NodeSpec{Name: name, Shared: true, Directives: peerDirectives, Pace: s.tempo.now()})
	if n := s.nodes[name]; n != nil {
		n.peer = true
	}
	return out, err
}

// command sends a CLUSTER command of the case, once the peer that it names is ready for it.
func (b *builder) command(ctx context.Context, c *call, step *planned) (output, error) {
	if peer := step.after.Node(step.meets); peer != nil && peer.Master != "" { // a real replica cannot exist before it has met the others
		return output{kind: "ok", lines: c.Step.Expect}, b.apply(ctx, c.side, step.after)
	} else if peer != nil {
		if err := b.apply(ctx, c.side, topology.Topology{*peer}); err != nil {
			return output{}, err
		}
	}
	out, err := c.Op.run(ctx, c)
	if err != nil || out.errorReply || step.after.Node(c.Actor).Master == "" {
		return out, err
	}
	return out, b.awaitSync(ctx, c.side, c.Actor)
}

// apply gives the running nodes a topology. The time that this takes is not charged to the case.
func (b *builder) apply(ctx context.Context, s *side, t topology.Topology) error {
	if b.pending = false; b.build == nil || b.way != withHook && !b.probed.StartsFull && len(t) == 1 && isEmpty(t[0]) {
		return nil
	}
	t = t.Clone()
	for i := range t {
		id, started := s.names.get(t[i].Name)
		if !started {
			return fmt.Errorf("topology: node %s has not been started", t[i].Name)
		}
		t[i].ID, t[i].Addr, t[i].Bus = id.id, id.addr, id.bus
	}
	s.budget.stop()
	defer s.budget.proceed()
	s.trace.note("building the topology " + describeTopology(t))
	if err := b.build.Build(ctx, t); err != nil {
		b.pending = true
		return b.explain(ctx, s, t, err)
	}
	for _, n := range t {
		if b.way != withHook || n.Master == "" {
			continue
		}
		if err := b.awaitSync(ctx, s, n.Name); err != nil {
			return err
		}
	}
	return nil
}

func isEmpty(n topology.Node) bool { return n.Slots.Empty() && n.Epoch == 0 && n.Hostname == "" }

// explain blames a failed build on a node that crashed or hangs, if there is one.
func (b *builder) explain(ctx context.Context, s *side, t topology.Topology, err error) error {
	for _, n := range t {
		if fault := s.nodes[n.Name].ping(ctx); fault != nil {
			return fault
		}
	}
	if _, named := errors.AsType[*topology.Error](err); named || ctx.Err() != nil {
		return err
	}
	return &topology.Error{Cause: "a node does not answer a CLUSTER command", Detail: err.Error()}
}

func (b *builder) awaitSync(ctx context.Context, s *side, replica string) error {
	conn, err := s.nodes[replica].prober(ctx)
	if err != nil {
		return err
	}
	s.budget.stop()
	defer s.budget.proceed()
	return topology.AwaitSync(ctx, conn)
}

// describeTopology is for transcripts: "a=0-8191 p=8192-16383 r->p".
func describeTopology(t topology.Topology) string {
	var text []byte
	for _, n := range t {
		if n.Master != "" {
			text = fmt.Appendf(text, " %s->%s", n.Name, n.Master)
		} else {
			text = fmt.Appendf(text, " %s=%s", n.Name, n.Slots)
		}
	}
	return string(text[1:])
}
