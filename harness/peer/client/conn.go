// Package client is the harness's client for servers under test. It sends commands and returns replies unchanged,
// because bytes are what is compared. It also checks a server's health and the invariants of a cluster node.
//
// It does not judge replies, and dials only the addresses that the context allows.
package client

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/slotdiff/slotdiff/harness/peer/loopback"
	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/slowdown"
	"github.com/slotdiff/slotdiff/internal/tcpreset"
	"github.com/slotdiff/slotdiff/internal/transport"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// Conn is one connection to a server. Only one goroutine may use it at a time.
//
// Read, Do and Pipeline return parsed replies that the caller owns. Frames, Replies and Same consume raw bytes in the connection's buffer,
// which are valid until the next Begin.
type Conn struct {
	// Timeout limits each write, and each reply of Do and Pipeline.
	Timeout time.Duration
	// Serial makes Pipeline wait for each reply before it sends the next command, for a server that mixes up the replies to a pipeline.
	Serial bool
	// Inline sends each command as a line of text, as a person does with telnet.
	Inline bool
	// Strict makes it a broken invariant that the server refuses a query of Check for no reason that its state gives.
	Strict bool
	// Restricted says that the user may have been denied commands. Check then leaves out the invariants whose queries get NOPERM.
	Restricted bool
	// Denied is set by Check when that has happened.
	Denied bool
	// Refusal is the error with which the server answered PING in the last Check. It is empty if there was none.
	Refusal string

	nc     net.Conn
	scan   resp.Scanner
	buf    []byte
	start  int   // the first byte of buf that has not been consumed
	offset int64 // the stream offset of buf[0]
	closed bool
}

// buffer is the initial size of the read buffer.
const buffer = 16 << 10

// ErrClosed means that the server closed the connection.
var ErrClosed = errors.New("connection closed by the server")

// Limits on what a server can make a connection hold.
const (
	MaxReply      = 32 << 20  // bytes of one reply that is parsed
	maxReplyLines = 1 << 20   // lines of one such reply on the wire
	maxWindow     = 512 << 20 // bytes of raw replies held at once
)

// ErrTooLarge says that a server has exceeded a limit. The connection is closed, except after a [LongReply].
var ErrTooLarge = errors.New("reply too large")

// Refuse closes the connection and returns an [ErrTooLarge] that names the limit.
func (c *Conn) Refuse(limit string) error {
	c.Close()
	c.buf, c.start, c.scan = nil, 0, resp.Scanner{}
	return fmt.Errorf("%w: more than %s", ErrTooLarge, limit)
}

// IsTimeout reports whether err is an I/O timeout.
func IsTimeout(err error) bool { return errors.Is(err, os.ErrDeadlineExceeded) }

// ReplyError is an error reply to a command that should return a string.
type ReplyError struct{ Text string }

func (e *ReplyError) Error() string { return "reply: -" + e.Text }

// Dial opens a connection. timeout, times --slowdown, limits the dial and becomes [Conn.Timeout].
func Dial(ctx context.Context, addr netip.AddrPort, timeout time.Duration) (*Conn, error) {
	nc, err := Open(ctx, addr, timeout)
	if err != nil {
		return nil, err
	}
	return New(nc, slowdown.Limit(ctx, timeout)), nil
}

// Open dials a server, over the transport of ctx. --slowdown multiplies the timeout.
func Open(ctx context.Context, addr netip.AddrPort, timeout time.Duration) (net.Conn, error) {
	if !loopback.In(ctx).Host([]byte(addr.Addr().String())) {
		return nil, fmt.Errorf("dial: %s is not on loopback or in an allowed network", addr)
	}
	nc, err := transport.Dial(ctx, addr, timeout)
	if err != nil {
		return nil, fmt.Errorf("dial: %w", err)
	}
	return transport.In(ctx).Client(nc), nil
}

// New wraps an open connection.
func New(nc net.Conn, timeout time.Duration) *Conn {
	return &Conn{Timeout: timeout, nc: nc, scan: resp.Scanner{Limits: replyLimits}}
}

// Close closes the connection. It does nothing if c is nil.
func (c *Conn) Close() {
	if c != nil {
		c.closed = true
		_ = c.nc.Close() // nothing is buffered on our side
	}
}

// Reset ends the connection with a TCP reset.
func (c *Conn) Reset() {
	tcpreset.Arm(c.nc)
	c.Close()
}

// Leave closes the connection, and first waits up to d for the server to close its end. It reports whether the server has, and so has
// forgotten the client. Close alone does not say when that is.
func (c *Conn) Leave(d time.Duration) bool {
	if c.Closed() {
		return true
	}
	defer c.Close()
	half, ok := c.nc.(interface{ CloseWrite() error })
	if !ok || c.Wait(d) != nil || half.CloseWrite() != nil {
		return false
	}
	_, err := io.Copy(io.Discard, c.nc)
	return !IsTimeout(err)
}

