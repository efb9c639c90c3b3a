package runner

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/loopback"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/base/slowdown"
	"github.com/slotdiff/slotdiff/oracle"
)

// The interval between polls starts at pollMin and doubles, up to waitMax for wait and holdMax for hold. It affects how late a wait sees
// its condition, never whether it does. Many cases wait at once, so polling every few milliseconds would dominate their CPU time. A node
// logs most of the events that are waited for, and a new log line triggers a poll at once.
const (
	pollMin   = 2 * time.Millisecond
	waitMax   = 160 * time.Millisecond
	loggedMax = 400 * time.Millisecond // replaces waitMax if the node's log can be watched
	holdMax   = 50 * time.Millisecond

	trustedPoll = 400 * time.Millisecond // for a hold; see Config.TrustRecording
)

// Question is the query of wait, hold and agree: a command with the fields to keep, or a view.
type Question struct {
	Words  []word
	Fields []string // nil keeps the entire reply
	view   *view    // nil for a command
}

// question parses the input line.
func (r *reader) question() (q Question) {
	if len(r.step.Input) != 1 {
		r.fail("want one input line with the query, got %d", len(r.step.Input))
		return q
	}
	words, _, err := scenario.ParseWords(r.step.Input[0])
	if err != nil {
		r.fail("%w", err)
		return q
	}
	q.Words, q.Fields = r.pipe(words)
	if len(q.Words) == 0 || q.Words[0].String() != verbSnapshot.Name {
		return q
	}
	if len(words) != 2 {
		r.fail("snapshot: want one view of %s", viewNames())
		return q
	}
	v := r.view(words[1])
	q.view = &v
	return q
}

func (q *Question) needs() oracle.Capabilities {
	if q.view == nil {
		return 0
	}
	return q.view.needs()
}

func (q *Question) describe() string {
	if q.view != nil {
		return "snapshot " + q.view.name
	}
	return commandName(q.Words)
}

func (q *Question) check(r *dryRun, _ string) error {
	_, err := r.names.expandAll(q.Words)
	return err
}

func (q *Question) allowed(r *dryRun, _ string, g loopback.Guard) error {
	return r.command(g, q.Words)
}

// Wait is the op of wait, and of hold.
type Wait struct {
	Node, Conn string
	For        time.Duration // the timeout of wait, or the duration of hold
	Question
	always bool
}

// waitArgs parses the arguments of wait and hold: the node and the duration.
func (r *reader) waitArgs(option string) *Wait {
	r.options(option)
	if len(r.words) > 1 {
		r.fail("unexpected word %q, want one node and %s=", r.words[1].String(), option)
	}
	op := &Wait{Question: r.question(), For: r.duration(option)}
	if len(r.words) > 0 {
		op.Node, op.Conn, _ = strings.Cut(r.words[0].String(), "/")
	}
	return op
}

func (op *Wait) names() []string { return []string{op.Node} }

func (op *Wait) describe() string {
	if op.always {
		return verbHold.Name + " " + op.Question.describe()
	}
	return verbWait.Name + " " + op.Question.describe()
}

func (op *Wait) run(ctx context.Context, c *call) (output, error) {
	ask, err := c.query(op.Question, c.node, op.Conn)
	if err != nil {
		return output{}, err
	}
	if op.always {
		return c.always(ctx, op.For, ask)
	}
	return c.eventually(ctx, op.For, c.node, func(ctx context.Context, _ bool) (output, error) { return ask(ctx) })
}

var verbWait = &Verb{
	Name: "wait", Where: OnLine,
	Usage: "wait NODE[/CONN] within=D\nCOMMAND [| FIELD ...]   or   snapshot VIEW",
	Doc: "Polls with the query on its input line until the answer matches the expected block, for at most D. A failure shows the " +
		"last answer. When recording a step without an expected block, it takes the answer once that has been stable for a second.",
	read:  func(r *reader) Op { return r.waitArgs("within") },
	lines: true, fixed: -1,
}

