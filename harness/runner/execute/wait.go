package execute

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/oracle"
)

// The interval between polls starts at pollMin and doubles, up to waitMax in a wait step and holdMax in a hold step. The interval affects how late
// a wait sees its condition, never whether the wait sees it. Many cases wait at once, so polling every few milliseconds would dominate their CPU
// time. A node logs most of the events that are waited for, and a new log line triggers a poll at once.
const (
	pollMin   = 2 * time.Millisecond
	waitMax   = 160 * time.Millisecond
	loggedMax = 400 * time.Millisecond // replaces waitMax if the node's log can be watched
	holdMax   = 50 * time.Millisecond

	trustedPoll = 400 * time.Millisecond // for a hold step on a reference that has already passed it during recording
)

func (c *call) wait(ctx context.Context, op *verb.Wait) (Output, error) {
	ask, err := c.query(op.Question, c.node, op.Conn)
	if err != nil {
		return Output{}, err
	}
	if op.Always {
		return c.always(ctx, op.For, ask)
	}
	out, err := c.eventually(ctx, op.For, c.node, func(ctx context.Context, _ bool) (Output, error) { return ask(ctx) })
	if err == nil && c.side.bothLinks {
		c.node.awaitLinks(ctx, c.side.deadline(ctx, linksTimeout), 2*(len(c.side.nodes)-1))
	}
	return out, err
}

// linksTimeout bounds [node.awaitLinks]. A node assigns an inbound link to its peer at the next PING, which is due within a second.
const linksTimeout = 5 * time.Second

// awaitLinks waits until CLUSTER LINKS lists count links. It never fails the step, because a server need not have the command, and the later steps
// show the effect of a missing link.
func (n *node) awaitLinks(ctx context.Context, end clock.Deadline, count int) {
	for n.reachable() && !end.Passed() {
		checker, err := n.checkConn(ctx)
		if err != nil {
			return
		}
		links, err := checker.Do("CLUSTER", "LINKS")
		if err != nil {
			checker.Close()
			return
		}
		if links.IsError() || len(links.Elems) >= count || pause(ctx, holdMax, nil) != nil {
			return
		}
	}
}

// quietFor is how long an answer must stay the same to end a wait that has no expected answer.
const quietFor = time.Second

// eventually calls look until it returns the step's expected answer, for at most within. It polls at once when n, which may be nil, logs
// something. last is true for the final call.
func (c *call) eventually(ctx context.Context, within time.Duration, n *node,
	look func(ctx context.Context, last bool) (Output, error),
) (Output, error) {
	goal := c.side.goal(c.Step)
	end := c.side.await(ctx, within)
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
	begun := clock.Start()
	quiet := end.Anew(quietFor)
	steady := c.side.deadline(ctx, c.side.sightings.steadyFor())
	for interval := pollMin; ; interval = min(2*interval, max(most, pollMin)) {
		over := end.Passed()
		if over {
			more := c.side.overtime(ctx)
			if more == 0 { // only now may the side block, because the reference may be waiting for it to give up
				granted := c.side.waiter.grant(ctx)
				more = cmp.Or(goal.follow(ctx), granted)
			}
			if more > 0 {
				end = end.Anew(more)
				over = false
			}
		}
		logged := n.logged()
		out, err := look(ctx, over || goal.final || c.side.referenceKind == refkind.OtherBuild && begun.Elapsed() > minWait/2)
		if err != nil {
			return out, err
		}
		seen := c.side.canonical(out).Lines
		if !slices.Equal(seen, last) {
			c.side.sightings.change(c, last, seen)
			last = seen
			quiet = end.Anew(quietFor)
			steady = c.side.deadline(ctx, c.side.sightings.steadyFor())
		}
		met, more := goal.met(ctx, seen)
		if met {
			c.side.waits.note(c.Step, seen, true)
			return out, nil
		}
		if more > 0 {
			end = end.Anew(more)
			over = false
		}
		if over = c.side.sightings.settled(c, seen, steady.Passed(), over) || over; over && !c.side.limit.provesNothing {
			c.side.waits.note(c.Step, seen, false)
		}
		out.unexecuted = c.unexecuted(n)
		hopeless := out.unexecuted != "" || c.side.server.NoCommand(out.Kind, out.Lines) ||
			c.side.waits.hopeless(c.Step, seen, steady.Passed())
		// A wait without an expected answer ends once its answer has stopped changing.
		hasSettled := goal.want == nil && quiet.Passed() && !out.split
		// A hopeless wait goes on if the reference may still say what to wait for.
		givesUp := goal.referenceAnswer == nil && hopeless
		if hasSettled || over || givesUp {
			return out, nil
		}
		if err := pause(ctx, min(interval, max(end.Left(), pollMin)), logged); err != nil {
			return out, fmt.Errorf("%s: the case's deadline passed; last seen %q", c.Step.Actor, seen)
		}
	}
}

// always repeats a query for the given duration. It returns the first unexpected answer, or else the last answer.
func (c *call) always(ctx context.Context, long time.Duration, ask func(context.Context) (Output, error)) (Output, error) {
	want := c.Step.Expect
	if c.side.reference != nil || c.side.referenceKind == refkind.OtherBuild {
		want = nil // this reference may not answer as recorded, but must keep giving its first answer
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

// query returns a function that sends the query q to the node n and returns the answer.
func (c *call) query(q verb.Question, n *node, conn string) (ask func(context.Context) (Output, error), err error) {
	if q.View != "" {
		return func(ctx context.Context) (Output, error) { return n.view(ctx, q.View) }, nil
	}
	args, err := c.expandAll(q.Words)
	if err != nil {
		return nil, err
	}
	// After a timeout, the query is not sent again until its reply has arrived. Otherwise every later reply on the connection would be
	// matched with the wrong command.
	var replyPending bool
	return func(ctx context.Context) (out Output, err error) {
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
