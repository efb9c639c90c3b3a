package packets

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/quirks"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/client"
	"github.com/slotdiff/slotdiff/internal/crash"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// lane plays episodes one after the other on one node of each side. The actors are shared: their ids and ports are the same
// on both, so both get the same bytes.
type lane struct {
	sides [2]*side // oracle, target
	peers
	started int
	plays   uint32
	// sent counts the packets of the last play, waited its windows; cut says why it ended before its end, "": it did not.
	sent, waited uint64
	cut          string
	messages     int // that the oracle's listener heard
	// clean means that both nodes have been reset since the last play.
	clean bool
	// linger is how long the end of an episode waits for a crash.
	linger time.Duration
	// settle is how long states may take to become equal; 0: settleTime.
	settle time.Duration
	proven *proven
	quirks *quirks.List
	omit   bus.Omit // from what is compared
	hidden hidden   // of the state
	gaps   *gaps    // of the target
}

var sideNames = [2]string{"oracle", "target"}

func newLane(o, t oracle.Driver, g *gaps, p *proven, known *quirks.List) (*lane, error) {
	ln := &lane{proven: p, quirks: known, gaps: g}
	for i, d := range []oracle.Driver{o, t} {
		ln.sides[i] = &side{name: sideNames[i], driver: d, gaps: g, came: make(chan struct{}), terms: terms{ports: &ln.ports}}
	}
	if err := ln.open(ln.sides[:]...); err != nil {
		ln.close()
		return nil, err
	}
	return ln, nil
}

// errNoHandshake means that new nodes did not get to know the actors, so that no episode can begin.
var errNoHandshake = errors.New("a node does not complete a handshake")

// play plays an episode. A nil found: nothing differs and everybody lives.
func (ln *lane) play(ctx context.Context, e *Episode, fresh bool) (*found, error) {
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	if err := ln.prepare(ctx, fresh); err != nil {
		return nil, err
	}
	ln.plays++
	ln.sent, ln.waited, ln.cut = 0, 0, ""
	for _, s := range ln.sides {
		s.within, s.quit = replyTimeout, ctx.Done()
		copy(s.mark[:], fmt.Sprintf("%0*x", len(mark), ln.plays))
	}
	if err := ln.meet(e.Met); err != nil {
		if f := ln.health(0, err.Error()); f != nil {
			return f, nil
		}
		if fresh {
			return nil, fmt.Errorf("%w: %w", errNoHandshake, err)
		}
		return ln.play(ctx, e, true)
	}
	sc := scriptOf(e)
	dials := [actorCount]int{}
	for _, a := range e.Met {
		dials[a] = 1
	}
	for i := range sc.steps {
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		f, err := ln.perform(ctx, &sc.steps[i], &dials)
		if errors.Is(err, errNoDial) {
			return nil, nil // how long a node takes to dial is nobody's promise
		}
		if f != nil || err != nil {
			return f, err
		}
		if ln.cut != "" {
			return ln.judge(ctx, sc.steps[i].op, 0, &dials)
		}
	}
	last := len(e.Ops) - 1
	if f, err := ln.judge(ctx, last, sc.open, &dials); f != nil || err != nil {
		return f, err
	}
	return ln.leave(last), nil
}

func (ln *lane) flush() {
	for _, s := range ln.sides {
		s.flush()
	}
}

