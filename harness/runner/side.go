package runner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/client"
	"github.com/slotdiff/slotdiff/harness/liar"
	"github.com/slotdiff/slotdiff/harness/mask"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/suite"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/feature"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// side is one started topology: nodes of one driver, and puppets beside them.
// One goroutine uses it at a time.
type side struct {
	witness    verdict.Witness
	driver     oracle.Driver // of its nodes
	oracle     oracle.Driver // of those with make=oracle; the same on the oracle side
	seed       uint64
	starts     suite.Gate
	budget     *budget // of the case, or of its end
	names      *names
	nodes      map[string]*node
	order      []string // nodes in the order of their start
	puppets    map[string]*actor
	relays     relays
	omit       string // from what puppets receive
	ownProcess bool   // a step of the case acts on the process of a node
	relapse    bool   // the cluster goes down again after it was up
	tempo      tempo  // of the nodes' clock
	lag        lag
	patient    bool
	expect     []string // the current step's block, for its placeholders
	// hardened is the mode of the driver's own nodes.
	hardened bool
	proven   *Proven
	lie      *liar.Lie // told by the nodes, nil: none
	trace    *trace
	turn     *turn   // of the present step
	waiter   *waiter // in the present step
	lead     *lead   // in the present step

	exitsAfter map[*Reading]string // see [exitsAfter]
	successors successors
	retired    map[string]string // logs of servers that another took the place of

	// unfit is set if the last step failed because of what the server did; see [unfit].
	unfit bool
	// lastWords is the last line in the log of a server that refused to start.
	lastWords string

	// These are set on a target that was probed.
	server  feature.Server
	builder *builder    // nil: the steps run as written
	waits   *waitRecord // nil: no wait is cut short

	probeAtEnd bool // see scenario.Header.ProbeAtEnd
	targetOnly bool // see scenario.Header.TargetOnly
	trusted    bool // see Config.TrustRecording
}

// newSide makes a side on which nothing has started. The case, which may be nil, says
// before which nodes relays will stand.
func newSide(w verdict.Witness, d oracle.Driver, cfg Config, c *scenario.Case, steps []*Reading) *side {
	s := &side{
		witness: w, driver: d, lag: lag(cfg.Lag), proven: cfg.Proven, patient: cfg.Again != nil, oracle: cfg.Oracle, seed: cfg.Seed, starts: cfg.starts, names: newNames(),
		nodes: map[string]*node{}, puppets: map[string]*actor{}, trace: newTrace(), tempo: tempo{times: 1},
		successors: newSuccessors(steps), retired: map[string]string{}, exitsAfter: exitsAfter(steps),
	}
	s.names.free = map[string]*oracle.Port{}
	s.hardened = w == verdict.Target && cfg.Mode == Hardened
	s.relays = newRelays(steps, s.trace)
	if w == verdict.Target {
		s.lie = cfg.Lie
	}
	if p, ok := d.(oracle.Paced); ok && p.Paced() && c != nil {
		s.tempo.times = paceOf(c, cfg.Pace)
	}
	if c != nil {
		s.omit = c.Header.Omit
		s.probeAtEnd = c.Header.ProbeAtEnd
		s.targetOnly = c.Header.TargetOnly
		s.relapse = relapses(c)
		for _, st := range c.Steps() {
			s.ownProcess = s.ownProcess || actsOnProcess(st)
		}
	}
	return s
}

// adapt fits a side to a target that was probed.
func (s *side) adapt(cfg Config, b *builder) {
	s.server, s.builder, s.waits = cfg.Probed.Server, b, &cfg.Probed.waits
	if cfg.retry {
		s.waits = new(waitRecord)
	}
}

// output is what a verb produced: canonical text before folding and masks, and
// the kind of answer it is, by which masks are chosen.
type output struct {
	split bool // the nodes that agree asks gave different answers
	kind  string
	lines []string
	// errorReply is set when a node answered with an error.
	errorReply bool
	// owed is set when a reply did not come in time: it may still come.
	owed bool
	// lacks is what the server does not have that the step needs.
	lacks string
	// exact is what nodes that agree have in common beyond what the lines show.
	exact string
}

