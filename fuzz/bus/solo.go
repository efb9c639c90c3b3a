package bus

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"sync/atomic"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/bus/busgen"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/internal/slowdown"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/crash"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// solo runs episodes on the target alone, each on a new server. It expects no particular answer, so it works with any server that has
// a bus port and answers PING.
type solo struct {
	peers
	s *side
	// ended is closed when the node has closed the link of that index.
	ended [busgen.LinkCount]chan struct{}
	// pending holds each link's partial packet.
	pending [busgen.LinkCount][]byte
	// dials is set once the node has dialed an actor. silent is set if it failed to dial before that.
	dials, silent bool
	// quickHangCheck treats one missed PING as a hang. It is set while a hang is shrunk, whose result triage confirms.
	quickHangCheck bool
	// sent counts packets for the progress. It is nil for the lanes of the reducers and of the reference.
	sent *atomic.Uint64
}

// soloInput is what a solo lane does with one server.
type soloInput struct {
	met   []int
	steps []busgen.Step
	// end also checks the node's state and restarts it.
	end bool
	// stepwise checks the node's health after every step, to find the one that it does not survive.
	stepwise bool
	// drain is for steps that send each packet on a link of its own. The node must read that link to its end before the next step: a server with
	// threads may answer PING first, and a crash would then be blamed on a later packet.
	drain bool
}

// outcome is the result of a soloInput.
type outcome struct {
	// soloInput has the steps up to the failure, including the links that had to be redialed.
	soloInput
	packets, windows uint64
	reached          busgen.Coverage
	// These are zero if nothing failed. log is the server's.
	record.Violation
	log string
	// unanswered is set if the node never dialed the actors that it was to meet.
	unanswered bool
	// reduced is set if the failure has reproduced while steps were removed.
	reduced bool
	// seed is the episode's seed, and hit counts the failures with this signature up to this one.
	seed uint64
	hit  uint
	// compared, if not nil, is the failure as a case for both sides. It is reported if the target alone does not show it.
	compared *triage.Candidate
	// asked is what the reference does with the same steps. It is nil if that is not known.
	asked *triage.Answer
	// onBoth is set if the reference has failed in the same way in the compared episode.
	onBoth bool
	// strays are the crashes and reports with other signatures that parts of the steps have caused during the reduction.
	strays []*outcome
}

const (
	// windowPackets is the number of well-formed packets between two health checks.
	windowPackets = 32
	// tick is slightly longer than a node's cron period. The cron dials, and may crash on state from earlier packets.
	tick = 120 * time.Millisecond
)

// unopenedSolo returns a lane whose actors have no ports yet.
func unopenedSolo(target oracle.Driver, g *gaps, sent *atomic.Uint64) *solo {
	ln := &solo{sent: sent}
	ln.s = &side{name: "target", driver: target, gaps: g, anyID: true, newLink: make(chan struct{}), Ports: &ln.ports}
	copy(ln.s.Mark[:], busgen.Mark)
	return ln
}

func newSolo(target oracle.Driver, g *gaps, sent *atomic.Uint64) (*solo, error) {
	ln := unopenedSolo(target, g, sent)
	if err := ln.open(ln.s); err != nil {
		ln.close()
		return nil, err
	}
	return ln, nil
}

// run starts a server, performs a soloInput and stops the server. An error comes from the harness or from ctx.
func (ln *solo) run(ctx context.Context, t soloInput) (*outcome, error) {
	s, out := ln.s, &outcome{met: t.met, drain: t.drain}
	defer s.stop()
	if err := ln.begin(ctx); err != nil {
		return out, err
	}
	node := s.node
	defer func() {
		if out.Check != "" {
			out.log = node.Log()
		}
	}()
	defer context.AfterFunc(ctx, func() { _ = node.Kill() })() // this ends every wait; an external server cannot be killed
	if s.gaps.Lacks.Has(feature.Admin) {
		for _, a := range t.met {
			meet := busgen.Introduction(a)
			if err := ln.send(&meet, &outcome{}); err != nil {
				return out, err
			}
		}
	}
	alive := ln.meet(ctx, out)
	unsynced := 0
	for i := 0; alive && i < len(t.steps) && ctx.Err() == nil; i++ {
		st := &t.steps[i]
		if err := ln.perform(st, out); err != nil {
			if ln.alive(ctx, out) {
				return out, err
			}
			break
		}
		if t.drain && st.Do == busgen.DoSend {
			t.drain = ln.closeGracefully(st.Link, client.Pulse) // a server that keeps links open is waited for once
		}
		// A server may close the link after a malformed packet, and later packets would be lost.
		unsynced++
		linkGoesOn := i+1 < len(t.steps) && t.steps[i+1].Do == busgen.DoSend && t.steps[i+1].Link == st.Link
		harmless := st.Do == busgen.DoSend && st.Hazards == nil && guard.Check(s.gaps.Dialect, st.Frame).Action == bus.Accept
		windowEnds := unsynced >= windowPackets || t.stepwise
		if !linkGoesOn || !harmless || windowEnds {
			alive, unsynced = ln.alive(ctx, out), 0
		}
	}
	if out.Check == "" && ctx.Err() == nil {
		ln.finish(ctx, out, t.end)
	}
	return out, ctx.Err()
}

