package execute

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/harness/peer/loopback"
	"github.com/slotdiff/slotdiff/harness/peer/puppet"
	"github.com/slotdiff/slotdiff/harness/step/names"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/internal/transport"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// actor is a started puppet.
type actor struct {
	*puppet.Puppet
	// uncounted is, for each link, how many packets of the type that a fence step uses have been sent since the link's
	// last fence. A fence waits until the node has counted such a packet, so it must allow for these.
	uncounted map[string]int
	conns     map[string]*client.Conn // the accepted client connections, by name
	// heartbeats has the links on which the verb inject sends PINGs in the puppet's name.
	heartbeats map[*node]net.Conn
}

func (c *call) startPuppet(ctx context.Context, op *verb.StartPuppet) (Output, error) {
	words, err := c.expandAll(op.Fields)
	if err != nil {
		return Output{}, err
	}
	if err := c.side.unused(op.Name); err != nil {
		return Output{}, err
	}
	s := c.side
	omit, err := bus.ParseOmit(s.omit)
	if err != nil {
		return Output{}, fmt.Errorf("omit: %w", err)
	}
	var p *puppet.Puppet
	err = s.reservePorts("puppet "+op.Name, func(port *oracle.Port) (err error) {
		p, err = puppet.New(puppet.Config{
			Name: op.Name, Seed: s.seed, Port: port.Client(), Words: words, Omit: omit, Guard: loopback.In(ctx), Lag: s.lag.packets(),
			NoSecret: s.dialect != bus.Redis && !s.targetOnly, Relay: s.injected.Peer, Trace: s.tracePuppet,
			TLS: transport.In(op.TLS.Apply(ctx)), SmallBuffers: s.smallBuffers,
		})
		return err
	})
	if err != nil {
		return Output{}, err
	}
	s.puppets[op.Name] = &actor{Puppet: p, uncounted: map[string]int{}, conns: map[string]*client.Conn{}, heartbeats: map[*node]net.Conn{}}
	s.names.Set(op.Name, names.Identity{ID: p.ID().String(), Addr: p.Addr(), Bus: p.BusAddr()})
	return ok, nil
}

// tracePuppet records the traffic on a puppet's links.
func (s *side) tracePuppet(ev puppet.TraceEvent) {
	switch ev.Kind {
	case puppet.TraceIn:
		s.trace.frame(ev.Remote.String(), ev.Local.String(), true, ev.Bytes)
	case puppet.TraceOut:
		s.trace.frame(ev.Local.String(), ev.Remote.String(), true, ev.Bytes)
	}
}

func (c *call) setFields(op *verb.Set) (Output, error) {
	words, err := c.expandAll(op.Fields)
	if err != nil {
		return Output{}, err
	}
	p := c.puppet
	if err := p.Set(words...); err != nil {
		return Output{}, err
	}
	c.side.names.Set(c.Actor, names.Identity{ID: p.ID().String(), Addr: p.Addr(), Bus: p.BusAddr()})
	return ok, nil
}

func (c *call) dial(ctx context.Context, op *verb.Dial) (Output, error) {
	link, err := c.expand(op.Link)
	if err != nil {
		return Output{}, err
	}
	id, known := c.side.names.Get(op.To)
	if !known {
		return Output{}, fmt.Errorf("dial: no actor %q has been started", op.To)
	}
	if err = c.puppet.Dial(op.TLS.Apply(ctx), id.Bus, link); errors.Is(err, syscall.ECONNREFUSED) {
		return status("refused"), nil
	}
	if err != nil {
		return Output{}, err
	}
	return ok, nil
}

func (c *call) sendPacket(ctx context.Context, op *verb.SendPacket) (Output, error) {
	p := c.puppet
	link, err := c.link(ctx, op.Link)
	if err != nil {
		return Output{}, err
	}
	frame, err := op.Build(c.side.names, p.Build)
	if err != nil {
		return Output{}, err
	}
	guard.Exercise(frame) // tests our own codec on the frame, so that the case saved for a codec bug reproduces that bug
	ctx, cancel := c.side.deadline(ctx, replyTimeout).Context(ctx)
	defer cancel()
	p.sent(link, frame, op.Times)
	if op.Times > 1 {
		return linkAnswer(p.Flood(ctx, link, frame, op.Times))
	}
	return linkAnswer(p.SendPieces(ctx, link, frame, op.Cuts...))
}

// linkAnswer returns the answer to a step that writes to a link or closes it: "closed" if err says that the link is
// gone, and otherwise "ok".
func linkAnswer(err error) (Output, error) {
	if errors.Is(err, net.ErrClosed) || errors.Is(err, syscall.EPIPE) || errors.Is(err, syscall.ECONNRESET) {
		return status(verb.Closed), nil
	}
	return ok, err
}

func (c *call) recvPacket(ctx context.Context, op *verb.RecvPacket) (Output, error) {
	ev, out, err := c.recv(ctx, &op.Awaited)
	if err != nil || out.Lines != nil {
		return out, err
	}
	lines := splitLines(ev.Text())
	switch op.Show {
	case "header":
		lines = slices.DeleteFunc(lines, func(l string) bool {
			return strings.HasPrefix(l, "  gossip ") || strings.HasPrefix(l, "  ext ")
		})
	case "extensions":
		lines = slices.DeleteFunc(lines, func(l string) bool { return strings.HasPrefix(l, "  gossip ") })
	case "sections":
		lines = sections(lines)
	}
	return Output{Kind: "packet", Lines: lines}, nil
}

// sections shortens a packet's text to its type, the number of gossip entries, and the extension types in order.
func sections(lines []string) []string {
	gossip := 0
	var exts []string
	for _, l := range lines {
		if strings.HasPrefix(l, "  gossip ") {
			gossip++
		} else if ext, ok := strings.CutPrefix(l, "  ext "); ok {
			kind, _, _ := strings.Cut(ext, " ")
			exts = append(exts, kind)
		}
	}
	kind, _, _ := strings.Cut(lines[0], " ")
	return []string{fmt.Sprintf("%s gossip=%d ext=%s", kind, gossip, cmp.Or(strings.Join(exts, ","), "-"))}
}

// recv waits for a packet. On timeout the output is "nothing".
func (c *call) recv(ctx context.Context, w *verb.Awaited) (ev puppet.Event, _ Output, err error) {
	f := puppet.Filter{Type: w.Type}
	if f.Link, err = c.expand(w.Link); err == nil {
		f.Words, err = c.expand(w.With)
	}
	if err != nil {
		return puppet.Event{}, Output{}, err
	}
	end, restore := c.allow(ctx, w.Within)
	defer restore()
	ev, err = patiently(ctx, c, &end, func(ctx context.Context, d time.Duration) (puppet.Event, error) {
		ctx, cancel := clock.WithTimeout(ctx, d)
		defer cancel()
		return c.puppet.Recv(ctx, f)
	})
	if errors.Is(err, context.DeadlineExceeded) {
		return ev, status(verb.Nothing), nil
	}
	if err == nil {
		err = c.side.checkTimes(ev, time.Now())
	}
	return ev, Output{}, err
}

func (c *call) reply(ctx context.Context, op *verb.Reply) (Output, error) {
	p := c.puppet
	frame, err := op.Build(c.side.names, p.Build)
	if err != nil {
		return Output{}, err
	}
	ev, out, err := c.recv(ctx, &op.Awaited)
	if err != nil || out.Lines != nil {
		return out, err
	}
	if ev.Closed {
		return status(verb.Closed), nil
	}
	p.sent(ev.Link, frame, 1)
	return linkAnswer(p.Send(ctx, ev.Link, frame))
}
