package puppet

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/harness/peer/loopback"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// maxFrame bounds what a puppet buffers of one packet: a node under test may announce anything.
const maxFrame = 64 << 20

// link is one connection of a puppet.
type link struct {
	puppet  *Puppet
	name    string
	inbound bool
	conn    net.Conn
	writing sync.Mutex
	sent    loopback.Stream // guarded by writing

	// Guarded by puppet.mu.
	open   bool
	used   bool // it has had an event
	events []queued
	closed Event // once it is not open
}

// queued is an event with its place among all events of the puppet.
type queued struct {
	Event
	arrival uint64
}

// isInboundName reports whether a name is reserved for inbound links.
func isInboundName(name string) bool {
	rest, ok := strings.CutPrefix(name, In)
	return ok && strings.Trim(rest, "0123456789") == ""
}

// read takes frames from the connection until it ends, answers those that auto=pong answers, and
// queues each.
func (l *link) read() {
	r := bufio.NewReaderSize(l.conn, 32<<10)
	for unchecked := 0; ; {
		frame, err := readFrame(r)
		if len(frame) > 0 {
			l.trace(TraceIn, frame)
		}
		if err != nil {
			l.end(frame, err)
			return
		}
		l.autoReply(frame)
		if o := l.puppet.cfg.Omit; !o.IsZero() && !bus.IsLight(frame) {
			frame = o.Apply(bytes.Clone(frame))
		}
		l.push(Event{Link: l.name, Inbound: l.inbound, Frame: frame})
		if unchecked += len(frame); unchecked > maxQueued/8 {
			if unchecked = 0; l.queuedBytes() > maxQueued {
				l.end(nil, fmt.Errorf("more than %d MiB of packets were not read", maxQueued>>20))
				return
			}
		}
	}
}

// maxQueued limits the packets that a link holds unread, in bytes.
const maxQueued = 128 << 20

func (l *link) queuedBytes() (n int) {
	l.puppet.mu.Lock()
	defer l.puppet.mu.Unlock()
	for i := range l.events {
		n += len(l.events[i].Frame)
	}
	return n
}

// end closes the link and queues that as its last event.
func (l *link) end(partial []byte, err error) {
	l.close()
	if err == io.EOF || errors.Is(err, net.ErrClosed) {
		err = nil
	}
	l.trace(TraceClose, nil)
	l.push(Event{Link: l.name, Inbound: l.inbound, Closed: true, Frame: partial, Err: err})
}

func (l *link) push(ev Event) {
	p := l.puppet
	p.mu.Lock()
	defer p.mu.Unlock()
	p.arrivals++
	l.used = true
	ev.dialect = p.tmpl.Dialect
	l.events = append(l.events, queued{Event: ev, arrival: p.arrivals})
	if ev.Closed {
		l.open, l.closed = false, ev
	}
	p.wake()
}

// readFrame reads one frame. On an error it returns the bytes so far, with io.EOF at a frame boundary, io.ErrUnexpectedEOF inside a frame,
// or the reason why they are invalid.
func readFrame(r *bufio.Reader) ([]byte, error) {
	prefix, err := guard.PeekPrefix(r)
	if err != nil {
		rest, _ := io.ReadAll(r)
		if err == io.EOF && len(rest) > 0 {
			err = io.ErrUnexpectedEOF
		}
		return rest, err
	}
	n, err := guard.FrameLen(bus.AnyFrameLen, prefix)
	if err == nil && n > maxFrame {
		err = fmt.Errorf("a packet of %d bytes exceeds the puppet's limit of %d", n, maxFrame)
	}
	if err != nil {
		return bytes.Clone(prefix), err
	}
	var b bytes.Buffer
	b.Grow(min(n, 1<<20) + bytes.MinRead) // with less to spare, the copy would double the buffer
	_, err = io.CopyN(&b, r, int64(n))
	if err == io.EOF {
		err = io.ErrUnexpectedEOF
	}
	return b.Bytes(), err
}

// admit returns an error if bytes must not be sent, because they name a forbidden address or the codec fails to say.
func (l *link) admit(b []byte) error {
	var err error
	sent := l.sent // after a loop, the codec would go on changing it
	if fault := guard.Framing.Do(b, func() { err = sent.Next(l.puppet.cfg.Guard, b) }); fault != nil {
		return fault
	}
	l.sent = sent
	return err
}

// write sends bytes as one piece. The deadline of ctx bounds it.
func (l *link) write(ctx context.Context, b []byte) error {
	l.writing.Lock()
	defer l.writing.Unlock()
	if err := ctx.Err(); err != nil {
		return l.puppet.errorf(l.name, "%w", err)
	}
	if err := l.admit(b); err != nil {
		return l.puppet.errorf(l.name, "%w", err)
	}
	deadline, _ := ctx.Deadline() // zero if there is none
	if err := l.conn.SetWriteDeadline(deadline); err != nil {
		return l.puppet.errorf(l.name, "%w", err)
	}
	stop := context.AfterFunc(ctx, func() { l.conn.SetWriteDeadline(time.Unix(1, 0)) })
	defer stop()
	l.trace(TraceOut, b)
	if _, err := l.conn.Write(b); err != nil {
		return l.puppet.errorf(l.name, "%w", err)
	}
	return nil
}

func (l *link) close() { l.conn.Close() }

func (l *link) trace(kind TraceKind, b []byte) {
	f := l.puppet.cfg.Trace
	if f == nil {
		return
	}
	f(TraceEvent{
		Kind: kind, At: time.Now(), Puppet: l.puppet.cfg.Name, Link: l.name, Inbound: l.inbound,
		Local: addrPort(l.conn.LocalAddr()), Remote: addrPort(l.conn.RemoteAddr()), Bytes: b,
	})
}
