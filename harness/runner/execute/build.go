package execute

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/observe/topology"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/plan"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/slot"
)

// This file gives a target the topology of a case, if the target cannot be set up as the steps say: real nodes take the place of the puppets, and
// CLUSTER commands or the user's hook take the place of nodes.conf. Package plan chooses the method and says which topology each step declares.
//
// With real nodes, three things are not compared, because they follow from the way the cluster was built: epochs, the state of links, and whether a
// node prints its own IP address. A hook also replaces CLUSTER FAILOVER, by a topology in which the replica and its master have swapped roles.

// Builder sets up a case in a way that the target supports. Unless its method is [plan.AsWritten], real nodes of the target replace the puppets.
type Builder struct {
	method plan.Method
	plan   *plan.Plan
	server feature.Server
	build  topology.Builder // nil if there is nothing to build
	// pending is set while the nodes have not been given the latest topology. They may answer nothing sensible until then.
	pending bool
	// failure is why a topology was not built; it ends the case.
	failure *topology.Error
	// withoutEpochs is set once the server has refused to be given an epoch. The nodes then settle their epochs themselves.
	withoutEpochs bool
	// want is the expected block of the current step.
	want []string
	// caseNodes are the nodes that the case itself starts.
	caseNodes map[string]bool
}

// BuildTarget is what a builder knows about the server under test.
type BuildTarget struct {
	Server feature.Server
	// Hook is the shell command that builds topologies, if the method needs one.
	Hook string
	// Failures is shared with the other cases of a run. It may be nil.
	Failures *topology.Failures
}

// NewBuilder returns the builder for one run of a case.
func NewBuilder(p *plan.Plan, method plan.Method, t BuildTarget) *Builder {
	b := &Builder{method: method, plan: p, server: t.Server, caseNodes: map[string]bool{}}
	switch {
	case method == plan.WithHook:
		b.build = &topology.Hook{Command: t.Hook, Failures: t.Failures}
	case method == plan.WithCommands || method == plan.AsWritten && t.Server.StartsFull && p.Declares() && !t.Server.Lacks.Has(feature.Admin):
		b.build = topology.Commands{Login: p.Login(), Serial: t.Server.Missing&client.NoPipelines != 0, Failures: t.Failures}
	}
	return b
}

// Builds reports whether the nodes get their topology from anything but the steps of the case.
func (b *Builder) Builds() bool { return b.method != plan.AsWritten || b.build != nil }

// Failure returns why a topology was not built, or nil. b may be nil.
func (b *Builder) Failure() *topology.Error {
	if b == nil {
		return nil
	}
	return b.failure
}

// Pending reports whether the nodes are still waiting for their topology.
func (b *Builder) Pending() bool { return b.pending }

// Directives returns a redis.conf directive that lets a real peer sync from a node without delay. It returns nil if the case has no real peers.
func (b *Builder) Directives() [][2]string {
	if b.method == plan.AsWritten {
		return nil
	}
	return [][2]string{{"repl-diskless-sync-delay", "0"}}
}

// run performs one step.
func (b *Builder) run(ctx context.Context, on stage, st *verb.Reading) (Output, error) {
	b.want = st.Step.Expect
	if op, starts := st.Op.(*verb.StartNode); starts {
		b.caseNodes[op.Name] = true
	}
	out, err := b.perform(ctx, on, st, b.plan.Of(st))
	if failure, unbuilt := errors.AsType[*topology.Error](err); unbuilt {
		folded := *failure
		folded.Cause, folded.Detail = on.names.Fold(failure.Cause), on.names.Fold(failure.Detail)
		b.failure = &folded
		return Output{Kind: "topology", Lines: []string{b.failure.Error()}}, nil
	}
	return out, err
}

