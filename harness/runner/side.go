package runner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/client"
	"github.com/slotdiff/slotdiff/harness/liar"
	"github.com/slotdiff/slotdiff/harness/mask"
	"github.com/slotdiff/slotdiff/harness/relay"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/suite"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/target/feature"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/bus"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// side is the nodes of one driver and their puppets. Only one goroutine uses it at a time.
type side struct {
	role          verdict.Source
	driver        oracle.Driver // starts its nodes
	oracle        oracle.Driver // starts nodes with make=oracle; equals driver on the oracle side
	dialect       bus.Dialect   // of the driver's servers
	seed          uint64
	starts        suite.Gate
	budget        *budget // for the steps, and then for the end-of-case checks
	names         *names
	nodes         map[string]*node
	order         []string // node names in start order
	puppets       map[string]*actor
	relayed       map[string]bool // the nodes that get a relay, known before any starts
	relays        *relay.Net
	ports         []*oracle.Port // reserved for puppets, relays and replaced nodes
	omit          string         // the omit header, applied to what puppets receive
	ownProcess    bool           // a step of the case acts on the process of a node
	goesDownAgain bool           // the cluster goes down again after it was up
	clock         fastClock
	lag           lag
	retryPing     bool
	expect        []string // the current step's block, for its placeholders
	// hardened is set if the driver's own nodes run in hardened mode.
	hardened bool
	proven   *Proven
	injected *liar.Fault // the fault injected into the nodes' output, or nil
	trace    *trace
	// These belong to the current step.
	turn      turn
	waiter    *waiter
	reference *referenceAnswer
	// alternatives are the answers of other servers that the target may give too.
	alternatives [][]string

	exitsAfter map[*Reading]string // see [exitsAfter]
	replaced   map[string]bool     // see [replaced]
	retired    map[string]string   // the logs of servers that were replaced

	// stepImpossible is set if the harness could not do the last step because of the server; see [causedByServer].
	stepImpossible bool
	// lastLogLine is the last line in the log of a server that refused to start.
	lastLogLine string

	// These are set on a target that was probed.
	server  feature.Server
	builder *builder    // nil if the steps run as written
	waits   *waitRecord // nil if no wait is cut short

	probeAtEnd bool // see scenario.Header.ProbeAtEnd
	targetOnly bool // see scenario.Header.TargetOnly
	needsX86   bool // see [needX86]
	snapshots  bool // it takes a full snapshot
	restarts   bool // a step restarts a node
	pollsKeys  bool // see [pollsKeys]
	trusted    bool // see Config.TrustRecording
}

// newSide returns a side on which nothing has started. c may be nil. The steps determine which nodes get relays.
func newSide(w verdict.Source, d oracle.Driver, cfg Config, c *scenario.Case, steps []*Reading) *side {
	s := &side{
		role: w, driver: d, lag: lag(cfg.Lag), proven: cfg.Proven, retryPing: cfg.Again != nil, oracle: cfg.Oracle, seed: cfg.Seed,
		starts: cfg.starts, names: newNames(),
		nodes: map[string]*node{}, puppets: map[string]*actor{}, trace: newTrace(), clock: fastClock{speed: 1},
		relayed: relayed(steps), replaced: replaced(steps), retired: map[string]string{}, exitsAfter: exitsAfter(steps),
	}
	if d != nil {
		s.dialect = cfg.dialectOf(d)
	}
	s.names.free = map[string]*oracle.Port{}
	s.hardened = w == verdict.Target && cfg.Mode == Hardened
	s.snapshots = cfg.Snapshot && cfg.Oracle != nil || slices.ContainsFunc(steps, takesFullSnapshot)
	s.pollsKeys, s.restarts = slices.ContainsFunc(steps, pollsKeys), slices.ContainsFunc(steps, restarts)
	s.relays = newRelays(s.trace, cfg.tls)
	if w == verdict.Target {
		s.injected = cfg.Lie
	}
	if p, ok := d.(oracle.Paced); ok && p.Paced() && c != nil {
		s.clock.speed = maxSpeed(c, cfg.Pace)
	}
	if c != nil {
		s.omit = c.Header.Omit
		s.probeAtEnd = c.Header.ProbeAtEnd
		s.targetOnly = c.Header.TargetOnly
		s.needsX86 = slices.Contains(c.Header.Needs, needX86)
		s.goesDownAgain = goesDownAgain(c)
		s.ownProcess = slices.ContainsFunc(c.StepList(), actsOnProcess)
	}
	return s
}

// adapt configures a side for a probed target.
func (s *side) adapt(cfg Config, b *builder) {
	s.server, s.builder, s.waits = cfg.Probed.Server, b, &cfg.Probed.waits
	if cfg.retry {
		s.waits = new(waitRecord)
	}
}

// output is a verb's result before folding and masking. Its kind selects the masks.
type output struct {
	split bool // the nodes that agree polled gave different answers
	kind  string
	lines []string
	// errorReply is set when a node answered with an error.
	errorReply bool
	// replyPending is set when a reply timed out and may still arrive.
	replyPending bool
	// surplus is set when a further reply followed the one to a command.
	surplus bool
	// lacks is what the server does not have that the step needs.
	lacks string
	// exact holds values that the lines do not show but on which nodes must also agree.
	exact string
}

