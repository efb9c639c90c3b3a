package traffic

import (
	"bytes"
	"errors"
	"regexp"
	"strings"

	"github.com/slotdiff/slotdiff/harness/capture"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// commandStart matches the start of a command, as an array or inline, and captures its name.
var commandStart = regexp.MustCompile(`^(?:\*\d+\r\n\$\d+\r\n)?([A-Za-z_-]+)[ \r\n]`)

// connection decodes both directions of a client's connection.
type connection struct {
	requests, replies direction
	pending           []*Event // commands without a reply so far
	unpaired          bool     // replies no longer follow commands one to one
	replication       bool     // the server sends a replication stream, which is not decoded
}

type direction struct {
	buffer  []byte
	scanner resp.Scanner
}

// decodeClients turns messages into events. The segments of client connections become commands and replies.
func decodeClients(messages []capture.Message) []*Event {
	commands := map[flow]int{} // segments that start with a command
	for i := range messages {
		m := &messages[i]
		if name := commandStart.FindSubmatch(m.Bytes[:min(len(m.Bytes), 64)]); !m.Bus && name != nil && table.Lookup(name[1:]) != nil {
			commands[flowOf(m)]++
		}
	}
	var events []*Event
	connections := map[flow]*connection{} // by the client's direction
	for _, m := range messages {
		f := flowOf(&m)
		sent, received := commands[f], commands[f.reverse()]
		if m.Bus || sent+received == 0 {
			events = append(events, &Event{Message: m})
			continue
		}
		if connections[f] == nil && connections[f.reverse()] == nil {
			client := f
			if received > sent && !bytes.Contains(m.Bytes, []byte("\r\nREPLCONF\r\n")) { // a master sends more commands than its replica
				client = f.reverse()
			}
			connections[client] = &connection{}
		}
		if c := connections[f]; c != nil {
			events = append(events, c.decode(m, &c.requests)...)
		} else if c = connections[f.reverse()]; !c.replication {
			events = append(events, c.decode(m, &c.replies)...)
		}
	}
	return events
}

// decode adds a segment to one direction and returns what it completes. Bytes that cannot be read become an event with an error, and
// decoding resumes with the next segment.
func (c *connection) decode(m capture.Message, d *direction) (events []*Event) {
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
		*d, c.unpaired = direction{}, true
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
		c.pending = append(c.pending, e)
		name := strings.ToUpper(e.Command[0])
		c.replication = c.replication || name == "PSYNC" || name == "SYNC"
		c.unpaired = c.unpaired || name == "CLIENT" && len(e.Command) > 1 && strings.EqualFold(e.Command[1], "REPLY")
	case !c.unpaired && len(c.pending) > 0 && e.Reply.Kind != resp.Push:
		e.Peer, c.pending[0].Peer, c.pending = c.pending[0], e, c.pending[1:]
		name := strings.ToUpper(e.Peer.Command[0])
		c.unpaired = name == "MONITOR" || strings.HasSuffix(name, "SUBSCRIBE")
	}
}
