package execute

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/observe/state"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/peer/puppet"
	"github.com/slotdiff/slotdiff/harness/step/names"
	"github.com/slotdiff/slotdiff/harness/step/plan"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/crash"
	"github.com/slotdiff/slotdiff/wire/bus"
)

func (c *call) startNode(ctx context.Context, op *verb.StartNode) (Output, error) {
	if err := c.side.unused(op.Name); err != nil {
		return Output{}, err
	}
	traits := c.side.traits
	spec := oracle.NodeSpec{
		Name: op.Name, Shared: !traits.FillsDisk, Pauses: traits.OwnProcess, Relapses: traits.GoesDownAgain, Pace: c.side.clock.now(),
	}
	driver := c.side.driver
	if op.FromOracle {
		driver = c.side.oracle
	}
	var err error
	if spec.Directives, err = op.Config(c.side.names); err != nil {
		return Output{}, err
	}
	if spec.Files, err = op.Files(c.side.names); err != nil {
		return Output{}, fmt.Errorf("node %s: %w", op.Name, err)
	}
	if err := addModule(ctx, driver, &spec); err != nil {
		return Output{}, err
	}
	return c.side.startNode(ctx, driver, spec)
}

// startNode starts a server and learns its id. A refusal to start is an answer, not an error, because a case may be testing for it.
func (s *side) startNode(ctx context.Context, driver oracle.Driver, spec oracle.NodeSpec) (Output, error) {
	if driver == s.driver || s.referenceKind == refkind.OtherBuild {
		spec.Directives = s.accepted(spec.Directives, s.serverOf(driver))
	}
	spec.Directives = s.inMode(spec.Directives, driver)
	front, err := s.openRelay(&spec)
	if err == nil && s.traits.Replaced[spec.Name] { // a port that the driver reserves would be released with the first server
		err = s.reservePorts("node "+spec.Name, func(port *oracle.Port) error {
			spec.Port = port
			return nil
		})
	}
	if err != nil {
		return Output{}, err
	}
	var live oracle.Node
	err = s.inTurn(ctx, func() (err error) {
		if err := s.adaptConf(ctx, driver, spec.Files); err != nil {
			return err
		}
		live, err = driver.Start(ctx, s.withID(driver, spec))
		return err
	})
	if err != nil {
		return s.failedStart(ctx, driver, spec.Name, err)
	}
	n := &node{
		name: spec.Name, spec: spec, driver: driver, live: live, front: front,
		names: s.names, trace: s.trace, injected: s.injected, conns: map[string]*client.Conn{}, retryPing: s.retryPing, login: s.login,
	}
	n.missing = s.serverOf(driver).Missing
	if driver != s.driver {
		s.trace.note("node " + n.name + " is " + driver.Identity().String())
	}
	n.auth = n.login == nil && slices.ContainsFunc(spec.Directives, func(d [2]string) bool { return d[0] == "requirepass" && d[1] != "" })
	s.nodes[spec.Name] = n
	live.AllowExit(s.traits.MayExit[spec.Name])
	s.clock.join(live)
	s.order = append(s.order, spec.Name)
	s.names.Set(spec.Name, n.identity(""))
	if front.IsValid() {
		if err := s.relays.Serve(spec.Name, live.BusAddr()); err != nil {
			return Output{}, err
		}
	}
	if n.auth {
		return ok, nil
	}
	if s.needsX86 {
		if machine := n.otherProcessor(ctx); machine != "" {
			return Output{Lines: []string{"runs on " + machine}, lacks: "the floating-point arithmetic of x86, which " + machine + " does not have"}, nil
		}
	}
	if slices.Contains(spec.Directives, [2]string{"cluster-enabled", "no"}) {
		return s.standalone(ctx, n)
	}
	return ok, s.greet(ctx, n)
}

// withID gives a node its id from the seed, unless the case tests a start without a nodes.conf.
func (s *side) withID(driver oracle.Driver, spec oracle.NodeSpec) oracle.NodeSpec {
	if s.traits.NoConf {
		return spec
	}
	return s.serverOf(driver).WithID(driver, spec, feature.NodeID(s.seed, spec.Name))
}

// failedStart turns the error of a start into a refusal, a crash or a hang, if the server is to blame.
func (s *side) failedStart(ctx context.Context, driver oracle.Driver, name string, err error) (Output, error) {
	start, isStart := errors.AsType[*oracle.StartError](err)
	exit, exited := errors.AsType[*oracle.ExitError](err)
	switch {
	case !isStart || !start.OfServer() || ctx.Err() != nil:
		return Output{}, err
	case errors.Is(err, oracle.ErrSilent), exited && exit.Failed():
		return Output{}, failureAtStart(ctx, name, err)
	case !exited:
		return Output{}, &faultError{verdict.Fault{Kind: verdict.FaultHang, Node: name, Detail: err.Error(), Timing: true}}
	}
	s.trace.note(err.Error())
	s.names.Set(name, names.Identity{Addr: start.Addr, Bus: start.Bus})
	if lines := splitLines(strings.TrimSpace(crash.BeforeLeaks(exit.Log))); len(lines) > 0 {
		s.lastLogLine = s.names.Fold(logMessage(lines[len(lines)-1]))
	}
	return refusal(driver.Identity(), exit.Log), nil
}

