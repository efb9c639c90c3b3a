package traffic

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/peer/capture"
	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/wire/bus"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// Printer writes events in the text form of cases.
type Printer struct {
	Filter
	// Redact hides the internal secret and passwords.
	Redact bool
}

// Print writes the events that pass the filter. It is an error if there is none.
func (p *Printer) Print(w io.Writer, t *Traffic) error {
	if err := t.Readable(); err != nil {
		return err
	}
	ids, shown := p.selected(t), 0
	for e := range t.Events() {
		if !e.decoded() && e.Err == nil || !p.passes(e, ids) {
			continue
		}
		shown++
		if e.From.IsValid() {
			parts := []string{"#", e.Clock(), e.Side, e.From.String(), "->", e.To.String()}
			fmt.Fprintln(w, strings.Join(slices.DeleteFunc(parts, func(s string) bool { return s == "" }), " "))
		}
		fmt.Fprint(w, p.text(e))
	}
	if shown == 0 {
		return fmt.Errorf("nothing matches the filter; %s", t.NodeList())
	}
	return nil
}

func (e *Event) decoded() bool { return e.Bus || e.Command != nil || e.Reply != nil }

// Clock returns the time of an event, empty for one that has none.
func (e *Event) Clock() string {
	if e.At.IsZero() {
		return ""
	}
	return e.At.UTC().Format("15:04:05.000000")
}

func (p *Printer) text(e *Event) string {
	switch {
	case e.Command != nil:
		args := e.Command
		if p.Redact {
			args = redactCommand(args)
		}
		words := make([]string, len(args))
		for i, arg := range args {
			words[i] = scenario.Lit(arg).String()
		}
		return strings.Join(words, " ") + "\n"
	case e.Reply != nil:
		if p.Redact {
			return resp.Text(redactReply(e)) + "\n"
		}
		return resp.Text(*e.Reply) + "\n"
	case !e.Bus:
		return fmt.Sprintf("# %d bytes not decoded: %v\n", len(e.Bytes), e.Err)
	case errors.Is(e.Err, capture.ErrLeftOut):
		return fmt.Sprintf("# %d bytes %v\n", len(e.Bytes), e.Err)
	}
	text := packetText(e)
	if p.Redact {
		return redactPacket(text)
	}
	return text
}

// packetText is the text of a packet, with what is wrong with it.
func packetText(e *Event) string {
	var b strings.Builder
	d := e.Dialect()
	if want, err := guard.FrameLen(d.FrameLen, e.Bytes); err != nil {
		fmt.Fprintf(&b, "# the link is closed here: %v\n", err)
	} else if want > len(e.Bytes) {
		fmt.Fprintf(&b, "# the packet announces %d bytes, %d are there\n", want, len(e.Bytes))
	}
	if e.IsCut() {
		return b.String() + e.cutText()
	}
	b.WriteString(guard.FrameText(d, e.Bytes))
	if v := guard.Check(d, e.Bytes); v.Action != bus.Accept {
		fmt.Fprintf(&b, "  # %s: %s\n", v.Action, v.Rule)
	}
	return b.String()
}

// listed is how many nodes or connections a message names.
const listed = 6

func some(list []string) string {
	if more := len(list) - listed; more > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(list[:listed], ", "), more)
	}
	return strings.Join(list, ", ")
}

// NodeList names the nodes of the capture, for an error message.
func (t *Traffic) NodeList() string {
	if len(t.Nodes) == 0 {
		return "the input names no node"
	}
	var names []string
	for _, n := range t.Nodes {
		names = append(names, n.String())
	}
	return "the nodes are " + some(names)
}

// String is the start of the node's id, and its address if that is known.
func (n *Node) String() string {
	if !n.Addr.IsValid() {
		return shortID(n.ID)
	}
	return shortID(n.ID) + " " + n.Addr.String()
}

func shortID(id bus.ID) string { return scenario.Lit(id.String()[:8]).String() }

// Readable returns an error that says what the input has, if that is neither bus packets nor client traffic.
func (t *Traffic) Readable() error {
	if t.hasFrames || t.HasCommands() {
		return nil
	}
	if len(t.others) == 0 {
		return errors.New("no cluster-bus packet: the input has no TCP data")
	}
	hint := "The bus port of a node is its client port + 10000, unless cluster-port says otherwise"
	if t.encrypted {
		hint = "Some of it is encrypted by TLS, which cannot be read"
	}
	return fmt.Errorf("no cluster-bus packet and no command, only other traffic: %s. %s", some(t.others), hint)
}