// eventually calls look until it returns the expected block, for at most within. It polls at once when n, which may be nil, logs something.
// last is true for the final call.
func (c *call) eventually(ctx context.Context, within time.Duration, n *node,
	look func(ctx context.Context, last bool) (output, error),
) (output, error) {
	goal := c.side.goal(c.Step)
	end := time.Now().Add(slowdown.Limit(ctx, within))
	defer c.side.clock.accelerate(waitThreshold)()
	most := waitMax
	if n.logged() != nil {
		most = loggedMax
	}
	most = c.side.clock.real(most)
	if c.side.lag > 0 {
		most = pollMin
	}
	var last []string
	since := time.Now()
	for interval := pollMin; ; interval = min(2*interval, max(most, pollMin)) {
		over := time.Now().After(end)
		if over {
			end = end.Add(c.side.waiter.grant(ctx))
			if more := goal.follow(ctx); more > 0 {
				end = time.Now().Add(more)
			}
			over = time.Now().After(end)
		}
		logged := n.logged()
		out, err := look(ctx, over || goal.final)
		if err != nil {
			return out, err
		}
		seen := c.side.canonical(out).Lines
		met, more := goal.met(ctx, seen)
		if met {
			c.side.waits.note(c.Step, seen, true)
			return out, nil
		}
		if more > 0 {
			end, over = time.Now().Add(more), false
		}
		if !slices.Equal(seen, last) {
			last, since = seen, time.Now()
		}
		if over {
			c.side.waits.note(c.Step, seen, false)
		}
		hopeless := c.side.server.NoCommand(out.kind, out.lines) ||
			c.side.waits.hopeless(c.Step, seen, time.Since(since) > slowdown.Limit(ctx, minWait))
		if goal.want == nil && time.Since(since) > time.Second && !out.split || over || goal.referenceAnswer == nil && hopeless {
			return out, nil
		}
		if err := pause(ctx, min(interval, max(time.Until(end), pollMin)), logged); err != nil {
			return out, fmt.Errorf("%s: the case's deadline passed; last seen %q", c.Step.Actor, seen)
		}
	}
}

var verbHold = &Verb{
	Name: "hold", Where: OnLine,
	Usage: "hold NODE[/CONN] for=D\nCOMMAND [| FIELD ...]   or   snapshot VIEW",
	Doc: "Repeats the query on its input line for D. Every answer must match the expected block; the first mismatch becomes the " +
		"step's answer. When recording a step without an expected block, every answer must equal the first.",
	read: func(r *reader) Op {
		op := r.waitArgs("for")
		op.always = true
		return op
	},
	lines: true, fixed: -1,
}

// always repeats a query for the given duration. It returns the first unexpected answer, or else the last answer.
func (c *call) always(ctx context.Context, long time.Duration, ask func(context.Context) (output, error)) (output, error) {
	want := c.Step.Expect
	if c.side.reference != nil {
		want = nil // a foreign reference may give another answer, but must keep giving it
	}
	defer c.side.clock.accelerate(0)()
	end := time.Now().Add(c.side.clock.real(long))
	least, most := pollMin, c.side.clock.real(holdMax)
	if c.side.trusted {
		least, most = trustedPoll, trustedPoll
	}
	first := true
	for interval := least; ; interval = min(2*interval, max(most, pollMin)) {
		out, err := ask(ctx)
		if err != nil {
			return out, err
		}
		seen := c.side.canonical(out).Lines
		if want == nil || first && slices.ContainsFunc(c.side.alternatives, func(a []string) bool { return slices.Equal(a, seen) }) {
			want = seen
		}
		first = false
		if !slices.Equal(seen, want) || time.Now().After(end) {
			return out, nil
		}
		if err := pause(ctx, min(interval, max(time.Until(end), pollMin)), nil); err != nil {
			return out, fmt.Errorf("hold: the case's deadline passed; last seen %q", seen)
		}
	}
}

// query returns a function that asks a node q.
func (c *call) query(q Question, n *node, conn string) (ask func(context.Context) (output, error), err error) {
	if q.view != nil {
		return func(ctx context.Context) (output, error) { return q.view.take(ctx, n) }, nil
	}
	args, err := c.expandAll(q.Words)
	if err != nil {
		return nil, err
	}
	// After a timeout, the query is not sent again until its reply has arrived. Otherwise every later reply on the connection would be
	// matched with the wrong command.
	var replyPending bool
	return func(ctx context.Context) (out output, err error) {
		if replyPending {
			out, err = n.answer(ctx, n.conns[conn], args, q.Fields)
		} else {
			out, err = n.command(ctx, conn, args, q.Fields)
		}
		replyPending = out.replyPending
		return out, err
	}, nil
}

// logged returns a channel that is closed when the node next logs something, or nil if its log cannot be watched.
func (n *node) logged() <-chan struct{} {
	if n == nil {
		return nil
	}
	if t, ok := n.live.(oracle.LogNotifier); ok {
		return t.Told()
	}
	return nil
}

// pause waits for d, or until early is closed. It returns ctx's error if ctx ends first.
func pause(ctx context.Context, d time.Duration, early <-chan struct{}) error {
	select {
	case <-time.After(d):
	case <-early:
	case <-ctx.Done():
		return ctx.Err()
	}
	return nil
}