// standalone completes the start of a node that the case runs without cluster mode. A server that ignores "cluster-enabled no", and still has a
// cluster id, cannot run the case.
func (s *side) standalone(ctx context.Context, n *node) (Output, error) {
	c, err := n.checkConn(ctx)
	if err != nil {
		return Output{}, err
	}
	if id, _ := n.askID(c, n.missing); id != "" && n.driver.Identity().How != oracle.Bundled { // without cluster mode, the query should fail
		return n.unlessUnsupported("a start without cluster mode", errors.ErrUnsupported)
	}
	n.missing |= client.NoClusterMyID | client.NoClusterNodes | client.NoSaveConfig
	return ok, s.greet(ctx, n)
}

// accepted returns the redis.conf directives to start a node with. It adds the directives of the side's [Builder], and leaves out any
// directive that only tunes a server and that this server refuses.
func (s *side) accepted(directives [][2]string, server *feature.Server) [][2]string {
	if s.builder != nil {
		directives = append(s.builder.Directives(), directives...)
	}
	return slices.DeleteFunc(slices.Clone(directives), func(d [2]string) bool { return plan.IsTuning(d[0], d[1]) && !server.Takes(d[0]) })
}

// failureAtStart returns a [faultError] if err says that the server has crashed or hangs, and otherwise err.
func failureAtStart(ctx context.Context, node string, err error) error {
	switch {
	case ctx.Err() != nil:
	case oracle.HasFailed(err):
		return &faultError{verdict.Fault{Kind: verdict.FaultCrash, Node: node, Detail: err.Error()}}
	case errors.Is(err, oracle.ErrSilent):
		return &faultError{verdict.Fault{Kind: verdict.FaultHang, Node: node, Detail: err.Error()}}
	}
	return err
}

// greet waits until a node that has just started is ready, and learns its id. If the case takes snapshots, it also reads the node's initial values,
// so that a snapshot can show how they have changed.
func (s *side) greet(ctx context.Context, n *node) error {
	if server := s.serverOf(n.driver); server.ServesLate {
		s.budget.pause() // the time does not count against the case
		server.AwaitStart(ctx, n.live)
		s.budget.resume()
	}
	if err := s.learnID(ctx, n); err != nil || !s.snapshots || s.server.Lacks&plan.SnapshotNeeds != 0 || s.server.AvoidsQueries() {
		return err
	}
	c, err := n.checkConn(ctx)
	if err == nil {
		n.origin = state.ReadOrigin(c, s.pongs)
	}
	return err
}

// learnID asks a node for its id, so that the case can refer to it.
func (s *side) learnID(ctx context.Context, n *node) error {
	c, err := n.checkConn(ctx)
	if err != nil {
		return err
	}
	id, err := n.askID(c, n.missing|s.serverOf(n.driver).Late)
	if err != nil {
		return fmt.Errorf("node %s: CLUSTER MYID: %w", n.name, err)
	}
	if id == "" {
		id = puppet.ID(s.seed, n.name).String() // a topology hook may give the node this id
	}
	s.names.Set(n.name, n.identity(id))
	s.awaitHandshakes(ctx)
	if s.traits.Relayed[n.name] {
		s.relays.Know(n.name, bus.IDFrom(id))
	}
	return nil
}

// askID asks a server for its id in a way that it understands. The id is empty if the server does not say.
func (n *node) askID(c *client.Conn, missing client.Missing) (string, error) {
	if missing&client.NoClusterMyID == 0 {
		return c.Text("CLUSTER", "MYID")
	}
	if missing&client.NoClusterNodes != 0 {
		return "", nil
	}
	reply, err := c.Do("CLUSTER", "NODES")
	return client.OwnID(client.Listing(reply), n.live.Addr().Port()), err
}

// identity returns how the other actors know the node. Its bus address is that of its relay, if it has one.
func (n *node) identity(id string) names.Identity {
	out := names.Identity{ID: id, Addr: n.live.Addr(), Bus: n.live.BusAddr()}
	if n.front.IsValid() {
		out.Bus, out.Hidden = n.front, out.Bus
	}
	return out
}

// unused returns an error if an actor of that name exists.
func (s *side) unused(name string) error {
	if _, taken := s.names.Get(name); taken {
		return fmt.Errorf("%s: this name is already in use", name)
	}
	return nil
}
