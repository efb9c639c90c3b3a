package runner

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/client"
	"github.com/slotdiff/slotdiff/harness/loopback"
	"github.com/slotdiff/slotdiff/harness/puppet"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/target/feature"
	"github.com/slotdiff/slotdiff/internal/target/state"
	"github.com/slotdiff/slotdiff/internal/target/topology"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// StartNode is the op of node.
type StartNode struct {
	Name       string
	FromOracle bool // it runs the oracle's server on both sides
	Directives []Directive
	Lines      []string // the contents of its files; see nodeFiles
}

// Directive is a setting in a node's configuration.
type Directive struct {
	Key   string
	Value word
}

var verbNode = &Verb{
	Name: "node", Where: OnLine,
	Usage: "node NAME [make=oracle] [directive=value ...]\n[nodes.conf lines]\n[file NAME [commands|torn|quoted], then its lines ...]",
	Doc: "Starts a server in cluster mode with these configuration directives and waits until it accepts connections; the target's " +
		"node starts after the oracle's. Input lines are the nodes.conf that it finds, up to a line `file NAME`: the lines after that " +
		"one are a file in its directory. With `commands` each line is a command that the file holds in RESP, as in an append-only " +
		"file; with `torn` the last line is cut off; with `quoted` each line is a Go string literal, written without an added newline. " +
		"`cluster-port=free` picks an unused port. `cluster-enabled=no` starts it without cluster mode. With `make=oracle` the node is " +
		"the oracle's server on the target side, too; see Mixed clusters. If the server refuses to start, the answer is its error and " +
		"the last line of its log.",
	read: func(r *reader) Op {
		if len(r.words) == 0 {
			r.fail("a name is missing")
			return nil
		}
		op := &StartNode{Name: r.words[0].String(), Lines: r.step.Input}
		for _, w := range r.words[1:] {
			key, value, isPair := w.KeyValue()
			switch {
			case !isPair || strings.TrimSpace(key) == "":
				r.fail("%q is not directive=value", w.String())
			case key != scenario.MakeKey:
				op.Directives = append(op.Directives, Directive{key, value})
			case value.String() != scenario.MakeOracle:
				r.fail("%s: want %s=%s", w, scenario.MakeKey, scenario.MakeOracle)
			default:
				op.FromOracle = true
			}
		}
		return op
	},
	lines: true, fixed: 1,
}

func (op *StartNode) names() []string { return []string{op.Name} }

func (op *StartNode) needs() (needs oracle.Capabilities) {
	if len(op.Directives) > 0 || op.FromOracle {
		needs |= oracle.CapConf
	}
	if len(op.Lines) > 0 {
		needs |= oracle.CapFiles
	}
	return needs
}

func (op *StartNode) check(r *dryRun, _ string) error {
	_, err := nodeFiles(op.Lines, r.names.lookup)
	return err
}

func (op *StartNode) allowed(r *dryRun, _ string, g loopback.Guard) error {
	conf, _ := op.directives(r.names) // a node with invalid arguments is never started
	files, _ := nodeFiles(op.Lines, r.names.lookup)
	return g.Start(conf, files)
}

func (op *StartNode) directives(n *names) (out [][2]string, err error) {
	for _, d := range op.Directives {
		v, err := d.Value.Expand(n.lookup)
		if err != nil {
			return nil, err
		}
		out = append(out, [2]string{d.Key, v})
	}
	return out, nil
}

func (op *StartNode) run(ctx context.Context, c *call) (output, error) {
	if err := c.side.unused(op.Name); err != nil {
		return output{}, err
	}
	spec := oracle.NodeSpec{Name: op.Name, Shared: !c.side.ownProcess, Relapses: c.side.goesDownAgain, Pace: c.side.clock.now()}
	driver := c.side.driver
	if op.FromOracle {
		driver = c.side.oracle
	}
	var err error
	if spec.Directives, err = op.directives(c.side.names); err != nil {
		return output{}, err
	}
	if spec.Files, err = nodeFiles(op.Lines, c.side.names.lookup); err != nil {
		return output{}, fmt.Errorf("node %s: %w", op.Name, err)
	}
	if err := addModule(ctx, driver, &spec); err != nil {
		return output{}, err
	}
	return c.side.startNode(ctx, driver, spec)
}

// startNode starts a server and learns its id. A refusal to start is an answer, not an error, because a case may be testing for it.
func (s *side) startNode(ctx context.Context, driver oracle.Driver, spec oracle.NodeSpec) (output, error) {
	if driver == s.driver {
		spec.Directives = s.accepted(spec.Directives)
	}
	spec.Directives = s.inMode(spec.Directives, driver)
	front, err := s.openRelay(&spec)
	if err == nil && s.replaced[spec.Name] { // a port of the driver's would be released with the first server
		err = s.reservePorts("node "+spec.Name, func(port *oracle.Port) error {
			spec.Port = port
			return nil
		})
	}
	if err != nil {
		return output{}, err
	}
	var live oracle.Node
	err = s.inTurn(ctx, func() (err error) {
		live, err = driver.Start(ctx, spec)
		return err
	})
	if err != nil {
		return s.failedStart(ctx, driver, spec.Name, err)
	}
	n := &node{
		name: spec.Name, spec: spec, driver: driver, live: live, front: front,
		names: s.names, trace: s.trace, injected: s.injected, conns: map[string]*client.Conn{}, retryPing: s.retryPing,
	}
	if driver == s.driver {
		n.missing = s.server.Missing
	} else {
		s.trace.note("node " + n.name + " is " + driver.Identity().String())
	}
	n.auth = slices.ContainsFunc(spec.Directives, func(d [2]string) bool { return d[0] == "requirepass" && d[1] != "" })
	s.nodes[spec.Name] = n
	s.clock.join(live)
	s.order = append(s.order, spec.Name)
	s.names.set(spec.Name, n.identity(""))
	if front.IsValid() {
		if err := s.relays.Serve(spec.Name, live.BusAddr()); err != nil {
			return output{}, err
		}
	}
	if n.auth {
		return ok, nil
	}
	if s.needsX86 {
		if machine := n.otherProcessor(ctx); machine != "" {
			return output{lines: []string{"runs on " + machine}, lacks: "the floating-point arithmetic of x86, which " + machine + " does not have"}, nil
		}
	}
	if slices.Contains(spec.Directives, [2]string{"cluster-enabled", "no"}) {
		return s.standalone(ctx, n)
	}
	return ok, s.learnID(ctx, n)
}