// begin starts the server and asks for its ID. It also subscribes, because a node reads a PUBLISH only if it has a subscriber.
func (ln *solo) begin(ctx context.Context) error {
	s := ln.s
	if err := s.launch(ctx, "unsafe"); err != nil {
		return err
	}
	s.watchdog = client.Watch(ctx, s.node, replyTimeout)
	id := busgen.NodeID
	if reply, err := s.client.Do("CLUSTER", "MYID"); err == nil && !reply.IsError() && len(reply.Str) == bus.IDLen {
		id = bus.ID(reply.Str)
	}
	s.closeLinks(id)
	s.quit, ln.pending, ln.ended = ctx.Done(), [busgen.LinkCount][]byte{}, [busgen.LinkCount]chan struct{}{}
	if s.gaps.lacks("SUBSCRIBE") {
		return nil
	}
	var err error
	if s.sub.conn, err = client.Dial(ctx, s.node.Addr(), replyTimeout); err != nil {
		return err
	}
	_, _ = s.sub.conn.Do("SUBSCRIBE", "c") // the next PING detects a failure
	return nil
}

// meet completes the handshakes of the actors, and reports whether the node is still alive.
func (ln *solo) meet(ctx context.Context, out *outcome) bool {
	s := ln.s
	for _, a := range out.met {
		if !s.gaps.Lacks.Has(feature.Admin) {
			_, _ = s.client.Do(ln.meetCommand(a)...) // the next PING detects a failure
		}
	}
	for _, a := range out.met {
		if ln.silent || !ln.adopt(a, 1, dialTime) {
			ln.silent, out.unanswered = !ln.dials && ctx.Err() == nil, true
			break
		}
		ln.dials = true
		pong, ping := busgen.Handshake(a)
		s.queue(&pong)
		s.queue(&ping)
		s.flush()
	}
	return ln.alive(ctx, out)
}

// adopt makes the nth link that the node dials to an actor its in link, and reports whether the link arrived in time.
func (ln *solo) adopt(a, n int, within time.Duration) bool {
	l := busgen.Link{Actor: a, Which: busgen.In}
	before := ln.s.links[l.Index()]
	if ln.s.awaitDial(a, n, within) != nil {
		return false
	}
	if ln.s.links[l.Index()] != before {
		ln.discard(l)
	}
	return true
}

// discard reads and drops what comes on a link that was just opened, until the link ends.
func (ln *solo) discard(l busgen.Link) {
	nc, ended := ln.s.links[l.Index()].nc, make(chan struct{})
	ln.ended[l.Index()], ln.pending[l.Index()] = ended, nil
	_ = nc.SetReadDeadline(time.Time{})
	ln.wg.Go(func() {
		defer close(ended)
		_, _ = io.Copy(io.Discard, nc)
	})
}

func (ln *solo) isOpen(l busgen.Link) bool {
	return ln.s.links[l.Index()] != nil && !isClosed(ln.ended[l.Index()])
}

// perform does a step and adds it to the outcome, unless it has become impossible.
func (ln *solo) perform(st *busgen.Step, out *outcome) error {
	s := ln.s
	switch st.Do {
	case busgen.DoSend:
		return ln.send(st, out)
	case busgen.DoDial:
		if err := s.dial(st.Link); err != nil {
			return fmt.Errorf("the bus port of the target: %w", err)
		}
		ln.discard(st.Link)
	case busgen.DoClose:
		if s.links[st.Link.Index()] == nil {
			return nil
		}
		ln.closeGracefully(st.Link, tick)
	case busgen.DoAdmin:
		if _, err := s.client.Do(s.LocalArgs(st.Args)...); err != nil {
			s.client.Close()
		}
	case busgen.DoSettle:
		for _, a := range st.Dialed {
			if !ln.isOpen(busgen.Link{Actor: a, Which: busgen.In}) && !ln.silent {
				ln.adopt(a, s.adopted[a]+1, 2*tick)
			}
		}
	case busgen.DoLook:
		return nil
	}
	out.steps = append(out.steps, busgen.Step{Op: -1, Do: st.Do, Link: st.Link, Args: st.Args, Dialed: st.Dialed, Hazards: st.Hazards})
	return nil
}

