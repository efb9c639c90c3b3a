package puppet

import (
	"context"
	"net"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// Event is a received frame, or the end of a link.
type Event struct {
	Link    string // the link's own name: out, in1, ...
	Inbound bool   // the node opened the link
	// Frame is the complete packet. In a Closed event it holds a final partial or invalid one.
	Frame  []byte
	Closed bool
	// Err is why the link failed, such as a reset or invalid bytes. It is nil for an orderly close by either side.
	Err error

	dialect bus.Dialect // of the puppet when the frame arrived
}

// Type is the packet's type; ok is false for a frame that ends before it, as one of eight bytes does.
func (e Event) Type() (t bus.Type, ok bool) { return bus.TypeOf(e.Frame) }

// Text is what a case shows of the event: the packet's text form, or "closed".
func (e Event) Text() string {
	if e.Closed {
		return "closed\n"
	}
	if bus.IsLight(e.Frame) {
		return guard.FrameText(bus.Valkey, e.Frame)
	}
	return guard.FrameText(e.dialect, e.Frame)
}

// Filter says which events Recv waits for. The zero Filter takes any frame.
type Filter struct {
	// Type, if set, skips frames of other types.
	Type *bus.Type
	// Link is a link's own name, In for any inbound link, or "" for any link at all.
	Link string
	// Sender, if set, skips frames whose header names another sender.
	Sender *bus.ID
	// Words, if set, skips frames whose text form has no line that contains them.
	Words string
}

// OfType is the filter for frames of type t on a link.
func OfType(t bus.Type, link string) Filter { return Filter{Type: &t, Link: link} }

func (f *Filter) takesLink(l *link) bool {
	return f.Link == "" || f.Link == l.name || f.Link == In && l.inbound
}

func (f *Filter) takes(e *Event) bool {
	if e.Closed {
		return f.Link != ""
	}
	if f.Type != nil {
		if t, ok := e.Type(); !ok || t != *f.Type {
			return false
		}
	}
	if f.Words != "" && !strings.Contains(e.Text(), f.Words) {
		return false
	}
	return f.Sender == nil || len(e.Frame) >= bus.HeaderLen && bus.View(e.Frame).Sender() == *f.Sender
}

// Recv removes and returns the first event that matches f, and discards the earlier events of the same link. Frames that arrived before the
// call count. A closed link matches only if f names a link or In, and a named link keeps returning that event. The error is ctx's,
// net.ErrClosed after Close, or ErrNoLink.
func (p *Puppet) Recv(ctx context.Context, f Filter) (Event, error) {
	for {
		p.mu.Lock()
		ev, ok := p.take(&f)
		closed, changed, known := p.closed, p.changed, p.mayHaveLink(f.Link)
		p.mu.Unlock()
		switch {
		case ok:
			return ev, nil
		case closed:
			return Event{}, p.errorf(f.Link, "%w", net.ErrClosed)
		case !known:
			return Event{}, p.errorf(f.Link, "%w", ErrNoLink)
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return Event{}, p.errorf(f.Link, "%w", ctx.Err())
		}
	}
}

// mayHaveLink reports whether a link of that name exists or may still arrive. p.mu is held.
func (p *Puppet) mayHaveLink(name string) bool {
	return name == "" || isInboundName(name) || slices.ContainsFunc(p.links, func(l *link) bool { return l.name == name })
}

// take removes the earliest event that matches f. p.mu is held.
func (p *Puppet) take(f *Filter) (Event, bool) {
	var from *link
	at := -1
	for _, l := range p.links {
		if !f.takesLink(l) {
			continue
		}
		for i := range l.events {
			if f.takes(&l.events[i].Event) {
				if from == nil || l.events[i].arrival < from.events[at].arrival {
					from, at = l, i
				}
				break
			}
		}
	}
	if from != nil {
		ev := from.events[at].Event
		from.events = from.events[at+1:]
		return ev, true
	}
	for _, l := range p.links {
		if l.name == f.Link && !l.open {
			return l.closed, true
		}
	}
	return Event{}, false
}
