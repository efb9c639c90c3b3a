package bus

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/bus/busgen"
	"github.com/slotdiff/slotdiff/fuzz/hazard/quirks"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/harness/observe/state"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/runner/execute"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	outcomes "github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/bus"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// lane runs episodes one after another on one node of each side. The sides share the actors' IDs and ports, so both get the same bytes.
type lane struct {
	sides [2]*side // oracle, target
	peers
	started int
	runs    uint32
	// renewAt is when the servers have been used long enough to be worth another start.
	renewAt time.Time
	// sent and waited count the packets and windows of the last run. cut says why it ended early, or is empty.
	sent, waited uint64
	cut          string
	lastOp       int    // that it has begun
	comparisons  int    // of the answers on a link
	masked       uint64 // answers that differ and are equal under a mask
	dropped      uint64 // answers of the oracle that were not compared
	messages     int    // received by the oracle's subscriber
	// clean is set if both nodes have been reset since the last run, and oracleFailed if the oracle has failed in it.
	clean, oracleFailed bool
	// headerDiff has the bits in which the headers of the nodes differed when they were new. It is nil until their first handshake.
	headerDiff []byte
	// skipsWarmUp uses new nodes at once, although for two seconds they show no cluster size. That suits only an episode without slots.
	skipsWarmUp bool
	// crashWait is how long the end of an episode waits for a crash.
	crashWait time.Duration
	// settle is how long the states may take to converge. Zero means settleTime.
	settle time.Duration
	// oracleAnswers, if not nil, records what the oracle last showed in each place; see [difference].
	oracleAnswers map[string]string
	proven        *execute.Proofs
	// corrupts is shared by all lanes, and set once the oracle has shown corrupt memory in an episode. The model has then missed an unsafe input,
	// which any episode may contain, so every episode gets fresh servers.
	corrupts *atomic.Bool
	quirks   *quirks.List
	omit     bus.Omit // left out of packet comparisons
	hidden   state.Hidden
	gaps     *gaps
	// noFacts says why an episode does not end with the facts of a snapshot. It is empty if it does.
	noFacts outcomes.Outcome
	facts   outcomes.Tally
}

var sideNames = [2]string{"oracle", "target"}

func newLane(o, t oracle.Driver, g *gaps, p *execute.Proofs, corrupts *atomic.Bool, known *quirks.List) (*lane, error) {
	ln := &lane{proven: p, corrupts: corrupts, quirks: known, gaps: g}
	for i, d := range []oracle.Driver{o, t} {
		ln.sides[i] = &side{name: sideNames[i], driver: d, gaps: g, newLink: make(chan struct{}), Ports: &ln.ports}
	}
	if err := ln.open(ln.sides[:]...); err != nil {
		ln.close()
		return nil, err
	}
	return ln, nil
}

// sibling returns a new lane with the same drivers and comparison settings.
func (ln *lane) sibling() (*lane, error) {
	for _, s := range ln.sides {
		if _, limited := s.driver.(oracle.Limited); limited {
			return nil, errors.ErrUnsupported
		}
	}
	other, err := newLane(ln.sides[0].driver, ln.sides[1].driver, ln.gaps, ln.proven, ln.corrupts, ln.quirks)
	if err == nil {
		other.omit, other.hidden, other.noFacts = ln.omit, ln.hidden, ln.noFacts
	}
	return other, err
}