func (b *Builder) perform(ctx context.Context, on stage, st *verb.Reading, step *plan.Step) (out Output, err error) {
	node, _ := st.Op.(*verb.StartNode)
	external := b.method == plan.WithHook || b.method == plan.AsStarted
	out = Output{Kind: "ok", Lines: st.Step.Expect} // the answer to a step that the builder replaces
	switch {
	case step.Role == plan.RoleReady && b.server.Missing&step.Asks != 0:
		return out, nil
	case b.method == plan.AsWritten:
		if out, err = b.asWritten(ctx, on, st, step); err != nil || b.build == nil || node == nil || len(node.Lines) > 0 || node.FromOracle ||
			!verb.Is(out.Lines, verb.OK) {
			return out, err
		}
		return out, b.apply(ctx, on, topology.Topology{{Name: node.Name}}) // remove the slots that the server starts with
	case b.method == plan.WithHook && b.plan.HasEvents && step.Event != plan.EventNone:
		return b.event(ctx, on, st, step)
	case step.Role == plan.RoleNode:
		bare := *node
		bare.Lines = nil
		b.pending = true
		if out, err = on.Run(ctx, withOp(st, &bare)); err != nil || !verb.Is(out.Lines, verb.OK) {
			return out, err
		}
		if !external && len(node.Lines) == 0 {
			return out, b.apply(ctx, on, topology.Topology{{Name: node.Name}})
		}
	case step.Role == plan.RolePeer:
		if out, err = on.StartPeer(ctx, st.Op.(*verb.StartPuppet).Name, peerDirectives); err != nil || !b.pending {
			return out, err
		}
	case step.Role == plan.RoleAdmin && !external:
		return b.command(ctx, on, st, step)
	case step.Role == plan.RoleAdmin && verb.Has[*verb.Handover](st):
		if err := b.handover(ctx, on, st.Op.(*verb.Handover), step.Before); err != nil {
			return out, err
		}
	case step.Role == plan.RoleSilent:
		return out, nil
	case step.Role == plan.RoleNone || step.Role == plan.RoleReady:
		return on.Run(ctx, st)
	}
	if b.pending = true; external && step.More {
		return out, nil
	}
	if b.plan.AnyTopology { // some servers have no state without slots
		return out, b.apply(ctx, on, topology.Topology{{Name: step.After[0].Name, Slots: slot.Full()}})
	}
	return out, b.apply(ctx, on, step.After)
}

// event performs a step in which a node dies, returns or is promoted, and gives the hook the topology that results.
func (b *Builder) event(ctx context.Context, on stage, st *verb.Reading, step *plan.Step) (out Output, err error) {
	out = Output{Kind: "ok", Lines: st.Step.Expect}
	if step.Event == plan.EventDeath || step.Event == plan.EventReturn {
		out, err = on.Run(ctx, st)
	}
	if err != nil || step.Running == nil {
		return out, err
	}
	return out, b.apply(ctx, on, step.Running)
}

// withOp returns a step that does something else in the place of st.
func withOp(st *verb.Reading, op verb.Op) *verb.Reading {
	other := *st
	other.Op = op
	return &other
}

// asWritten runs a step as the case has it. If the server rejects a set-up command, with any error, asWritten tries an older form of the command. A
// rejected SET-CONFIG-EPOCH is skipped instead if the case's clients cannot see the epoch.
func (b *Builder) asWritten(ctx context.Context, on stage, st *verb.Reading, step *plan.Step) (Output, error) {
	out, err := on.Run(ctx, st)
	if err != nil || !step.Setup || step.Role != plan.RoleAdmin || !out.ErrorReply {
		return out, err
	}
	args, err := on.names.ExpandAll(st.Op.(*verb.Command).Words)
	if err != nil {
		return Output{}, err
	}
	if strings.EqualFold(args[1], "SET-CONFIG-EPOCH") && b.plan.Portable {
		b.withoutEpochs = true
		return Output{Kind: "ok", Lines: st.Step.Expect}, nil
	}
	older := olderForm(args)
	if older == nil {
		return out, nil
	}
	on.trace.note("the server answered " + out.Lines[0] + "; trying an older form")
	if second, err := on.Run(ctx, withOp(st, &verb.Command{Words: scenario.Words(older...)})); err != nil || !second.ErrorReply {
		return second, err
	}
	return out, nil
}