// Closed reports whether either end is known to have ended the connection.
func (c *Conn) Closed() bool { return c == nil || c.closed }

// Write sends raw bytes, and sets the deadline of the following reads to Timeout.
func (c *Conn) Write(b []byte) error {
	if err := c.Wait(c.Timeout); err != nil {
		return err
	}
	_, err := c.nc.Write(b)
	return c.translate(err)
}

// Wait sets the connection's deadline to d from now.
func (c *Conn) Wait(d time.Duration) error { return c.nc.SetDeadline(time.Now().Add(d)) }

// Limit returns the deadline that is Timeout of the server's own time from now, for an exchange of several reads.
func (c *Conn) Limit() clock.Deadline { return clock.OnPeer(c.nc, c.Timeout) }

// ReadBy is [Conn.ReadContext] until a deadline.
func (c *Conn) ReadBy(ctx context.Context, end clock.Deadline) (resp.Value, error) {
	return end.Await(ctx, IsTimeout, c.ReadContext)
}

// translate maps the errors that mean that the peer is gone to ErrClosed.
func (c *Conn) translate(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, io.EOF), errors.Is(err, syscall.ECONNRESET), errors.Is(err, syscall.EPIPE), errors.Is(err, net.ErrClosed):
		c.closed = true
		return ErrClosed
	}
	return err
}

// Read returns the next value that arrives within d. Its error is a timeout (see IsTimeout), ErrClosed, ErrTooLarge, or a
// *resp.FormatError, after which nothing more can be read.
func (c *Conn) Read(d time.Duration) (resp.Value, error) {
	return c.ReadContext(context.Background(), d)
}

// ReadContext is Read that also times out when ctx ends.
func (c *Conn) ReadContext(ctx context.Context, d time.Duration) (resp.Value, error) {
	if _, err := c.scan.Scan(c.buf[c.start:]); errors.Is(err, resp.ErrIncomplete) {
		if err := c.nc.SetReadDeadline(time.Now().Add(d)); err != nil {
			return resp.Value{}, c.translate(err)
		}
		if ctx.Done() != nil {
			defer context.AfterFunc(ctx, func() { _ = c.nc.SetReadDeadline(time.Now()) })() // it fails only if the read has failed
		}
	}
	return c.value()
}

func (c *Conn) value() (resp.Value, error) {
	if c.start > len(c.buf)/2 { // a stream of pushes may never leave the buffer empty
		c.Begin()
	}
	end, err := c.next(c.start, MaxReply)
	switch {
	case errors.Is(err, ErrTooLarge):
		return resp.Value{}, c.Refuse(fmt.Sprintf("%d MiB", MaxReply>>20))
	case err != nil:
		return resp.Value{}, err
	case end-c.start > maxReplyLines && bytes.Count(c.buf[c.start:end], []byte("\r\n")) > maxReplyLines:
		return resp.Value{}, newLongReply(c.consume(end))
	}
	v, _, err := resp.ParseLimited(slices.Clone(c.consume(end)), replyLimits)
	return v, err
}

// plainWord matches the words that need no quotes in an inline command. A line that begins with * is RESP.
var plainWord = lazyre.New(`^[\w{}.:-]+$`)

// Append appends a command to b, in the form in which the connection sends it.
func (c *Conn) Append(b []byte, command []string) []byte {
	if !c.Inline {
		return resp.AppendCommandStrings(b, command...)
	}
	words := slices.Clone(command)
	for i, word := range words {
		if !plainWord.MatchString(word) {
			words[i] = resp.Quote([]byte(word))
		}
	}
	return append(b, strings.Join(words, " ")+"\r\n"...)
}

// Do sends one command and reads its reply.
func (c *Conn) Do(args ...string) (resp.Value, error) {
	if err := c.Write(c.Append(nil, args)); err != nil {
		return resp.Value{}, err
	}
	return c.value()
}

// Text is the reply of a command that answers with a string; the error may be a *ReplyError.
func (c *Conn) Text(args ...string) (string, error) {
	v, err := c.Do(args...)
	if err == nil && v.IsError() {
		err = &ReplyError{string(v.Str)}
	}
	if err != nil {
		return "", err
	}
	return string(v.Str), nil
}

// Pipeline sends all commands at once and reads a reply for each.
func (c *Conn) Pipeline(cmds ...[]string) ([]resp.Value, error) {
	if c.Serial {
		return c.oneByOne(cmds)
	}
	var b []byte
	for _, cmd := range cmds {
		b = c.Append(b, cmd)
	}
	if err := c.Write(b); err != nil {
		return nil, err
	}
	out := make([]resp.Value, len(cmds))
	for i := range cmds {
		v, err := c.Read(c.Timeout)
		if err != nil {
			return nil, err
		}
		out[i] = v
	}
	return out, nil
}

