// Package liar injects faults into a server's traffic, so it needs none of the server's source code. It wraps the
// harness's connections, those of clients and of puppets. Traffic between nodes does not pass through it.
//
// It rewrites complete replies and packets. It never adds, drops or reorders one.
package liar

import (
	"bytes"
	"errors"
	"fmt"
	"net"
	"regexp"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/wire/bus"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// Fault is a change to either replies or packets.
type Fault struct {
	// Command is the prefix, in upper case, of the commands whose replies change: "CLUSTER SLOTS". Empty matches any.
	Command string
	// Reply and With are the arguments of [regexp.Regexp.ReplaceAll] on the bytes of a reply.
	Reply *regexp.Regexp
	With  string

	// Packet is the type of the packets that change, such as "PONG"; empty matches any. Set has new values of header fields:
	// "configEpoch=0".
	Packet string
	Set    []string

	// Also is another fault on the same connections. It may be nil.
	Also *Fault
}

// Check reports an error if the fault is not valid.
func (l *Fault) Check() error {
	switch {
	case (l.Reply == nil) == (len(l.Set) == 0):
		return errors.New("a fault must change either replies or packets")
	case l.Packet != "" && l.Reply != nil:
		return errors.New("Fault.Packet cannot be combined with Fault.Reply; use Fault.Set to change packets")
	case l.Command != "" && l.Reply == nil:
		return errors.New("Fault.Command applies only to replies; set Fault.Reply or clear it")
	}
	return l.set(new(bus.Header))
}

func (l *Fault) set(h *bus.Header) error {
	for _, word := range l.Set {
		key, value, _ := strings.Cut(word, "=")
		if known, err := bus.SetHeader(h, key, value); err != nil {
			return fmt.Errorf("%s: %w", word, err)
		} else if !known {
			return fmt.Errorf("a packet has no field %q", key)
		}
	}
	return nil
}

// Client wraps a client's connection. A nil fault returns c.
func (l *Fault) Client(c net.Conn) net.Conn {
	if l == nil {
		return c
	}
	if c = l.Also.Client(c); l.Reply == nil {
		return c
	}
	return &client{Conn: c, fault: l}
}

// Peer wraps a cluster-bus connection. A nil fault returns c.
func (l *Fault) Peer(c net.Conn) net.Conn {
	if l == nil {
		return c
	}
	if c = l.Also.Peer(c); len(l.Set) == 0 {
		return c
	}
	return &peer{rewriter{Conn: c}, l}
}

// rewriter is a connection that changes each message as soon as it is complete.
type rewriter struct {
	net.Conn
	buf []byte // for reading
	in  []byte // incomplete
	out []byte // changed, not yet read
	err error  // returned once out is empty
}

// NetConn returns the connection underneath.
func (t *rewriter) NetConn() net.Conn { return t.Conn }

// read fills p. next returns the first message of in, rewritten, and its original length, which is 0 if it is incomplete.
func (t *rewriter) read(p []byte, next func(in []byte) (piece []byte, n int)) (int, error) {
	if t.buf == nil {
		t.buf = make([]byte, 4<<10)
	}
	for len(t.out) == 0 {
		if t.err != nil {
			err := t.err
			if isTimeout(err) {
				t.err = nil // more may come
			}
			return 0, err
		}
		n, err := t.Conn.Read(t.buf)
		t.in, t.err = append(t.in, t.buf[:n]...), err
		for {
			piece, n := next(t.in)
			if n == 0 {
				break
			}
			t.out, t.in = append(t.out, piece...), t.in[n:]
		}
		if t.err != nil && len(t.in) > 0 && !isTimeout(t.err) { // the rest of what was cut short
			t.out, t.in = append(t.out, t.in...), nil
		}
	}
	n := copy(p, t.out)
	t.out = t.out[n:]
	return n, nil
}

func isTimeout(err error) bool {
	var ne net.Error
	return errors.As(err, &ne) && ne.Timeout()
}

type client struct {
	rewriter
	fault *Fault

	mu      sync.Mutex
	sent    []byte   // commands, incomplete
	pending []string // commands without an answer yet
}

// Write remembers the commands, to match them with their replies.
func (c *client) Write(p []byte) (int, error) {
	c.mu.Lock()
	c.sent = append(c.sent, p...)
	for len(c.sent) > 0 {
		v, n, err := resp.Parse(c.sent)
		if err != nil {
			break
		}
		var words []string
		for _, e := range v.Elems {
			words = append(words, strings.ToUpper(string(e.Str)))
		}
		c.pending = append(c.pending, strings.Join(words, " "))
		c.sent = c.sent[n:]
	}
	c.mu.Unlock()
	return c.Conn.Write(p)
}

func (c *client) Read(p []byte) (int, error) {
	return c.read(p, func(in []byte) ([]byte, int) {
		_, n, err := resp.Parse(in)
		switch {
		case errors.Is(err, resp.ErrIncomplete):
			return nil, 0
		case err != nil: // the harness reports it
			return in, len(in)
		}
		reply := in[:n]
		if reply[0] == '>' {
			return reply, n
		}
		c.mu.Lock()
		defer c.mu.Unlock()
		pending := ""
		if len(c.pending) > 0 {
			pending, c.pending = c.pending[0], c.pending[1:]
		}
		if strings.HasPrefix(pending, c.fault.Command) {
			reply = resized(c.fault.Reply.ReplaceAll(reply, []byte(c.fault.With)))
		}
		return reply, n
	})
}

// resized corrects the length of a bulk string or verbatim text that was changed.
func resized(reply []byte) []byte {
	if reply[0] != '$' && reply[0] != '=' {
		return reply
	}
	head, text, ok := bytes.Cut(reply, []byte("\r\n"))
	if !ok || len(text) < 2 {
		return reply
	}
	return append(fmt.Appendf(nil, "%c%d\r\n", head[0], len(text)-2), text...)
}

type peer struct {
	rewriter
	fault *Fault
}

func (c *peer) Read(p []byte) (int, error) {
	return c.read(p, func(in []byte) ([]byte, int) {
		if len(in) < bus.PrefixLen {
			return nil, 0
		}
		n, err := guard.FrameLen(bus.AnyFrameLen, in)
		switch {
		case err != nil: // the harness reports it
			return in, len(in)
		case n == 0 || n > len(in):
			return nil, 0
		}
		frame := in[:n]
		pkt, err := guard.Parse(bus.Redis, frame)
		if err != nil || c.fault.Packet != "" && pkt.Type.String() != c.fault.Packet {
			return frame, n
		}
		if err := c.fault.set(&pkt.Header); err != nil {
			panic(err) // Check has read it
		}
		return pkt.Append(nil), n
	})
}