// perform executes one step and returns the side's answer to it. Whatever goes
// wrong is in the answer.
func (s *side) perform(ctx context.Context, st *Reading) *verdict.Answer {
	if late := s.lag.step(); late > 0 {
		_ = pause(ctx, late, nil) // the step says that ctx has ended
	}
	start := time.Now()
	s.trace.step(st.Step)
	if n := s.nodes[s.exitsAfter[st]]; n != nil {
		n.down = true
	}
	s.expect = st.Step.Expect
	out, err := s.execute(ctx, st)
	if errors.Is(err, client.ErrTooLarge) && s.witness == verdict.Target { // from the oracle it leaves nothing to compare with
		_, limit, _ := strings.Cut(err.Error(), client.ErrTooLarge.Error())
		out, err = output{kind: out.kind, lines: []string{client.ErrTooLarge.Error() + limit}}, nil
	}
	a := s.canonical(out)
	if err == nil {
		err = s.checkInvariants(ctx, out)
	}
	a.Lacks = out.lacks
	var need *oracle.NeedError
	switch {
	case errors.As(err, &need):
		a.Lacks = need.Lacks()
	case err != nil:
		a.Fault = s.fault(explainEnd(ctx, err))
		s.unfit = a.Fault.Kind == verdict.FaultHarness && ctx.Err() == nil && unfit(err)
	}
	a.Duration = time.Since(start)
	s.trace.answer(a)
	return a
}

// explainEnd adds to err why ctx has ended, where that is more than err says.
func explainEnd(ctx context.Context, err error) error {
	if cause := context.Cause(ctx); cause != nil && cause != ctx.Err() {
		return fmt.Errorf("%w: %w", err, cause)
	}
	return err
}

// execute runs a step, none once ctx has ended: a case that was cut short between two steps has not passed.
func (s *side) execute(ctx context.Context, st *Reading) (out output, err error) {
	switch err = cmp.Or(st.Err, ctx.Err()); {
	case err != nil:
	case s.builder != nil:
		out, err = s.builder.run(ctx, &call{st, s})
	default:
		out, err = st.Op.run(ctx, &call{st, s})
	}
	if err != nil {
		if _, ok := errors.AsType[*faultError](err); ok {
			return out, err
		}
		return out, fmt.Errorf("line %d: %w", st.Step.Line, err)
	}
	return out, nil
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

// visible quotes a line that a case could not hold: one that ends with a blank or contains a control character.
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

// after notes whether nothing but the end of its time, err, shows the fault.
func (f *faultError) after(err error) *faultError {
	f.Timing = client.IsTimeout(err)
	return f
}

// fault turns an error into the fault it stands for. An error of the harness on
// a side whose node has died is the node's fault.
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

// crashed reports the first node that ended although no step ended it.
func (s *side) crashed() *verdict.Fault {
	for _, name := range s.order {
		n := s.nodes[name]
		if n.down {
			continue
		}
		select {
		case <-n.live.Done():
			return &verdict.Fault{Kind: verdict.FaultCrash, Node: name, Detail: s.names.fold(n.end())}
		default:
		}
	}
	return nil
}

// close stops everything and returns the evidence.
func (s *side) close() *verdict.Side {
	ev := &verdict.Side{NodeLogs: s.retired, NodesConf: map[string][]byte{}, Ledgers: map[string][]byte{}, Makes: s.makes()}
	for _, p := range s.puppets {
		p.close()
	}
	if err := s.relays.stop(); err != nil {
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
	for _, name := range s.order { // the end of one is news to the others
		if err := s.nodes[name].live.Stop(); err != nil {
			s.trace.note("node " + name + ": " + err.Error())
		}
	}
	for _, p := range s.puppets {
		p.ports.Release()
	}
	for _, port := range s.names.free {
		port.Release()
	}
	s.relays.release()
	s.successors.release()
	ev.Transcript, ev.Frames = s.trace.finish()
	return ev
}

// node returns a started node by its name in the case.
func (s *side) node(name string) (*node, error) {
	n, ok := s.nodes[name]
	if !ok {
		have := "none"
		if len(s.order) > 0 {
			have = strings.Join(s.order, " ")
		}
		return nil, fmt.Errorf("no node %q has been started (started: %s)", name, have)
	}
	return n, nil
}