func (c *Conn) oneByOne(cmds [][]string) (replies []resp.Value, err error) {
	replies = make([]resp.Value, len(cmds))
	for i, cmd := range cmds {
		if replies[i], err = c.Do(cmd...); err != nil {
			return nil, err
		}
	}
	return replies, nil
}

// Reserve grows the buffer by n bytes.
func (c *Conn) Reserve(n int) {
	c.buf = slices.Grow(c.buf, n)
}

// Begin discards the bytes that have been consumed.
func (c *Conn) Begin() {
	if c.start == 0 {
		return
	}
	n := copy(c.buf[:cap(c.buf)], c.buf[c.start:])
	c.offset += int64(c.start)
	c.buf, c.start = c.buf[:n], 0
}

// fill reads more bytes into the buffer.
func (c *Conn) fill() error {
	if len(c.buf) == cap(c.buf) {
		c.buf = append(make([]byte, 0, max(buffer, 2*cap(c.buf))), c.buf...)
	}
	n, err := c.nc.Read(c.buf[len(c.buf):cap(c.buf)])
	c.buf = c.buf[:len(c.buf)+n]
	if n > 0 {
		return nil
	}
	if err == nil {
		err = io.ErrNoProgress
	}
	return c.translate(err)
}

// next returns the end of the value that starts at buf[at]. It buffers at most limit unconsumed bytes.
func (c *Conn) next(at, limit int) (end int, err error) {
	for {
		size, err := c.scan.Scan(c.buf[at:])
		if err == nil {
			return at + size, nil
		}
		if !errors.Is(err, resp.ErrIncomplete) {
			if f, ok := errors.AsType[*resp.FormatError](err); ok {
				f.Offset += c.offset + int64(at)
			}
			return at, err
		}
		if len(c.buf)-c.start >= limit {
			c.Close()
			return at, ErrTooLarge
		}
		if err := c.fill(); err != nil {
			return at, err
		}
	}
}

func (c *Conn) consume(end int) []byte {
	b := c.buf[c.start:end]
	c.start = end
	return b
}

// Frames reads n replies, not counting push messages, or, if mark is set, up to the reply that ends with mark. It returns the bytes and
// appends the end of each frame to ends. On an error it returns the complete frames so far.
func (c *Conn) Frames(n int, mark []byte, ends []int) ([]byte, []int, error) {
	at := c.start
	for replies := 0; mark != nil || replies < n; {
		end, err := c.next(at, maxWindow)
		if err != nil {
			return c.consume(at), ends, err
		}
		frame := c.buf[at:end]
		at = end
		ends = append(ends, at-c.start)
		if frame[0] != byte(resp.Push) {
			replies++
			if mark != nil && bytes.HasSuffix(frame, mark) {
				break
			}
		}
	}
	return c.consume(at), ends, nil
}

// Replies reads n replies, push messages not counted, and returns their bytes.
func (c *Conn) Replies(n int) ([]byte, error) {
	at := c.start
	for n > 0 {
		end, err := c.next(at, maxWindow)
		if err != nil {
			return nil, err
		}
		if c.buf[at] != byte(resp.Push) {
			n--
		}
		at = end
	}
	return c.consume(at), nil
}

// Same reads len(want) bytes and reports whether they equal want. If they do not, or the connection ends, nothing is consumed, so Frames
// can read them.
func (c *Conn) Same(want []byte) bool {
	for len(c.buf)-c.start < len(want) {
		have := c.buf[c.start:]
		if !bytes.Equal(have, want[:len(have)]) || c.fill() != nil {
			return false
		}
	}
	if !bytes.Equal(c.buf[c.start:c.start+len(want)], want) {
		return false
	}
	c.start += len(want)
	return true
}

// Waiting reports whether any reply data has arrived. It does not block.
func (c *Conn) Waiting() bool {
	if len(c.buf) > c.start {
		return true
	}
	if c.nc.SetReadDeadline(time.Now().Add(100*time.Microsecond)) != nil {
		return true
	}
	return c.fill() == nil
}

// surplusWait is how long [Conn.Surplus] waits for a reply that is on its way.
const surplusWait = 2 * time.Millisecond

// Surplus reports whether an unread reply other than a push message is in the buffer. With wait, it also looks at the socket.
func (c *Conn) Surplus(wait bool) bool {
	if wait && len(c.buf) == c.start && c.nc.SetReadDeadline(time.Now().Add(surplusWait)) == nil {
		closed := c.closed
		_ = c.fill() // the next read reports the end of the connection
		c.closed = closed
	}
	_, err := (&resp.Scanner{Limits: replyLimits}).Scan(c.buf[c.start:])
	return err == nil && c.buf[c.start] != byte(resp.Push)
}

// UnreadError returns the next reply if it has arrived and is an error, without consuming it. Otherwise it returns "".
func (c *Conn) UnreadError() string {
	if !c.Surplus(true) || c.buf[c.start] != '-' {
		return ""
	}
	line, _, _ := bytes.Cut(c.buf[c.start:], []byte("\r\n"))
	return string(line)
}