// perform does one step on both sides and compares what comes of it.
func (ln *lane) perform(ctx context.Context, st *step, dials *[actorCount]int) (*found, error) {
	var d difference
	if st.do != DoSend {
		ln.flush()
	}
	switch st.do {
	case DoDial:
		for _, s := range ln.sides {
			if err := s.dial(st.link); err != nil {
				d = difference{about: s.name + ": dial", text: fmt.Sprintf("%s: dial: %v", s.name, err)}
			}
		}
	case DoClose:
		// The node reads to the end and then closes the link: one that is closed with answers unread is reset, and what the
		// node has not read yet is lost.
		var errs [2]error
		for _, s := range ln.sides {
			s.closeWrite(st.link)
		}
		for i, s := range ln.sides {
			errs[i] = s.await(st.link, 0, true, s.within)
		}
		d = unlike(st.link, errs) // answers that the node has not written by then are lost, or not
		for _, s := range ln.sides {
			s.hang(st.link)
		}
	case DoAdmin:
		d = ln.command(st.args)
	case DoLook:
		return ln.look(ctx, st.op)
	case DoSettle:
		for _, a := range st.dialled {
			dials[a]++
			for _, s := range ln.sides {
				if err := s.awaitDial(a, dials[a], dialTime); err != nil {
					return ln.health(st.op, err.Error()), err
				}
			}
		}
	case DoSend:
		ln.sent += st.packets()
		for _, s := range ln.sides {
			s.queue(st)
		}
		if !st.waits() {
			return nil, nil
		}
		ln.flush()
		ln.waited++
		errs := ln.foreseen(st)
		d = unlike(st.link, errs)
		if d.none() && errs[0] != nil {
			ln.cut = fmt.Sprintf("op %d: %s: %v", st.op, st.link, errs[0])
			return nil, nil //nolint:nilerr // both sides failed alike, which ends the episode without a finding
		}
		if st.gone {
			// What was still to be written when the node closed the link may be lost, or not.
			for _, s := range ln.sides {
				if c := s.links[st.link.index()]; c != nil {
					c.forget()
				}
			}
		}
		// What came on a link that the node dialled is compared at the end: when it comes is up to how other links are read.
		if d.none() && st.received == 0 && errs[0] == nil {
			d = ln.compareAnswers(st.link)
		}
	}
	if d.none() {
		return nil, nil
	}
	if f := ln.health(st.op, d.text); f != nil {
		return f, nil
	}
	return &found{triage.Divergence, d, st.op}, nil
}

// command gives both nodes a command with canonical ids and ports and compares the replies.
func (ln *lane) command(args []string) difference {
	other := func(what string) difference {
		return difference{about: strings.Join(args[:min(2, len(args))], " "), text: what}
	}
	var replies [2]string
	for i, s := range ln.sides {
		r, err := s.order(args)
		if err != nil {
			return other(fmt.Sprintf("%s: %v", s.name, err))
		}
		replies[i] = s.fold(string(r.AppendText(nil)))
	}
	if replies[0] != replies[1] {
		return other(fmt.Sprintf("%v: %q, not %q", args, replies[0], replies[1]))
	}
	return difference{}
}

// health is a found crash or hang of either side, or nil.
func (ln *lane) health(op int, note string) *found {
	crashed := [2]triage.Kind{triage.OracleCrash, triage.TargetCrash}
	hang := [2]triage.Kind{triage.OracleHang, triage.TargetHang}
	for i, s := range ln.sides {
		if over(s.quit) {
			return nil // what did not come was not waited for
		}
		err := client.Health(context.Background(), s.node) // triage asks again, with more patience
		if err == nil {
			continue
		}
		f := &found{hang[i], difference{about: "hang", text: fmt.Sprintf("%s: hang: %s", s.name, note)}, op}
		if errors.Is(err, client.ErrEnded) {
			detail := note
			if err := s.node.Err(); err != nil {
				detail = err.Error()
			}
			f = &found{crashed[i], difference{about: "crash", text: fmt.Sprintf("%s: crash: %s", s.name, detail)}, op}
		}
		s.stop()
		return f
	}
	return nil
}

// settleTime is how long two states may take to become equal: some ticks.
const settleTime = 2 * time.Second