// run runs an episode. The failure is nil if the sides agree and both survive.
func (ln *lane) run(ctx context.Context, e *busgen.Episode, fresh bool) (failed *failure, _ error) {
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	started := ln.started
	if err := ln.prepare(ctx, fresh); err != nil {
		return nil, err
	}
	ln.runs++
	ln.sent, ln.waited, ln.lastOp, ln.comparisons, ln.cut = 0, 0, 0, 0, ""
	for _, s := range ln.sides {
		s.within, s.quit = replyTimeout, ctx.Done()
		s.watchdog = client.Watch(s.background(), s.node, replyTimeout)
		defer s.watchdog.Stop()
		copy(s.Mark[:], fmt.Sprintf("%0*x", len(busgen.Mark), firstMark+ln.runs))
	}
	if s, err := ln.meet(e.Met); err != nil {
		wasReset := ln.gaps.resets() && ln.started == started
		return ln.failedHandshake(ctx, s, err, wasReset)
	}
	if ln.drifted(e.Met) {
		ln.facts.Add(outcomes.AfterReset, 1)
		return ln.run(ctx, e, true)
	}
	defer func() { ln.unmark(failed) }()
	sc := e.Script()
	dials := [busgen.ActorCount]int{}
	for _, a := range e.Met {
		dials[a] = 1
	}
	for i := range sc.Steps {
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		ln.lastOp = max(ln.lastOp, sc.Steps[i].Op)
		f, err := ln.perform(ctx, &sc.Steps[i], &dials)
		if errors.Is(err, errNoDial) || errors.Is(err, errBothSilent) {
			ln.cut = err.Error() // the oracle has not done what the model expects
			return f, nil
		}
		if f != nil || err != nil {
			return f, err
		}
		if ln.cut != "" {
			return ln.judge(ctx, sc.Steps[i].Op, 0, &dials)
		}
	}
	last := len(e.Ops) - 1
	if f, err := ln.judge(ctx, last, sc.Open, &dials); f != nil || err != nil {
		return f, err
	}
	return ln.cleanUp(last), nil
}

func (ln *lane) flush() {
	for _, s := range ln.sides {
		s.flush()
	}
}

// perform does one step on both sides and compares the results.
func (ln *lane) perform(ctx context.Context, st *busgen.Step, dials *[busgen.ActorCount]int) (*failure, error) {
	var d difference
	if st.Do != busgen.DoSend {
		ln.flush()
	}
	switch st.Do {
	case busgen.DoDial:
		for _, s := range ln.sides {
			if err := s.dial(st.Link); err != nil {
				d = difference{about: s.name + ": dial", text: fmt.Sprintf("%s: dial: %v", s.name, err)}
			}
		}
	case busgen.DoClose:
		// A half close lets the node read to the end. Closing a socket with unread answers would reset it and lose unread packets.
		var errs [2]error
		for _, s := range ln.sides {
			s.closeWrite(st.Link)
		}
		for i, s := range ln.sides {
			errs[i] = s.await(st.Link, 0, true, s.within)
		}
		d = compareWaits(st.Link, errs)
		ln.dropAnswers(st.Link)
		for _, s := range ln.sides {
			s.closeLink(st.Link)
		}
	case busgen.DoAdmin:
		d = ln.command(st.Args)
	case busgen.DoLook:
		return ln.look(ctx, st.Op)
	case busgen.DoSettle:
		for _, a := range st.Dialed {
			dials[a]++
			if err := ln.sides[0].awaitDial(a, dials[a], dialTime); err != nil {
				return ln.health(st.Op, err.Error()), err
			}
			if err := ln.sides[1].awaitDial(a, dials[a], replyTimeout); err != nil && ctx.Err() == nil {
				return ln.failureOf(st.Op, difference{about: "dial", text: fmt.Sprintf("target: actor %s: %v", busgen.ActorNames[a], err)}), nil
			}
		}
	case busgen.DoSend:
		ln.sent += st.Packets()
		for _, s := range ln.sides {
			s.queue(st)
		}
		if !st.Waits() {
			return nil, nil
		}
		ln.flush()
		ln.waited++
		errs := ln.awaitExpected(st)
		if ctx.Err() != nil && ln.stillWaiting(errs) {
			ln.facts.Add(outcomes.Stopped, 1)
			return nil, ctx.Err()
		}
		if client.IsTimeout(errs[0]) && client.IsTimeout(errs[1]) {
			return ln.abandon(st.Op), errBothSilent
		}
		d = ln.inWindow(compareWaits(st.Link, errs), st.Link, "wait", func(side int) string { return errorText(errs[side]) })
		if d.none() && errs[0] != nil {
			ln.cut = fmt.Sprintf("op %d: %s: %v", st.Op, st.Link, errs[0])
			return nil, nil //nolint:nilerr // both sides failed alike, which ends the episode without a finding
		}
		if st.AwaitClose {
			ln.dropAnswers(st.Link)
		}
		// A link that the node dialed is compared at the end, because its timing depends on how the other links are read.
		if d.none() && st.Received == 0 && errs[0] == nil {
			d = ln.compareAnswers(st.Link)
		}
	}
	return ln.failureOf(st.Op, d), nil
}

// failureOf returns the crash or hang behind a difference, or else the difference itself. It is nil if there is no difference.
func (ln *lane) failureOf(op int, d difference) *failure {
	if d.none() {
		return nil
	}
	return cmp.Or(ln.health(op, d.text), &failure{causekey.Divergence, d, op})
}

