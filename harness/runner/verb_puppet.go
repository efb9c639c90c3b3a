package runner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/slotdiff/slotdiff/harness/client"
	"github.com/slotdiff/slotdiff/harness/loopback"
	"github.com/slotdiff/slotdiff/harness/puppet"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/base/slowdown"
	"github.com/slotdiff/slotdiff/internal/base/transport"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// actor is a started puppet.
type actor struct {
	*puppet.Puppet
	// uncounted is the number of packets of the fence's type sent on each link since its last fence.
	uncounted map[string]int
	conns     map[string]*client.Conn // the accepted client connections, by name
}

// StartPuppet is the op of puppet.
type StartPuppet struct {
	Name   string
	Fields []word
	over   tlsOption
}

var verbPuppet = &Verb{
	Name: "puppet", Where: OnLine,
	Usage: "puppet NAME [tls=MODE] [field=value ...]",
	Doc: "Starts a scripted peer that listens on its own bus port. Its fields are those of `set`. Its id is derived from the seed " +
		"and its name unless `id=` is given. With `auto=pong` it answers PING and MEET. `tls=` is as for `connect`, and applies to " +
		"the connections that nodes open to it.",
	read: func(r *reader) Op {
		r.options("tls")
		if len(r.words) == 0 {
			r.fail("a name is missing")
			return nil
		}
		return &StartPuppet{r.words[0].String(), r.words[1:], r.tlsOption()}
	},
	fixed: 1,
}

func (op *StartPuppet) names() []string { return []string{op.Name} }

func (op *StartPuppet) check(r *dryRun, _ string) error { return r.setFields(op.Name, op.Fields) }

func (op *StartPuppet) allowed(r *dryRun, _ string, g loopback.Guard) error {
	return r.header(g, op.Name, op.Fields)
}

