package traffic

import (
	"bytes"
	"errors"
	"net/netip"
	"strings"

	"github.com/slotdiff/slotdiff/harness/peer/capture"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/lru"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// commandStart matches the start of a command, as an array or inline, and captures its name.
var commandStart = lazyre.New(`^(?:\*\d+\r\n\$\d+\r\n)?([A-Za-z_-]+)[ \r\n]`)

func startsCommand(segment []byte) bool {
	name := commandStart.FindSubmatch(segment[:min(len(segment), 64)])
	return name != nil && table.Lookup(name[1:]) != nil
}

// connection decodes both directions of a client's connection.
type connection struct {
	*clients
	requests, replies direction
	pending           []*Event // commands without a reply so far
	unpaired          bool     // replies no longer follow commands one to one
	replication       bool     // the server sends a replication stream, which is not decoded
}

type direction struct {
	buffer  []byte
	scanner resp.Scanner
}

const (
	// maxConnections is how many connections are tracked at once. If an evicted connection has more traffic, it is decoded as if the capture had started
	// there.
	maxConnections = 1 << 13
	// maxPending is how many commands may wait for their replies, over all connections. Without a limit they would pile up in a capture of only one
	// direction, which has no replies.
	maxPending = 1 << 15
)

// clients turns messages into events. The segments of client connections become commands and replies.
type clients struct {
	received    map[netip.AddrPort]int
	connections *lru.Cache[flow, *connection] // by the client's direction
	waiting     int                           // the pending commands of all connections
}

func newClients(received map[netip.AddrPort]int) *clients {
	connections := lru.New[flow](maxConnections, (*connection).unpair)
	return &clients{received: received, connections: connections}
}

func (cs *clients) decode(m capture.Message) []*Event {
	f := flowOf(&m)
	if m.Bus || cs.received[m.To]+cs.received[m.From] == 0 {
		return []*Event{newEvent(m)}
	}
	if !cs.connections.Contains(f) && !cs.connections.Contains(f.reverse()) {
		client := f
		// The end that receives more commands is the server. A replica, which sends REPLCONF, is the client although its master sends it more.
		if cs.received[m.From] > cs.received[m.To] && !bytes.Contains(m.Bytes, []byte("\r\nREPLCONF\r\n")) {
			client = f.reverse()
		}
		cs.connections.Add(client, &connection{clients: cs})
	}
	if c, ok := cs.connections.Get(f); ok {
		return c.read(m, &c.requests)
	}
	if c, _ := cs.connections.Get(f.reverse()); !c.replication {
		return c.read(m, &c.replies)
	}
	return nil
}

// read adds a TCP segment to one direction, and returns the commands or replies that the segment completes. Bytes that cannot be parsed become an event
// with an error, and decoding resumes with the next segment.
func (c *connection) read(m capture.Message, d *direction) (events []*Event) {
	d.buffer = append(d.buffer, m.Bytes...)
	gap := m.Err
	for m.Err = nil; len(d.buffer) > 0; {
		e := &Event{Message: m}
		n, err := d.next(e, d == &c.requests)
		if errors.Is(err, resp.ErrIncomplete) {
			break
		}
		if err != nil {
			gap = err
			break
		}
		if e.Bytes, d.buffer = d.buffer[:n:n], d.buffer[n:]; e.Command != nil || e.Reply != nil {
			c.pair(e)
			events = append(events, e)
		}
	}
	if gap != nil {
		m.Bytes, m.Err = d.buffer, gap
		*d = direction{}
		c.unpair()
		events = append(events, &Event{Message: m})
	}
	return events
}

var errNoCommand = errors.New("not a command")

// next reads a command or a reply into e and returns its length.
func (d *direction) next(e *Event, request bool) (int, error) {
	if request && d.buffer[0] != '*' {
		line, _, complete := bytes.Cut(d.buffer, []byte("\n"))
		words, ok := resp.SplitArgs(line)
		if !complete {
			return 0, resp.ErrIncomplete
		}
		if !ok || len(words) > 0 && table.Lookup(words[:1]) == nil { // more likely the rest of a value
			return 0, errNoCommand
		}
		for _, w := range words {
			e.Command = append(e.Command, string(w))
		}
		return len(line) + 1, nil
	}
	n, err := d.scanner.Scan(d.buffer)
	if err != nil {
		return 0, err
	}
	v, _, err := resp.Parse(d.buffer[:n])
	if !request {
		e.Reply = &v
		return n, err
	}
	for _, arg := range v.Elems {
		if arg.Kind != resp.Bulk {
			return 0, errNoCommand
		}
		e.Command = append(e.Command, string(arg.Str))
	}
	return n, err
}

func (c *connection) pair(e *Event) {
	switch {
	case e.Command != nil:
		name := strings.ToUpper(e.Command[0])
		c.replication = c.replication || name == "PSYNC" || name == "SYNC"
		if c.unpaired || c.waiting == maxPending || name == "CLIENT" && len(e.Command) > 1 && strings.EqualFold(e.Command[1], "REPLY") {
			c.unpair()
			return
		}
		c.pending = append(c.pending, e)
		c.waiting++
	case len(c.pending) > 0 && e.Reply.Kind != resp.Push:
		e.Request, c.pending = c.pending[0], c.pending[1:]
		c.waiting--
		if name := strings.ToUpper(e.Request.Command[0]); name == "MONITOR" || strings.HasSuffix(name, "SUBSCRIBE") {
			c.unpair()
		}
	}
}

func (c *connection) unpair() {
	c.waiting -= len(c.pending)
	c.pending, c.unpaired = nil, true
}