// command sends both nodes a command with canonical IDs and ports, and compares the replies.
func (ln *lane) command(args []string) difference {
	other := func(what string) difference {
		return difference{about: strings.Join(args[:min(2, len(args))], " "), text: what}
	}
	var replies [2]string
	for i, s := range ln.sides {
		r, err := s.execute(args)
		if err != nil {
			return other(fmt.Sprintf("%s: %v", s.name, err))
		}
		replies[i] = s.fold(string(r.AppendText(nil)))
	}
	if replies[0] != replies[1] {
		lines := contrast{replies[0], replies[1]}
		d := other(fmt.Sprintf("%v: %v", args, lines))
		d.lines = lines
		return d
	}
	return difference{}
}

// settleTime is how long two states may take to converge.
const settleTime = 2 * time.Second

// judge does the checks at the end of an episode: views, remaining answers, restarts and facts.
func (ln *lane) judge(ctx context.Context, op int, open busgen.LinkSet, dials *[busgen.ActorCount]int) (*failure, error) {
	if ln.crashWait > 0 {
		select {
		case <-ln.sides[0].node.Done():
		case <-ln.sides[1].node.Done():
		case <-time.After(ln.crashWait):
		}
	}
	if f, err := ln.check(ctx, op, func() (difference, error) { return ln.compareViews(true) }); f != nil || err != nil {
		return f, err
	}
	if f := ln.corruption(op); f != nil {
		return f, nil
	}
	if f := ln.failureOf(op, ln.drain(open, dials)); f != nil {
		return f, nil
	}
	if f, err := ln.restarts(ctx, op); f != nil || err != nil {
		return f, err
	}
	if ln.noFacts != "" {
		ln.facts.Add(ln.noFacts, 1)
		return nil, nil
	}
	var last outcomes.Tally
	defer func() { ln.facts.Merge(last) }()
	return ln.check(ctx, op, func() (d difference, err error) {
		d, last, err = ln.compareFacts()
		return d, err
	})
}

// look compares the views in the middle of an episode.
func (ln *lane) look(ctx context.Context, op int) (*failure, error) {
	return ln.check(ctx, op, func() (difference, error) { return ln.compareViews(false) })
}

// check compares the states until they are equal or the settle time is over, and returns the failure that remains, or nil. The end
// of the campaign does not shorten that time, because a side may then be a few packets behind.
func (ln *lane) check(ctx context.Context, op int, compare func() (difference, error)) (*failure, error) {
	var d difference
	var err error
	end := clock.ClusterLimit(ctx, cmp.Or(ln.settle, settleTime), ln.sides[0].addr(), ln.sides[1].addr())
	state.Settle(context.WithoutCancel(ctx), end, func() bool {
		d, err = compare()
		return err != nil || d.none()
	})
	if f, err := ln.explain(op, d.text, err); f != nil || err != nil || d.none() {
		return f, err
	}
	// A list of nodes that cannot be read cannot be sorted or masked either, so it differs even between equal servers.
	return cmp.Or(ln.corruption(op), &failure{causekey.Divergence, d, op}), nil
}

// explain returns the crash or hang behind a state comparison that gave note or err. If both servers are healthy, an error of the
// target is a difference, and any other is returned.
func (ln *lane) explain(op int, note string, err error) (*failure, error) {
	if err != nil {
		note = err.Error()
	}
	if note == "" {
		return nil, nil
	}
	if f := ln.health(op, note); f != nil {
		return f, nil
	}
	if missing, ok := errors.AsType[*unanswered](err); ok && !isClosed(ln.sides[1].quit) {
		ln.sides[1].stop() // its connection is out of step
		d := difference{about: "state", text: "the target does not show its state: " + note, overdue: errors.Is(missing.error, os.ErrDeadlineExceeded)}
		return &failure{causekey.Divergence, d, op}, nil
	}
	if garbled, ok := errors.AsType[*unreadable](err); ok {
		var failed [2]*failure
		for i, s := range ln.sides {
			if i == 0 || garbled.both {
				s.stop() // its connection is out of step
				failed[i] = &failure{record.Invariant.Kind(i == 0), s.broke(": ", "a reply about its state is not RESP"), op}
			}
		}
		return ln.ofBoth(failed), nil
	}
	return nil, err
}

