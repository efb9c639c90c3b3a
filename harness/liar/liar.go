// Package liar passes on what a server says and changes some of it on the way: a fault of a server whose source nobody
// changes. It stands on the connections of the harness, those of clients and those of puppets; what nodes tell one another
// does not pass here.
//
// It changes whole replies and whole packets. It makes, drops and reorders none, and does not know what is right.
//
// This package is an implementation detail of slotdiff and is not meant for import.
package liar

import (
	"bytes"
	"errors"
	"fmt"
	"net"
	"regexp"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/wire/bus"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// Lie says what is changed: replies, or packets.
type Lie struct {
	// Command is how a command begins whose reply is changed, in capitals: "CLUSTER SLOTS". Empty is any.
	Command string
	// Reply is looked for in the bytes of a reply, and With put in the place of all that it matches, as in
	// [regexp.Regexp.ReplaceAll].
	Reply *regexp.Regexp
	With  string

	// Packet is the type of packets that are changed, "PONG"; empty is any. Set are the header's new values, "configEpoch=0".
	Packet string
	Set    []string

	// Also is a further lie on the same connections. It may be nil.
	Also *Lie
}

// Check says what is wrong with a lie.
func (l *Lie) Check() error {
	switch {
	case (l.Reply == nil) == (len(l.Set) == 0):
		return errors.New("a lie changes either replies or packets")
	case l.Packet != "" && l.Reply != nil, l.Command != "" && l.Reply == nil:
		return errors.New("a lie about replies names a command, one about packets a type")
	}
	return l.set(new(bus.Header))
}

func (l *Lie) set(h *bus.Header) error {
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

// Client returns a client's connection on which the lie is told.
func (l *Lie) Client(c net.Conn) net.Conn {
	if l == nil {
		return c
	}
	if c = l.Also.Client(c); l.Reply == nil {
		return c
	}
	return &client{told: told{Conn: c}, lie: l}
}

// Peer returns the connection of a cluster peer on which the lie is told.
func (l *Lie) Peer(c net.Conn) net.Conn {
	if l == nil {
		return c
	}
	if c = l.Also.Peer(c); len(l.Set) == 0 {
		return c
	}
	return &peer{told{Conn: c}, l}
}

// told is a connection whose bytes are changed as soon as there is a whole piece of them.
type told struct {
	net.Conn
	buf []byte // for reading
	in  []byte // not yet whole
	out []byte // changed, not yet read
	err error  // behind out
}

// NetConn returns the connection underneath.
func (t *told) NetConn() net.Conn { return t.Conn }

// read fills p. next returns the first piece of in as it is to be told, and its length in in; 0: there is no whole one.
func (t *told) read(p []byte, next func(in []byte) (piece []byte, n int)) (int, error) {
	if t.buf == nil {
		t.buf = make([]byte, 4<<10)
	}
	buf := t.buf
	for len(t.out) == 0 {
		if t.err != nil {
			err := t.err
			if ne := net.Error(nil); errors.As(err, &ne) && ne.Timeout() {
				t.err = nil // more may come
			}
			return 0, err
		}
		n, err := t.Conn.Read(buf)
		t.in, t.err = append(t.in, buf[:n]...), err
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
	told
	lie *Lie

	mu    sync.Mutex
	sent  []byte   // commands, not yet whole
	asked []string // commands without an answer yet
}

// Write notes what is asked.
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
		c.asked = append(c.asked, strings.Join(words, " "))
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
		case err != nil: // no RESP: that is for the harness to say
			return in, len(in)
		}
		reply := in[:n]
		if reply[0] == '>' {
			return reply, n
		}
		c.mu.Lock()
		defer c.mu.Unlock()
		asked := ""
		if len(c.asked) > 0 {
			asked, c.asked = c.asked[0], c.asked[1:]
		}
		if strings.HasPrefix(asked, c.lie.Command) {
			reply = resized(c.lie.Reply.ReplaceAll(reply, []byte(c.lie.With)))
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
	told
	lie *Lie
}

func (c *peer) Read(p []byte) (int, error) {
	return c.read(p, func(in []byte) ([]byte, int) {
		if len(in) < bus.PrefixLen {
			return nil, 0
		}
		n, err := bus.FrameLen(in)
		switch {
		case err != nil: // no packet: that is for the harness to say
			return in, len(in)
		case n > len(in):
			return nil, 0
		}
		frame := in[:n]
		pkt, err := bus.Parse(frame)
		if err != nil || c.lie.Packet != "" && pkt.Type.String() != c.lie.Packet {
			return frame, n
		}
		if err := c.lie.set(&pkt.Header); err != nil {
			panic(err) // Check has read it
		}
		return pkt.Append(nil), n
	})
}