// judge compares the state of both sides, what else has come on links, and whether they start again.
func (ln *lane) judge(ctx context.Context, op int, open linkSet, dials *[actorCount]int) (*found, error) {
	if ln.linger > 0 {
		select {
		case <-ln.sides[0].node.Done():
		case <-ln.sides[1].node.Done():
		case <-time.After(ln.linger):
		}
	}
	d, err := ln.settled(ctx, true)
	if f, err := ln.ailing(op, d.text, err); f != nil || err != nil {
		return f, err
	}
	for i, kind := range []triage.Kind{triage.OracleCorrupt, triage.Invariant} {
		s := ln.sides[i]
		if report := crash.Survived(s.node); report != nil {
			s.stop() // a process reports each place once
			return &found{kind, difference{about: report.Key(), text: s.name + ": logged " + report.Key()}, op}, nil
		}
		if s.broken != nil {
			return &found{kind, difference{about: "invariant", text: s.name + ": " + s.fold(s.broken.Error())}, op}, nil //nolint:nilerr // it is what was looked for
		}
	}
	if !d.none() {
		return &found{triage.Divergence, d, op}, nil
	}
	if d := ln.drain(open, dials); !d.none() {
		if f := ln.health(op, d.text); f != nil {
			return f, nil
		}
		return &found{triage.Divergence, d, op}, nil
	}
	return ln.restarts(ctx, op)
}

// settled compares the states, and once more as long as they differ and may still become equal.
func (ln *lane) settled(ctx context.Context, last bool) (d difference, err error) {
	deadline := time.Now().Add(cmp.Or(ln.settle, settleTime))
	for pause := time.Millisecond; ; pause = min(2*pause, tick) {
		if d, err = ln.compareViews(last); err != nil || d.none() || time.Now().After(deadline) {
			return d, err
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return d, nil
		}
	}
}

// look compares the states in the middle of an episode.
func (ln *lane) look(ctx context.Context, op int) (*found, error) {
	d, err := ln.settled(ctx, false)
	if f, err := ln.ailing(op, d.text, err); f != nil || err != nil || d.none() {
		return f, err
	}
	return &found{triage.Divergence, d, op}, nil
}

// ailing says whether a server that failed is why a look at the states shows note or ended
// with err, which is returned if not.
func (ln *lane) ailing(op int, note string, err error) (*found, error) {
	if err != nil {
		note = err.Error()
	}
	if note == "" {
		return nil, nil
	}
	if f := ln.health(op, note); f != nil {
		return f, nil
	}
	return nil, err
}

func (ln *lane) compareViews(last bool) (difference, error) {
	var v [2][]view
	for i, s := range ln.sides {
		var err error
		if v[i], err = s.views(last); err != nil {
			return difference{}, err
		}
	}
	return firstView(ln.hidden.apply(v[0]), ln.hidden.apply(v[1])), nil
}

// drain makes both nodes close every link with bytes that are no packet, and nothing behind them, and compares what was still to come on each.
func (ln *lane) drain(open linkSet, dials *[actorCount]int) difference {
	bye := make([]byte, bus.PrefixLen)
	binary.BigEndian.PutUint32(bye[4:], 9)
	for i := range linkCount {
		if !open.has(linkAt(i)) {
			continue
		}
		for _, s := range ln.sides {
			if c := s.links[i]; c != nil {
				_ = c.nc.SetWriteDeadline(time.Now().Add(replyTimeout))
				_, _ = c.nc.Write(bye)
				s.closeWrite(linkAt(i)) // Valkey does not look at a packet before 14 bytes of it have come
			}
		}
	}
	for i := range linkCount {
		l := linkAt(i)
		if !open.has(l) || ln.sides[0].links[i] == nil || ln.sides[1].links[i] == nil {
			continue
		}
		for _, s := range ln.sides {
			if err := s.await(l, 0, true, s.within); err != nil {
				return difference{about: s.name + ": " + l.String(), text: fmt.Sprintf("%s: %s: %v", s.name, l, err)}
			}
		}
		if l.Which == In && dials[l.Actor] > 1 {
			continue // what the node said on the older link, and what on the newer, is up to its clock
		}
		if d := ln.compareAnswers(l); !d.none() {
			return d
		}
	}
	return difference{}
}