// unanswered is the target's failure to answer a query that the oracle has answered.
type unanswered struct{ error }

// unreadable is a malformed reply of the oracle to a query, as when a packet has corrupted its memory. both is set if the target's is too.
type unreadable struct {
	error
	both bool
}

func malformed(err error) bool {
	_, is := errors.AsType[*resp.FormatError](err)
	return is
}

// readBoth reads a part of the state of each side. Its errors are those that [lane.explain] knows.
func readBoth[T any](ln *lane, read func(*side) (T, error)) (shown [2]T, err error) {
	for i, s := range ln.sides {
		if shown[i], err = read(s); err == nil {
			continue
		}
		switch err = fmt.Errorf("%s: %w", s.name, err); {
		case i == 1:
			return shown, &unanswered{err}
		case malformed(err):
			_, targetErr := read(ln.sides[1])
			return shown, &unreadable{err, malformed(targetErr)}
		}
		return shown, err
	}
	return shown, nil
}

func (ln *lane) compareViews(all bool) (difference, error) {
	v, err := readBoth(ln, func(s *side) ([]state.View, error) { return s.views(all) })
	if err != nil {
		return difference{}, err
	}
	want, got := ln.hidden.Apply(v[0]), ln.hidden.Apply(v[1])
	if ln.oracleAnswers != nil {
		for _, view := range want {
			ln.oracleAnswers[view.Name] = view.Text()
		}
	}
	return firstView(want, got), nil
}

// firstView names the first view that differs and its first line.
func firstView(want, got []state.View) difference {
	i := state.FirstDifferent(want, got)
	if i < 0 {
		return difference{}
	}
	name, whole := want[i].Name, [2]string{want[i].Text(), got[i].Text()}
	lines := firstDifference(whole[0], whole[1])
	return difference{view: name, about: name, lines: lines, text: name + " shows " + lines.String(), place: name, whole: whole}
}

func (ln *lane) compareFacts() (difference, outcomes.Tally, error) {
	facts, err := readBoth(ln, func(s *side) (state.Facts, error) {
		n := s.lone()
		n.NodesConf = nil // reading the conf view has just saved the file
		return n.Facts()
	})
	if err != nil {
		return difference{}, nil, err
	}
	if ln.oracleAnswers != nil {
		for _, line := range facts[0].Lines {
			f, _ := state.Parse(line)
			ln.oracleAnswers[f.Key()] = line
		}
	}
	all, others := state.Compare(facts[0], facts[1])
	if all == nil {
		return difference{}, others, nil
	}
	fact, lines := all[0].Want, contrast{all[0].Want.String(), all[0].Got.String()}
	return difference{
		view: state.FactsView, about: "fact " + fact.Kind, lines: lines, text: "the snapshot's " + fact.Kind + " shows " + lines.String(),
		place: fact.Key(), whole: [2]string{lines.want, lines.got},
	}, others, nil
}

// drain makes both nodes close every link by sending an invalid prefix, and compares the remaining answers on each.
func (ln *lane) drain(open busgen.LinkSet, dials *[busgen.ActorCount]int) difference {
	bye := make([]byte, bus.PrefixLen)
	binary.BigEndian.PutUint32(bye[4:], 9)
	for i := range busgen.LinkCount {
		if !open.Has(busgen.LinkAt(i)) {
			continue
		}
		for _, s := range ln.sides {
			if c := s.links[i]; c != nil {
				_ = c.nc.SetWriteDeadline(s.limit(replyTimeout).Time())
				_, _ = c.nc.Write(bye)
				s.closeWrite(busgen.LinkAt(i)) // Valkey does not look at a packet before 14 bytes of it have come
			}
		}
	}
	for i := range busgen.LinkCount {
		l := busgen.LinkAt(i)
		if !open.Has(l) || ln.sides[0].links[i] == nil || ln.sides[1].links[i] == nil {
			continue
		}
		for _, s := range ln.sides {
			if err := s.await(l, 0, true, s.within); err != nil {
				return difference{about: s.name + ": " + l.String(), text: fmt.Sprintf("%s: %s: %v", s.name, l, err)}
			}
		}
		if l.Which == busgen.In && dials[l.Actor] > 1 {
			ln.dropAnswers(l) // timing decides which of the links got which packet
			continue
		}
		if d := ln.compareAnswers(l); !d.none() {
			return d
		}
	}
	return difference{}
}
