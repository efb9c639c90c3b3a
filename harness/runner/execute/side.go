package execute

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/slotdiff/slotdiff/harness/answer/mask"
	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/harness/observe/dataset"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/peer/liar"
	"github.com/slotdiff/slotdiff/harness/peer/puppet"
	"github.com/slotdiff/slotdiff/harness/peer/relay"
	"github.com/slotdiff/slotdiff/harness/runner/suite"
	"github.com/slotdiff/slotdiff/harness/step/matrix"
	"github.com/slotdiff/slotdiff/harness/step/names"
	"github.com/slotdiff/slotdiff/harness/step/plan"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/bus"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// side is the reference or the target in one case: the nodes that its driver starts, and their puppets. Only one goroutine uses it at a time.
type side struct {
	// These come from the SideConfig.
	role     verdict.Source
	driver   oracle.Driver
	dialect  bus.Dialect
	trusted  bool
	hardened bool
	injected *liar.Fault
	server   feature.Server
	builder  *Builder
	waits    *WaitRecord

	// noted is the data that the last step "dataset note" has read, or nil.
	noted dataset.Data

	// These come from the Config.
	oracle        oracle.Driver  // starts nodes with make=oracle; equals driver on the oracle side
	ofOracle      feature.Server // what the probe found out about the reference's server
	referenceKind refkind.Kind
	leftOut       []int
	seed          uint64
	starts        suite.Gate
	lag           lag
	retryPing     bool
	proven        *Proofs

	// These fields are for the rows of a sheet. errorTexts caches the error replies of those rows, folded and masked.
	sheet         *matrix.Sheet
	referenceBugs bugs.Detectors
	errorTexts    map[string][]string

	// These come from the case.
	traits     *plan.Traits
	omit       string // the header "omit": the parts that are left out of the packets that puppets receive
	checkAtEnd bool   // invariants are checked only after the last step ("probe: end")
	bothLinks  bool   // each wait also waits for the links to and from all other nodes ("links: both")
	strict     bool   // a check's query that is refused for no reason breaks an invariant
	targetOnly bool   // the case runs on the target alone ("compare: none")
	needsX86   bool   // the case's answers hold only on an x86 processor
	snapshots  bool   // the case takes a snapshot of all nodes

	login        []string // the user and the password of every connection, or nil
	smallBuffers bool     // links to puppets fill up after a few packets ("buffers: small")

	budget  *budget // the time allowed for the steps, and then for the end-of-case checks
	names   *names.Table
	nodes   map[string]*node
	order   []string // node names in start order
	puppets map[string]*actor
	relays  *relay.Net
	ports   []*oracle.Port    // reserved for puppets, relays and replaced nodes
	retired map[string]string // the logs of servers that were replaced
	clock   fastClock
	trace   *trace
	// leaks has the leaks that stopped servers have reported. unchecked counts the servers that were killed, and so could not look for leaks.
	leaks     []leak
	unchecked int
	// lastLogLine is the last line in the log of a server that refused to start.
	lastLogLine string
	// departed is set once an answer has differed from the case's file. adrift is set once one of two builds has failed to do something that later
	// steps rely on.
	departed, adrift bool

	// broken has the invariants that the server is already known to break. A failed check of one of them does not fail the step, and is collected
	// in breaches instead.
	broken   []failure.Signature
	breaches []Breach

	// These belong to the current step.
	line      int
	expect    []string // the step's expected block, which may have placeholders such as <any>
	limit     limit
	turn      turn
	waiter    *waiter
	reference *referenceAnswer
	sightings *sightings
	// alternatives are the recorded answers of other real servers to this step. The target may give any of them.
	alternatives [][]string
}