// perform executes one step and returns the side's answer, which includes any fault.
func (s *side) perform(ctx context.Context, st *Reading) *verdict.Answer {
	if late := s.lag.step(); late > 0 {
		_ = pause(ctx, late, nil) // the step reports a canceled ctx
	}
	start := time.Now()
	s.trace.step(st.Step)
	if n := s.nodes[s.exitsAfter[st]]; n != nil {
		n.down = true
	}
	s.expect = st.Step.Expect
	out, err := s.execute(ctx, st)
	// A reply that is too large is an answer of the target. From the oracle it is a fault, because there is nothing to compare with.
	if errors.Is(err, client.ErrTooLarge) && s.role == verdict.Target {
		_, limit, _ := strings.Cut(err.Error(), client.ErrTooLarge.Error())
		out, err = output{kind: out.kind, lines: []string{client.ErrTooLarge.Error() + limit}}, nil
	}
	a := s.canonical(out)
	if err == nil {
		err = s.checkInvariants(ctx, out)
	}
	a.Lacks, a.Surplus, a.NoCommand = out.lacks, out.surplus, s.server.NoCommand(out.kind, out.lines)
	var need *oracle.NeedError
	switch {
	case errors.As(err, &need):
		a.Lacks = need.Lacks()
	case err != nil:
		a.Fault = s.fault(withCause(ctx, err))
		s.stepImpossible = a.Fault.Kind == verdict.FaultHarness && ctx.Err() == nil && causedByServer(err)
	}
	a.Duration = time.Since(start)
	s.trace.answer(a)
	return a
}

// withCause adds the cause of ctx's cancellation to err, if it has a specific one.
func withCause(ctx context.Context, err error) error {
	if cause := context.Cause(ctx); cause != nil && cause != ctx.Err() {
		return fmt.Errorf("%w: %w", err, cause)
	}
	return err
}

// execute runs a step. It fails if ctx is done, so that a case interrupted between two steps does not pass.
func (s *side) execute(ctx context.Context, st *Reading) (out output, err error) {
	switch err = cmp.Or(st.Err, ctx.Err()); {
	case err != nil:
	case s.builder != nil && !takesFullSnapshot(st):
		out, err = s.builder.run(ctx, &call{Reading: st, side: s})
	default:
		out, err = (&call{Reading: st, side: s}).run(ctx)
	}
	if _, isFault := errors.AsType[*faultError](err); err != nil && !isFault {
		err = fmt.Errorf("line %d: %w", st.Step.Line, err)
	}
	return out, err
}

// canonical folds and masks an output.
func (s *side) canonical(out output) *verdict.Answer {
	folded := s.names.foldLines(out.lines)
	masked, used := mask.Apply(mask.Context{Kind: out.kind}, slices.Clone(folded))
	for i, l := range masked {
		masked[i] = visible(l)
	}
	if s.builder.mask(s, masked) {
		used = append(used, builtMask)
	}
	masked, hidden := mask.Placeholders(s.expect, masked)
	if hidden {
		used = append(used, "placeholder")
	}
	return &verdict.Answer{Lines: masked, Raw: folded, Masks: used}
}

// visible quotes a line that a case file cannot hold: one that ends with a blank or contains a control character.
func visible(line string) string {
	control := func(r rune) bool { return r < ' ' && r != '\t' || r == 0x7f }
	if !strings.HasSuffix(line, " ") && !strings.HasSuffix(line, "\t") && !strings.ContainsFunc(line, control) {
		return line
	}
	return resp.Quote([]byte(line))
}

// faultError is an error that is a server's fault, not the harness's.
type faultError struct{ verdict.Fault }

func (f *faultError) Error() string {
	return fmt.Sprintf("node %s: %s: %s", f.Node, f.Kind, f.Detail)
}

// fault converts an error to a fault. If a node of the side has died, that crash takes precedence.
func (s *side) fault(err error) *verdict.Fault {
	if dead := s.crashed(); dead != nil {
		return dead
	}
	if f, ok := errors.AsType[*faultError](err); ok {
		f.Detail = s.names.fold(f.Detail)
		return &f.Fault
	}
	return &verdict.Fault{Kind: verdict.FaultHarness, Detail: s.names.fold(err.Error())}
}

// crashed returns the fault of the first node that exited unexpectedly, or nil.
func (s *side) crashed() *verdict.Fault {
	for _, name := range s.order {
		n := s.nodes[name]
		if n.down {
			continue
		}
		select {
		case <-n.live.Done():
			return &verdict.Fault{Kind: verdict.FaultCrash, Node: name, Detail: s.names.fold(n.describeExit())}
		default:
		}
	}
	return nil
}

// close stops everything and returns the evidence.
func (s *side) close() *verdict.Side {
	ev := &verdict.Side{NodeLogs: s.retired, NodesConf: map[string][]byte{}, Ledgers: map[string][]byte{}, Makes: s.servers()}
	for _, p := range s.puppets {
		p.close()
	}
	if err := s.relays.Close(); err != nil { // before their nodes stop
		s.trace.note(err.Error())
	}
	for _, name := range s.order {
		n := s.nodes[name]
		n.closeConns()
		n.down = true
		ev.NodeLogs[s.fileName(n)] += n.live.Log()
		if conf, err := n.live.ReadFile("nodes.conf"); err == nil {
			ev.NodesConf[s.fileName(n)] = conf
		}
		if text := s.ledgerOf(n); text != nil {
			ev.Ledgers[s.fileName(n)] = text
		}
	}
	for _, name := range s.order { // only now, because stopping one node changes the others' logs and files
		if err := s.nodes[name].live.Stop(); err != nil {
			s.trace.note("node " + name + ": " + err.Error())
		}
	}
	for _, port := range slices.AppendSeq(s.ports, maps.Values(s.names.free)) { // only now is nobody left to dial them
		port.Release()
	}
	ev.Transcript, ev.Frames = s.trace.finish()
	return ev
}

// node returns a started node by its name in the case.
func (s *side) node(name string) (*node, error) {
	n, ok := s.nodes[name]
	if !ok {
		return nil, fmt.Errorf("no node %q has been started (started: %s)", name, cmp.Or(strings.Join(s.order, " "), "none"))
	}
	return n, nil
}
