package runner

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/harness/client"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/target/feature"
	"github.com/slotdiff/slotdiff/internal/target/topology"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/slot"
)

// builder sets up a case in a way that the target supports. Unless its method is asWritten, real nodes of the target replace the puppets.
type builder struct {
	method setupMethod
	plan   *plan
	probed *Probed
	build  topology.Builder // nil if there is nothing to build
	// pending is set while the nodes have not been given the latest topology. They may answer nothing sensible until then.
	pending bool
	// failure is why a topology was not built; it ends the case.
	failure *topology.Error
	// withoutEpochs is set once the server has refused to be given an epoch. The nodes then settle their epochs themselves.
	withoutEpochs bool
	// want is the expected block of the current step.
	want []string
}

func newBuilder(w setupMethod, p *plan, cfg Config) *builder {
	probed, failures := cfg.Probed, &cfg.Probed.failures
	if cfg.retry {
		failures = nil
	}
	b := &builder{method: w, plan: p, probed: probed}
	switch {
	case w == withHook:
		b.build = &topology.Hook{Command: probed.Hook, Failures: failures}
	case w == withCommands || w == asWritten && probed.StartsFull && p.asWritten != 0 && !probed.Lacks.Has(feature.Admin):
		b.build = topology.Commands{Serial: probed.Missing&client.NoPipelines != 0, Failures: failures}
	}
	return b
}

// run performs one step.
func (b *builder) run(ctx context.Context, c *call) (output, error) {
	b.want = c.Step.Expect
	out, err := b.perform(ctx, c, b.plan.steps[c.Reading])
	if failure, unbuilt := errors.AsType[*topology.Error](err); unbuilt {
		b.failure = &topology.Error{Cause: c.side.names.fold(failure.Cause), Detail: c.side.names.fold(failure.Detail), Former: failure.Former}
		return output{kind: "topology", lines: []string{b.failure.Error()}}, nil
	}
	return out, err
}

func (b *builder) perform(ctx context.Context, c *call, step *planned) (out output, err error) {
	node, _ := c.Op.(*StartNode)
	external := b.method == withHook || b.method == asStarted
	out = output{kind: "ok", lines: c.Step.Expect} // the answer to a step that the builder replaces
	switch {
	case step.role == roleReady && b.probed.Missing&step.asks != 0:
		return out, nil
	case b.method == asWritten:
		if out, err = b.asWritten(ctx, c, step); err != nil || b.build == nil || node == nil || len(node.Lines) > 0 || node.FromOracle ||
			!slices.Equal(out.lines, ok.lines) {
			return out, err
		}
		return out, b.apply(ctx, c.side, topology.Topology{{Name: node.Name}}) // remove the slots that the server starts with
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
	case step.role == roleSilent:
		return out, nil
	case step.role == roleNone || step.role == roleReady:
		return c.run(ctx)
	}
	if b.pending = true; external && step.more {
		return out, nil
	}
	if b.plan.anyTopology { // some servers have no state without slots
		return out, b.apply(ctx, c.side, topology.Topology{{Name: step.after[0].Name, Slots: slot.Full()}})
	}
	return out, b.apply(ctx, c.side, step.after)
}

// asWritten runs a step. If it is a set-up command that the server rejects, whatever it says, an older form is tried. SET-CONFIG-EPOCH is
// skipped if clients cannot see the epoch.
func (b *builder) asWritten(ctx context.Context, c *call, step *planned) (output, error) {
	out, err := c.run(ctx)
	if err != nil || !step.setup || step.role != roleAdmin || !out.errorReply {
		return out, err
	}
	args, err := c.expandAll(c.Op.(*Command).Words)
	if err != nil {
		return output{}, err
	}
	if strings.EqualFold(args[1], "SET-CONFIG-EPOCH") && b.plan.portable {
		b.withoutEpochs = true
		return output{kind: "ok", lines: c.Step.Expect}, nil
	}
	older := olderForm(args)
	if older == nil {
		return out, nil
	}
	c.side.trace.note("the server answered " + out.lines[0] + "; trying an older form")
	if second, err := (&Command{Words: scenario.Words(older...)}).run(ctx, c); err != nil || !second.errorReply {
		return second, err
	}
	return out, nil
}

// olderForm returns a CLUSTER command in the syntax of Redis 3, which has no ranges and no bus port, or nil if there is no such form.
func olderForm(args []string) []string {
	switch sub := strings.ToUpper(args[1]); {
	case strings.HasSuffix(sub, "RANGE"):
		slots, _ := slotArguments(args[2:], true) // already validated by the plan
		older := []string{args[0], strings.TrimSuffix(sub, "RANGE")}
		for s := range slots.All() {
			older = append(older, strconv.Itoa(int(s)))
		}
		return older
	case sub == "MEET" && len(args) == 5:
		if port, err := strconv.Atoi(args[3]); err == nil && args[4] == strconv.Itoa(port+oracle.BusOffset) {
			return args[:4]
		}
	}
	return nil
}

// peerDirectives keep a node that stands in for a puppet from suspecting the others on a busy machine.
var peerDirectives = [][2]string{{"cluster-node-timeout", "60000"}}

func (b *builder) startPeer(ctx context.Context, s *side, name string) (output, error) {
	if err := s.unused(name); err != nil {
		return output{}, err
	}
	out, err := s.startNode(ctx, s.driver, oracle.NodeSpec{Name: name, Shared: true, Directives: peerDirectives, Pace: s.clock.now()})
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
	out, err := b.asWritten(ctx, c, step)
	if err != nil || out.errorReply || step.after.Node(c.Actor).Master == "" {
		return out, err
	}
	return out, b.awaitSync(ctx, c.side, c.Actor)
}

// apply gives the running nodes a topology. The time that this takes is not charged to the case.
func (b *builder) apply(ctx context.Context, s *side, t topology.Topology) error {
	if b.pending = false; b.build == nil || b.method != withHook && !b.probed.StartsFull && len(t) == 1 && isEmpty(t[0]) {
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
	s.budget.pause()
	defer s.budget.resume()
	s.trace.note("building the topology " + describeTopology(t))
	if err := b.build.Build(ctx, t); err != nil {
		b.pending = true
		return b.explain(ctx, s, t, err)
	}
	for _, n := range t {
		if b.method != withHook || n.Master == "" {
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
	s.budget.pause()
	defer s.budget.resume()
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