// newSide returns a side on which nothing has started.
func newSide(c *verb.Case, traits *plan.Traits, cfg Config, own SideConfig) *side {
	s := &side{
		role: own.Role, driver: own.Driver, dialect: own.Dialect, trusted: own.Trusted, hardened: own.Hardened, injected: own.Lie,
		server: own.Server, builder: own.Builder, waits: own.Waits,
		referenceKind: cfg.Reference, leftOut: cfg.LeftOut, seed: cfg.Seed, starts: cfg.Starts, lag: lag(cfg.Lag),
		retryPing: cfg.RetryPing, proven: cfg.Proofs,
		traits: traits, omit: c.Header.Omit, checkAtEnd: c.Header.ProbeAtEnd, targetOnly: c.Header.TargetOnly, needsX86: c.Declared.X86,
		snapshots: cfg.FinalSnapshot || traits.Snapshots, strict: cfg.Strict, bothLinks: c.Header.BothLinks,
		login: c.Header.Login, smallBuffers: c.Header.SmallBuffers,
		names: names.New(), nodes: map[string]*node{}, puppets: map[string]*actor{}, retired: map[string]string{},
		sheet: matrix.SheetOf(c.Case), referenceBugs: cfg.ReferenceBugs, errorTexts: map[string][]string{},
		broken: slices.Clone(cfg.AlwaysBroken),
		clock:  fastClock{speed: 1}, trace: newTrace(),
	}
	if first := cfg.Sides[0]; first.Role == verdict.Oracle {
		s.oracle, s.ofOracle = first.Driver, first.Server
	}
	s.relays = newRelays(s.trace, cfg.TLS)
	if p, ok := own.Driver.(oracle.Paced); ok && p.Paced() {
		s.clock.speed = traits.MaxSpeed(cfg.Pace)
	}
	return s
}

// Output is the raw result of a step, before its ids and ports are folded into names such as $a.id, and before masks apply.
type Output struct {
	// Kind says what the lines are, such as "CLUSTER NODES" or "packet", and so selects the masks that apply.
	Kind  string
	Lines []string
	// ErrorReply is set when a node answered with an error.
	ErrorReply bool

	// of is the step that the server has answered. It is nil for an output that a [Builder] has made.
	of *verb.Reading

	split bool // the nodes that a step "agree" polled gave different answers
	// replyPending is set when a reply timed out and may still arrive.
	replyPending bool
	// unreadable is set when a reply was malformed or too large.
	unreadable bool
	// surplus is set when a further reply followed the reply to a command.
	surplus bool
	// unexecuted names the command that a wait was for, if the server does not have that command. It becomes [verdict.Answer.Unexecuted].
	unexecuted string
	// lacks is what the server does not have that the step needs.
	lacks string
	// whole is the complete reply, before the step's filter ("| FIELD ...") selects fields from it. It is nil if the step has no filter.
	whole *resp.Value
	// exact holds values that the lines do not show but on which nodes must also agree.
	exact string
}

// perform executes one step and returns the side's answer, which includes any crash, hang, broken invariant or error of the harness.
func (s *side) perform(ctx context.Context, st *verb.Reading) (*verdict.Answer, Remarks) {
	if late := s.lag.step(); late > 0 {
		_ = pause(ctx, late, nil) // the step itself reports a canceled ctx
	}
	start := clock.Start()
	s.trace.step(st.Step)
	if n := s.nodes[s.traits.ExitsAfter[st]]; n != nil {
		n.down = true
	}
	s.line, s.expect = st.Step.Line, st.Step.Expect
	out, err := s.execute(ctx, st)
	err = s.unlessSetAside(err)
	// From a server under test, a reply that is too large counts as an answer. From the reference it is a failure, because the target then has
	// nothing to be compared with.
	if errors.Is(err, client.ErrTooLarge) && s.underTest() {
		_, limit, _ := strings.Cut(err.Error(), client.ErrTooLarge.Error())
		out, err = Output{Kind: out.Kind, Lines: []string{client.ErrTooLarge.Error() + limit}, unreadable: true, of: out.of}, nil
	}
	a := s.canonical(out)
	if err == nil && !s.inWindow(st) {
		err = s.checkInvariants(ctx, out)
	}
	remarks := Remarks{Unreadable: out.unreadable, LastLogLine: s.lastLogLine, Replaced: out.of != st}
	a.Lacks, a.Surplus, a.NoCommand = out.lacks, out.surplus, s.server.NoCommand(out.Kind, out.Lines)
	a.Refusals, a.Unexecuted, a.Filtered = s.server.Refusals, out.unexecuted, s.filtered(st, out)
	var need *oracle.NeedError
	switch {
	case errors.As(err, &need):
		a.Lacks = need.Lacks()
	case err != nil:
		a.Fault = s.fault(ctx, withCause(ctx, err))
		switch {
		case a.Fault.Kind != verdict.FaultHarness || ctx.Err() != nil:
		case s.answersWith(st, err):
			a.Lines, a.Fault = []string{s.brief(err)}, nil
		case causedByServer(err):
			remarks.Impossible = s.brief(err)
		}
	}
	s.noteDeparture(st, a)
	a.Duration = start.Elapsed()
	s.trace.answer(a)
	return a, remarks
}