// failedStart turns the error of a start into a refusal, a crash or a hang, if the server is to blame.
func (s *side) failedStart(ctx context.Context, driver oracle.Driver, name string, err error) (output, error) {
	start, isStart := errors.AsType[*oracle.StartError](err)
	exit, exited := errors.AsType[*oracle.ExitError](err)
	switch {
	case !isStart || !start.OfServer() || ctx.Err() != nil:
		return output{}, err
	case !exited:
		return output{}, &faultError{verdict.Fault{Kind: verdict.FaultHang, Node: name, Detail: err.Error(), Timing: true}}
	case exit.Crashed:
		return output{}, crashAtStart(ctx, name, err)
	}
	s.trace.note(err.Error())
	s.names.set(name, identity{addr: start.Addr, bus: start.Bus})
	if lines := splitLines(strings.TrimSpace(exit.Log)); len(lines) > 0 {
		s.lastLogLine = s.names.fold(logMessage(lines[len(lines)-1]))
	}
	return refusal(driver.Identity(), exit.Log), nil
}

// standalone ends the start of a node without cluster mode. A server that ignores the directive cannot run the case.
func (s *side) standalone(ctx context.Context, n *node) (output, error) {
	c, err := n.prober(ctx)
	if err != nil {
		return output{}, err
	}
	if id, _ := nodeID(c, n.missing); id != "" && n.driver.Identity().How != oracle.Bundled { // an error is the right answer
		return n.unlessUnsupported("a start without cluster mode", errors.ErrUnsupported)
	}
	n.missing |= client.NoClusterMyID | client.NoClusterNodes | client.NoSaveConfig
	return ok, s.learnID(ctx, n)
}

// accepted leaves out the tuning directives that the server refuses, and adds the one that lets a real peer sync from it at once.
func (s *side) accepted(directives [][2]string) [][2]string {
	if s.builder != nil && s.builder.method != asWritten {
		directives = append([][2]string{{"repl-diskless-sync-delay", "0"}}, directives...)
	}
	return slices.DeleteFunc(slices.Clone(directives), func(d [2]string) bool {
		return isTuning(d[0], d[1]) && (s.server.Lacks.Has(feature.RedisConf) || slices.Contains(s.server.Refused, d[0]))
	})
}

// crashAtStart returns a crash fault if err says that the server crashed, and otherwise err.
func crashAtStart(ctx context.Context, node string, err error) error {
	if exit, ok := errors.AsType[*oracle.ExitError](err); ok && exit.Crashed && ctx.Err() == nil {
		return &faultError{verdict.Fault{Kind: verdict.FaultCrash, Node: node, Detail: err.Error()}}
	}
	return err
}

// learnID asks a node for its id, so that the case can refer to it.
func (s *side) learnID(ctx context.Context, n *node) error {
	c, err := n.prober(ctx)
	if err != nil {
		return err
	}
	id, err := nodeID(c, n.missing)
	if err != nil {
		return fmt.Errorf("node %s: CLUSTER MYID: %w", n.name, err)
	}
	if id == "" {
		id = puppet.ID(s.seed, n.name).String() // a topology hook may give it to the node
	}
	s.names.set(n.name, n.identity(id))
	if s.snapshots && s.server.Lacks&snapshotNeeds == 0 {
		n.origin = state.ReadOrigin(c)
	}
	if s.relayed[n.name] {
		s.relays.Know(n.name, bus.IDFrom(id))
	}
	return nil
}

// nodeID asks a server for its id in a way that it understands. The id is empty if the server does not say.
func nodeID(c *client.Conn, missing client.Missing) (string, error) {
	if missing&client.NoClusterMyID == 0 {
		return c.Text("CLUSTER", "MYID")
	}
	if missing&client.NoClusterNodes != 0 {
		return "", nil
	}
	reply, err := c.Do("CLUSTER", "NODES")
	for text := range strings.Lines(string(reply.Str)) {
		if l, isNode := topology.ParseLine(text); isNode && slices.Contains(l.Flags, "myself") {
			return l.Name, nil
		}
	}
	return "", err
}

// identity returns how the other actors know the node. Its bus address is that of its relay, if it has one.
func (n *node) identity(id string) identity {
	out := identity{id: id, addr: n.live.Addr(), bus: n.live.BusAddr()}
	if n.front.IsValid() {
		out.bus, out.hidden = n.front, out.bus
	}
	return out
}

// unused returns an error if an actor of that name exists.
func (s *side) unused(name string) error {
	if _, taken := s.names.get(name); taken {
		return fmt.Errorf("%s: this name is already in use", name)
	}
	return nil
}
