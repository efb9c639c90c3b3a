package verb

import (
	"strconv"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/peer/loopback"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/names"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// StartPuppet is a parsed "puppet" step, which starts a scripted peer on its own bus port.
type StartPuppet struct {
	Name   string
	Fields []scenario.Word
	TLS    TLSOption
}

func (*StartPuppet) isOp() {}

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

// Set is a parsed "set" step, which changes the fields that a puppet announces in its later packets.
type Set struct{ Fields []scenario.Word }

func (*Set) isOp() {}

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

// Dial is a parsed "dial" step, which opens a link from a puppet to a node's bus port.
type Dial struct {
	To   string
	Link scenario.Word
	TLS  TLSOption
}

func (*Dial) isOp() {}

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

// Packet describes a packet to build. Its fields override those that the puppet announces.
type Packet struct {
	Type   scenario.Word
	Fields []scenario.Word
	Lines  []string // gossip and extensions
}

func (p *Packet) describe() string { return p.Type.String() }

// Build expands the packet's words and encodes it.
func (p *Packet) Build(n *names.Table, build func(words, lines []string) ([]byte, error)) ([]byte, error) {
	args, err := n.ExpandAll(append([]scenario.Word{p.Type}, p.Fields...))
	if err != nil {
		return nil, err
	}
	lines := make([]string, len(p.Lines))
	for i, l := range p.Lines {
		if lines[i], err = scenario.ExpandText(l, n.Lookup); err != nil {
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

// SendPacket is a parsed "send" step in which a puppet sends a bus packet.
type SendPacket struct {
	Packet
	Link  scenario.Word
	Cuts  []int // the offsets at which it is split into writes
	Times int
}

func (*SendPacket) isOp() {}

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

// RecvPacket is a parsed "recv" step in which a puppet waits for a bus packet.
type RecvPacket struct{ Awaited }

func (*RecvPacket) isOp() {}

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

// Awaited is a packet that a puppet waits for.
type Awaited struct {
	Type   *bus.Type // nil matches any type
	name   string    // the type as the case spells it
	Link   scenario.Word
	Within time.Duration
	With   scenario.Word // text that the packet must contain
	Show   string        // the part to print; empty prints all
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
func (w *Awaited) ofType(r *reader, name scenario.Word) {
	t, err := bus.ParseType(name.String())
	if err != nil {
		r.fail("%w", err)
	}
	w.Type, w.name = &t, name.String()
}

// Reply is a parsed "reply" step, in which a puppet waits for a packet and answers it with another.
type Reply struct {
	Awaited
	Packet
}

func (*Reply) isOp() {}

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