// send queues the packet of a step, on a new link if the node has closed the old one.
func (ln *solo) send(st *busgen.Step, out *outcome) error {
	if len(st.Frame) == 0 || st.Link.Which == busgen.In && !ln.isOpen(st.Link) {
		return nil
	}
	if !ln.isOpen(st.Link) {
		if err := ln.perform(&busgen.Step{Do: busgen.DoDial, Link: st.Link}, out); err != nil {
			return err
		}
	}
	// Which bytes make a packet depends on what the link has carried, so the generator's own check is not enough.
	left, reached := ln.pending[st.Link.Index()], out.reached
	for range max(1, st.Times) {
		if len(left) == 0 {
			left = st.Frame
		} else {
			left = append(slices.Clip(left), st.Frame...)
		}
		for len(left) > 0 {
			frame, after, err := guard.CutFrame(ln.s.gaps.Dialect.CutFrame, left)
			if err != nil {
				frame, after = left, nil
			} else if frame == nil {
				break
			}
			if !dialsNobody(frame) {
				return nil
			}
			reached.Frame(ln.s.gaps.Dialect, frame)
			left = after
		}
	}
	ln.pending[st.Link.Index()], out.reached = left, reached
	ln.s.queue(st)
	out.packets += st.Packets()
	if ln.sent != nil {
		ln.sent.Add(st.Packets())
	}
	out.steps = append(out.steps, busgen.Step{
		Op: -1, Do: busgen.DoSend, Link: st.Link, Frame: st.Frame, Cuts: st.Cuts, Times: st.Times, Hazards: st.Hazards,
	})
	return nil
}

// dialsNobody is [busgen.DialsNobody]. It is false if the codec cannot say.
func dialsNobody(frame []byte) bool {
	var harmless bool
	return guard.Framing.Do(frame, func() { harmless = busgen.DialsNobody(frame) }) == nil && harmless
}

// closeGracefully closes a link when the node has read it to its end, and reports whether that happened within the limit.
func (ln *solo) closeGracefully(l busgen.Link, limit time.Duration) bool {
	defer ln.s.closeLink(l)
	ln.s.flush()
	ln.s.closeWrite(l)
	timeout, stop := ln.s.limit(limit).Timer()
	defer stop()
	select {
	case <-ln.ended[l.Index()]:
		return true
	case <-timeout:
		return false
	}
}

// alive flushes the queue and reports whether the node still answers. If not, it records the failure in out. It pings twice, so that an
// event loop has polled the links in between.
func (ln *solo) alive(ctx context.Context, out *outcome) bool {
	s := ln.s
	s.flush()
	out.windows++
	ping := func() error {
		if s.client.Closed() {
			return net.ErrClosed
		}
		if err := s.client.Write([]byte("*1\r\n$4\r\nPING\r\n")); err != nil {
			return err
		}
		_, err := s.client.Read(slowdown.Limit(ctx, client.Pulse))
		return err
	}
	err := ping()
	if err == nil {
		err = ping()
	}
	if err == nil && !s.watchdog.Froze() {
		return true
	}
	if !ln.quickHangCheck || !client.IsTimeout(err) {
		s.client.Close()
		if err = s.watchdog.Health(ctx, s.node); err == nil && s.connect() == nil {
			return true
		}
	}
	switch exit, _ := errors.AsType[*oracle.ExitError](s.node.Err()); {
	case ctx.Err() != nil && (exit == nil || exit.Cause == ""): // the end of ctx kills the server, which leaves no report
	case client.Ended(s.node) != nil:
		out.Violation = record.Exited(s.node.Err())
	case ln.quickHangCheck:
		out.Violation = hang
	default: // no driver sees a hang, and the engine reports it only after shrinking it
		out.Violation = hang
		register.BuildOf(s.driver).Add(s.background(), hang.Signature(), s.node.Log())
	}
	return false
}

// hang is the failure of a server that is alive and does not answer.
var hang = record.Violation{Check: record.Hang, Cause: "no answer to PING"}

// finish lets the node read every link to its end and run its cron. With end it then checks the node's state and restarts it.
func (ln *solo) finish(ctx context.Context, out *outcome, end bool) {
	s := ln.s
	select {
	case <-s.node.Done():
	case <-ctx.Done():
	case <-time.After(tick):
	}
	if !ln.alive(ctx, out) {
		return
	}
	if report := crash.Survived(s.node); report != nil {
		out.Violation = record.Survived(report)
		return
	}
	if out.end = end; !end {
		return
	}
	_, _, err := s.client.Check(s.gaps.Missing)
	if broken, ok := errors.AsType[*client.Broken](err); ok && !broken.Announced {
		out.Violation = record.Broke(broken.What)
		return
	}
	if s.gaps.savesConf() {
		_, _ = s.client.Do("CLUSTER", "SAVECONFIG") // the next PING detects a failure
	}
	if !ln.alive(ctx, out) || !s.driver.Capabilities().Has(oracle.CapKill|oracle.CapRestart) {
		return
	}
	if sanitized, ok := s.node.(crash.Sanitized); ok && s.driver.Identity().FindsLeaks {
		sanitized.Exit()
		if leaks := crash.Leaks(s.node.Log()); len(leaks) > 0 {
			out.Violation = record.Survived(leaks[0])
		}
	}
	err = s.node.Restart(ctx)
	if se, ok := errors.AsType[*oracle.StartError](err); ok && se.OfServer() && ctx.Err() == nil {
		out.Violation = record.Broke("it does not restart from its own state: " + refusal(err))
	}
}

// kind is that of the finding, for an outcome that is a failure.
func (out *outcome) kind() cause.Kind { return out.Check.Kind(false) }

// name is what the finding is called.
func (out *outcome) name() string {
	if out.Check == record.Logged {
		return "logged " + out.Cause
	}
	return out.Cause
}