// olderForm returns a CLUSTER command in the syntax of Redis 3, which has no ranges and no bus port, or nil if there is no such form.
func olderForm(args []string) []string {
	switch sub := strings.ToUpper(args[1]); {
	case strings.HasSuffix(sub, "RANGE"):
		slots, _ := plan.SlotArguments(args[2:], true) // already validated by the plan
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

// peerDirectives are redis.conf directives that keep a node that stands in for a puppet from suspecting the others on a busy machine.
var peerDirectives = [][2]string{{"cluster-node-timeout", "60000"}}

// command sends a CLUSTER command of the case, once the peer that it names is ready for it.
func (b *Builder) command(ctx context.Context, on stage, st *verb.Reading, step *plan.Step) (Output, error) {
	if peer := step.After.Node(step.Meets); peer != nil && peer.Master != "" { // a real replica must meet the others first
		return Output{Kind: "ok", Lines: st.Step.Expect}, b.apply(ctx, on, step.After)
	} else if peer != nil {
		if err := b.apply(ctx, on, topology.Topology{*peer}); err != nil {
			return Output{}, err
		}
	}
	out, err := b.asWritten(ctx, on, st, step)
	if err != nil || out.ErrorReply || step.After.Node(st.Actor).Master == "" {
		return out, err
	}
	return out, b.awaitSync(ctx, on, st.Actor)
}

// apply gives the running nodes a topology. The time that this takes is not charged to the case.
func (b *Builder) apply(ctx context.Context, on stage, t topology.Topology) error {
	if b.pending = false; b.build == nil || b.method != plan.WithHook && !b.server.StartsFull && len(t) == 1 && isEmpty(t[0]) {
		return nil
	}
	t, err := located(on, t)
	if err != nil {
		return err
	}
	on.budget.pause() // the time does not count against the case
	defer on.budget.resume()
	on.trace.note("building the topology " + t.Summary())
	if err := b.build.Build(ctx, t); err != nil {
		b.pending = true
		return b.explain(ctx, on, t, err)
	}
	for _, n := range t {
		if b.method != plan.WithHook || n.Master == "" {
			continue
		}
		if err := b.awaitSync(ctx, on, n.Name); err != nil {
			return err
		}
	}
	return nil
}

// located returns a topology with the ids and addresses of its nodes.
func located(on stage, t topology.Topology) (topology.Topology, error) {
	t = t.Clone()
	for i := range t {
		id, started := on.names.Get(t[i].Name)
		if !started {
			return nil, fmt.Errorf("topology: node %s has not been started", t[i].Name)
		}
		t[i].ID, t[i].Addr, t[i].Bus = id.ID, id.Addr, id.Bus
	}
	return t, nil
}

// handover has the user's topology hook migrate a slot in the server's own way. It does nothing if there is no hook.
func (b *Builder) handover(ctx context.Context, on stage, op *verb.Handover, t topology.Topology) error {
	t, err := located(on, t)
	hook, hooked := b.build.(*topology.Hook)
	if err != nil || !hooked {
		return err
	}
	on.budget.pause() // the time does not count against the case
	defer on.budget.resume()
	if err := hook.Migrate(ctx, t, op.To, op.Slot); err != nil {
		b.pending = true
		return b.explain(ctx, on, t, err)
	}
	return nil
}

func isEmpty(n topology.Node) bool { return n.Slots.Empty() && n.Epoch == 0 && n.Hostname == "" }

// explain blames a failed build on a node that crashed or hangs, if there is one.
func (b *Builder) explain(ctx context.Context, on stage, t topology.Topology, err error) error {
	for _, n := range t {
		if fault := on.nodes[n.Name].ping(ctx); fault != nil {
			return fault
		}
	}
	if _, named := errors.AsType[*topology.Error](err); named || ctx.Err() != nil {
		return err
	}
	return &topology.Error{Cause: "a node does not answer a CLUSTER command", Detail: err.Error()}
}

func (b *Builder) awaitSync(ctx context.Context, on stage, replica string) error {
	conn, err := on.nodes[replica].checkConn(ctx)
	if err != nil {
		return err
	}
	on.budget.pause() // the time does not count against the case
	defer on.budget.resume()
	return topology.AwaitSync(ctx, on.nodes[replica].live.Addr(), conn)
}