// underTest reports whether the side is the target, or one of two builds.
func (s *side) underTest() bool {
	return s.referenceKind == refkind.OtherBuild || s.role == verdict.Target
}

// serverOf returns what the probe found out about the server that a driver starts.
func (s *side) serverOf(d oracle.Driver) *feature.Server {
	if d == s.driver {
		return &s.server
	}
	return &s.ofOracle
}

// stepError is an error in a step for which no server is to blame. It has the step's line number.
type stepError struct {
	line int
	err  error
}

func (e *stepError) Error() string { return fmt.Sprintf("line %d: %v", e.line, e.err) }

func (e *stepError) Unwrap() error { return e.err }

// brief turns an error into one line of an answer. It folds ids and ports into names, and leaves out the line number of the step.
func (s *side) brief(err error) string {
	if inStep, ok := errors.AsType[*stepError](err); ok {
		err = inStep.err
	}
	first, _, _ := strings.Cut(s.names.Fold(err.Error()), "\n")
	return visible(first)
}

// withCause adds the cause of ctx's cancellation to err, if it has a specific one.
func withCause(ctx context.Context, err error) error {
	if cause := context.Cause(ctx); cause != nil && cause != ctx.Err() {
		return fmt.Errorf("%w: %w", err, cause)
	}
	return err
}

// execute runs a step. It fails if ctx is done, so that a case interrupted between two steps does not pass.
func (s *side) execute(ctx context.Context, st *verb.Reading) (out Output, err error) {
	switch err = cmp.Or(st.Err, ctx.Err()); {
	case err != nil:
	case s.builder != nil && !verb.Has[*verb.FullSnapshot](st):
		out, err = s.builder.run(ctx, stage{s}, st)
	default:
		out, err = stage{s}.Run(ctx, st)
	}
	if _, isFault := errors.AsType[*faultError](err); err != nil && !isFault {
		err = &stepError{st.Step.Line, err}
	}
	return out, err
}

// canonical turns an output into an answer that can be compared: it folds ids and ports into names such as $a.id, and applies the masks.
func (s *side) canonical(out Output) *verdict.Answer {
	if out.Kind == rowKind {
		return &verdict.Answer{Lines: out.Lines, Raw: out.Lines}
	}
	folded := s.names.FoldLines(out.Lines)
	masked, used := mask.Apply(mask.Context{Kind: out.Kind}, slices.Clone(folded))
	for i, l := range masked {
		masked[i] = visible(l)
	}
	if s.builder != nil {
		used = append(used, s.builder.Mask(masked)...)
	}
	masked, hidden := mask.Placeholders(s.expect, masked)
	if hidden {
		used = append(used, "placeholder")
	}
	return &verdict.Answer{Lines: masked, Raw: folded, Masks: used}
}

// visible quotes a line that a case file cannot hold: a line that ends with a blank, contains a control character or is not UTF-8.
func visible(line string) string {
	control := func(r rune) bool { return unicode.IsControl(r) && r != '\t' }
	if !strings.HasSuffix(line, " ") && !strings.HasSuffix(line, "\t") && !strings.ContainsFunc(line, control) && utf8.ValidString(line) {
		return line
	}
	return resp.Quote([]byte(line))
}

// faultError is an error for a failure of a server: a crash, a hang or a broken invariant. Errors of the harness have other types.
type faultError struct{ verdict.Fault }