func (op *StartPuppet) run(ctx context.Context, c *call) (output, error) {
	words, err := c.expandAll(op.Fields)
	if err != nil {
		return output{}, err
	}
	if err := c.side.unused(op.Name); err != nil {
		return output{}, err
	}
	s := c.side
	omit, err := bus.ParseOmit(s.omit)
	if err != nil {
		return output{}, fmt.Errorf("omit: %w", err)
	}
	var p *puppet.Puppet
	err = s.reservePorts("puppet "+op.Name, func(port *oracle.Port) (err error) {
		p, err = puppet.New(puppet.Config{
			Name: op.Name, Seed: s.seed, Port: port.Client(), Words: words, Omit: omit, Guard: loopback.In(ctx), Lag: s.lag.packets(),
			NoSecret: s.dialect != bus.Redis && !s.targetOnly, Relay: s.injected.Peer, Trace: s.tracePuppet,
			TLS: transport.In(op.over.apply(ctx)),
		})
		return err
	})
	if err != nil {
		return output{}, err
	}
	s.puppets[op.Name] = &actor{Puppet: p, uncounted: map[string]int{}, conns: map[string]*client.Conn{}}
	s.names.set(op.Name, identity{id: p.ID().String(), addr: p.Addr(), bus: p.BusAddr()})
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

// Set is the op of set.
type Set struct{ Fields []word }

var verbSet = &Verb{
	Name: "set", Where: OnPuppet,
	Usage: "PUPPET set field=value ...",
	Doc:   "Changes the fields that a puppet announces in all later packets. If any field is invalid, none is changed.",
	read:  func(r *reader) Op { return &Set{r.words} },
	fixed: 1,
}

func (op *Set) check(r *dryRun, actor string) error { return r.setFields(actor, op.Fields) }

func (op *Set) allowed(r *dryRun, actor string, g loopback.Guard) error {
	return r.header(g, actor, op.Fields)
}

func (op *Set) run(_ context.Context, c *call) (output, error) {
	words, err := c.expandAll(op.Fields)
	if err != nil {
		return output{}, err
	}
	p := c.puppet
	if err := p.Set(words...); err != nil {
		return output{}, err
	}
	c.side.names.set(c.Actor, identity{id: p.ID().String(), addr: p.Addr(), bus: p.BusAddr()})
	return ok, nil
}

// Dial is the op of dial.
type Dial struct {
	To   string
	Link word
	over tlsOption
}

var verbDial = &Verb{
	Name: "dial", Where: OnPuppet,
	Usage: "PUPPET dial NODE [link=NAME] [tls=MODE]",
	Doc: "Opens a link to a node's bus port. The link is called `out` unless it is given a name, and replaces a closed link of " +
		"that name. `tls=` is as for `connect`.",
	read: func(r *reader) Op {
		r.options("link", "tls")
		return &Dial{r.node(), r.opts["link"], r.tlsOption()}
	},
	fixed: 2,
}

func (op *Dial) names() []string { return []string{op.To} }

func (op *Dial) describe() string { return verbDial.Name + " " + op.To }

func (op *Dial) run(ctx context.Context, c *call) (output, error) {
	link, err := c.expand(op.Link)
	if err != nil {
		return output{}, err
	}
	id, known := c.side.names.get(op.To)
	if !known {
		return output{}, fmt.Errorf("dial: no actor %q has been started", op.To)
	}
	if err = c.puppet.Dial(op.over.apply(ctx), id.bus, link); errors.Is(err, syscall.ECONNREFUSED) {
		return status("refused"), nil
	}
	if err != nil {
		return output{}, err
	}
	return ok, nil
}

// Packet describes a packet to build. Its fields override those that the puppet announces.
type Packet struct {
	Type   word
	Fields []word
	Lines  []string // gossip and extensions
}

func (p *Packet) describe() string { return p.Type.String() }

// build expands the packet's words and encodes it.
func (p *Packet) build(n *names, build func(words, lines []string) ([]byte, error)) ([]byte, error) {
	args, err := n.expandAll(append([]word{p.Type}, p.Fields...))
	if err != nil {
		return nil, err
	}
	lines := make([]string, len(p.Lines))
	for i, l := range p.Lines {
		if lines[i], err = scenario.ExpandText(l, n.lookup); err != nil {
			return nil, err
		}
	}
	return build(args, lines)
}

func (p *Packet) check(r *dryRun, actor string) error {
	_, err := r.frame(actor, p)
	return err
}

func (p *Packet) allowed(r *dryRun, actor string, g loopback.Guard) error {
	frame, _ := r.frame(actor, p) // a packet that cannot be built is never sent
	return g.Frame(frame)
}

// packet parses a packet from the words after the first n and from the input lines.
func (r *reader) packet(n int) Packet {
	if len(r.words) <= n {
		r.fail("a packet type is missing")
		return Packet{}
	}
	return Packet{r.words[n], r.words[n+1:], r.step.Input}
}

// SendPacket is the op of send on a puppet.
type SendPacket struct {
	Packet
	Link  word
	Cuts  []int // the offsets at which it is split into writes
	Times int
}

var verbPuppetSend = &Verb{
	Name: "send", Where: OnPuppet,
	Usage: "PUPPET send TYPE [field=value ...] [link=NAME] [cut=N,...] [times=N]\n[gossip ... | ext ... lines]",
	Doc: "Sends a packet built from the puppet's fields. Fields on the step override them and may be invalid on purpose " +
		"(`totlen=2255 ver=2 raw@2214=ffff truncate=100 append=00ff`). Without `link=` it is sent on `out`, or else on the newest open " +
		"link. `cut=` splits it into several writes, and `times=` repeats it. The answer is `closed` if the link is known to be closed.",
	read: func(r *reader) Op {
		r.options("link", "cut", "times")
		op := &SendPacket{Packet: r.packet(0), Link: r.opts["link"], Times: r.count("times")}
		if cuts, given := r.text("cut"); given {
			for f := range strings.SplitSeq(cuts, ",") {
				n, err := strconv.Atoi(f)
				if err != nil || n < 0 {
					r.fail("cut=%s: %q is not an offset", cuts, f)
				}
				op.Cuts = append(op.Cuts, n)
			}
		}
		return op
	},
	lines: true, fixed: 2,
}

func (op *SendPacket) describe() string { return verbPuppetSend.Name + " " + op.Packet.describe() }

func (op *SendPacket) run(ctx context.Context, c *call) (output, error) {
	p := c.puppet
	link, err := c.link(ctx, op.Link)
	if err != nil {
		return output{}, err
	}
	frame, err := op.build(c.side.names, p.Build)
	if err != nil {
		return output{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, slowdown.Limit(ctx, replyTimeout))
	defer cancel()
	p.sent(link, frame, op.Times)
	if op.Times > 1 {
		return linkAnswer(p.Flood(ctx, link, frame, op.Times))
	}
	return linkAnswer(p.SendPieces(ctx, link, frame, op.Cuts...))
}

// linkAnswer answers a write or a close: "closed" if the link is gone, and otherwise ok.
func linkAnswer(err error) (output, error) {
	if errors.Is(err, net.ErrClosed) || errors.Is(err, syscall.EPIPE) || errors.Is(err, syscall.ECONNRESET) {
		return status("closed"), nil
	}
	return ok, err
}

// RecvPacket is the op of recv on a puppet.
type RecvPacket struct{ Awaited }

var verbPuppetRecv = &Verb{
	Name: "recv", Where: OnPuppet,
	Usage: "PUPPET recv [TYPE] within=D [link=NAME] [with=WORDS] [show=header|extensions|sections]",
	Doc: "Waits for the next packet, optionally of a given type and on a given link, and prints it. Earlier packets on the link are " +
		"skipped. `in` is any link that a node opened, `out` the one that the puppet opened. With `with=`, a line of the packet's text " +
		"must contain these words. Gossip entries are chosen at random, so `show=header` omits gossip and extensions, " +
		"`show=extensions` omits gossip, and `show=sections` prints only the number of entries and the extension types. The answer is " +
		"`closed` if the named link has closed and `nothing` on timeout.",
	read: func(r *reader) Op {
		op := &RecvPacket{r.awaited()}
		if len(r.words) > 1 {
			r.fail("want one packet type, got %d words", len(r.words))
		}
		if len(r.words) > 0 {
			op.ofType(r, r.words[0])
		}
		return op
	},
	fixed: 2,
}

func (op *RecvPacket) describe() string {
	if op.Type == nil {
		return verbPuppetRecv.Name
	}
	return verbPuppetRecv.Name + " " + op.name
}

func (op *RecvPacket) run(ctx context.Context, c *call) (output, error) {
	ev, out, err := c.recv(ctx, &op.Awaited)
	if err != nil || out.lines != nil {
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
	return output{kind: "packet", lines: lines}, nil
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

// Awaited is a packet that a puppet waits for.
type Awaited struct {
	Type   *bus.Type // nil matches any type
	name   string    // the type as the case spells it
	Link   word
	Within time.Duration
	With   word   // text that the packet must contain
	Show   string // the part to print; empty prints all
}

// awaited parses the options of a verb that waits for a packet.
func (r *reader) awaited() Awaited {
	r.options("within", "link", "with", "show")
	show, given := r.text("show")
	if given && show != "header" && show != "extensions" && show != "sections" {
		r.fail("show=%s: want header, extensions or sections", show)
	}
	return Awaited{Link: r.opts["link"], Within: r.duration("within"), With: r.opts["with"], Show: show}
}

// ofType parses the awaited packet type.
func (w *Awaited) ofType(r *reader, name word) {
	t, err := bus.ParseType(name.String())
	if err != nil {
		r.fail("%w", err)
	}
	w.Type, w.name = &t, name.String()
}

// recv waits for a packet. On timeout the output is "nothing".
func (c *call) recv(ctx context.Context, w *Awaited) (ev puppet.Event, _ output, err error) {
	f := puppet.Filter{Type: w.Type}
	if f.Link, err = c.expand(w.Link); err == nil {
		f.Words, err = c.expand(w.With)
	}
	if err != nil {
		return puppet.Event{}, output{}, err
	}
	end, restore := c.allow(ctx, w.Within)
	defer restore()
	ev, err = patiently(ctx, c, &end, func(ctx context.Context, d time.Duration) (puppet.Event, error) {
		ctx, cancel := context.WithTimeout(ctx, d)
		defer cancel()
		return c.puppet.Recv(ctx, f)
	})
	if errors.Is(err, context.DeadlineExceeded) {
		return ev, status("nothing"), nil
	}
	if err == nil {
		err = c.side.checkTimes(ev, time.Now())
	}
	return ev, output{}, err
}

// Reply is the op of reply: it waits for a packet and answers it with another.
type Reply struct {
	Awaited
	Packet
}

var verbReply = &Verb{
	Name: "reply", Where: OnPuppet,
	Usage: "PUPPET reply TYPE ANSWER [field=value ...] within=D [link=NAME] [with=WORDS]\n[gossip ... | ext ... lines]",
	Doc:   "Waits for a packet of TYPE as `recv` does, and answers on the same link with a packet of type ANSWER, made as by `send`.",
	read: func(r *reader) Op {
		op := &Reply{Awaited: r.awaited()}
		if len(r.words) < 2 {
			r.fail("want the type to wait for and the type to answer with")
			return nil
		}
		op.ofType(r, r.words[0])
		op.Packet = r.packet(1)
		return op
	},
	lines: true, fixed: 3,
}

func (op *Reply) describe() string { return verbReply.Name + " " + op.name }

func (op *Reply) run(ctx context.Context, c *call) (output, error) {
	p := c.puppet
	frame, err := op.build(c.side.names, p.Build)
	if err != nil {
		return output{}, err
	}
	ev, out, err := c.recv(ctx, &op.Awaited)
	if err != nil || out.lines != nil {
		return out, err
	}
	if ev.Closed {
		return status("closed"), nil
	}
	p.sent(ev.Link, frame, 1)
	return linkAnswer(p.Send(ctx, ev.Link, frame))
}