func (f *faultError) Error() string {
	return fmt.Sprintf("node %s: %s: %s", f.Node, f.Kind, f.Detail)
}

// fault converts an error to a [verdict.Fault]: a failure of a server, or else an error of the harness. If a node of the side has died, that crash
// takes precedence. A timeout is a hang if a node has one.
func (s *side) fault(ctx context.Context, err error) *verdict.Fault {
	if dead := s.crashed(); dead != nil {
		return dead
	}
	if client.IsTimeout(err) {
		err = cmp.Or(s.silentNode(ctx), err)
	}
	if f, ok := errors.AsType[*faultError](err); ok {
		f.Detail = s.names.Fold(f.Detail)
		return &f.Fault
	}
	return &verdict.Fault{Kind: verdict.FaultHarness, Detail: s.names.Fold(err.Error())}
}

// silentNode returns the failure of the first node that does not answer PING, or nil.
func (s *side) silentNode(ctx context.Context) error {
	for _, name := range s.order {
		if f, ok := errors.AsType[*faultError](s.nodes[name].explain(ctx, nil)); ok {
			return f
		}
	}
	return nil
}

// crashed returns the crash of the first node that exited unexpectedly, or nil.
func (s *side) crashed() *verdict.Fault {
	for _, name := range s.order {
		n := s.nodes[name]
		if n.down {
			continue
		}
		select {
		case <-n.live.Done():
			return &verdict.Fault{Kind: verdict.FaultCrash, Node: name, Detail: s.names.Fold(n.describeExit())}
		default:
		}
	}
	return nil
}

// close stops the side's puppets, relays and nodes. It returns the evidence: logs, nodes.conf files, the transcript and the traffic.
func (s *side) close() *verdict.Side {
	ev := &verdict.Side{NodeLogs: s.retired, NodesConf: map[string][]byte{}, Ledgers: map[string][]byte{}, Makes: s.servers()}
	for _, p := range s.puppets {
		p.close()
	}
	if err := s.relays.Close(); err != nil { // the relays close before their nodes stop
		s.trace.note(err.Error())
	}
	for _, name := range s.order {
		n := s.nodes[name]
		n.closeConns()
		if n.stopTraffic != nil {
			_ = n.stopTraffic() // the case ended before its step "traffic stop", which reports this error
		}
		n.down = true
		ev.NodeLogs[s.fileName(n)] += n.live.Log()
		if conf, err := n.live.ReadFile("nodes.conf"); err == nil {
			ev.NodesConf[s.fileName(n)] = conf
		}
		if text := s.ledgerOf(n); text != nil {
			ev.Ledgers[s.fileName(n)] = text
		}
	}
	for _, name := range s.order { // the nodes stop only now, because stopping one changes the others' logs and files
		farewell, err := s.stop(s.nodes[name])
		ev.NodeLogs[s.fileName(s.nodes[name])] += farewell
		if err != nil {
			s.trace.note("node " + name + ": " + err.Error())
		}
	}
	for _, port := range s.ports { // the ports are released last, when no node is left to dial them
		port.Release()
	}
	s.names.ReleasePorts()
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

// causedByServer reports whether a step failed because the server did not open a link, did not write a file, or gave an unusable reply.
func causedByServer(err error) bool {
	_, refused := errors.AsType[*client.ReplyError](err)
	return refused || slices.ContainsFunc([]error{puppet.ErrNoLink, puppet.ErrNoOpenLink, errNoFields, fs.ErrNotExist},
		func(e error) bool { return errors.Is(err, e) })
}

// answerIn returns the side's answer to a step, or nil.
func (s *side) answerIn(step *verdict.Step) *verdict.Answer {
	if s.role == verdict.Oracle {
		return step.Oracle
	}
	return step.Target
}

// setAnswer stores the side's answer in a step. The sides may call it concurrently.
func (s *side) setAnswer(step *verdict.Step, a *verdict.Answer) {
	if s.role == verdict.Oracle {
		step.Oracle = a
	} else {
		step.Target = a
	}
}
