package bus

import (
	"bytes"
	"errors"
	"fmt"
	"net"
	"os"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// maxAnswer bounds a frame that a node sends.
const maxAnswer = 1 << 20

// conn is one link of a side.
type conn struct {
	nc net.Conn
	// buf[at:] has been read but not framed. waiting has the bounds of the earlier frames that have not been compared yet.
	buf     []byte
	at      int
	waiting [][2]int
	// got counts the answers. On a link that the node dialed, PONGs are counted but not compared: the node also broadcasts them after some
	// changes, and how many depends on how its reads are split.
	got    int
	in     bool
	closed bool
	// greeting is the first packet on a link that the node dialed.
	greeting []byte
}

// buffers recycles read buffers. A link often lasts only a few packets, and one window of answers is 300 kB.
var buffers = sync.Pool{New: func() any { return new([]byte) }}

// close closes the link and invalidates its frames.
func (c *conn) close() {
	c.nc.Close()
	if b := c.buf; b != nil {
		c.buf, c.waiting = nil, nil
		b = b[:0]
		buffers.Put(&b)
	}
}

// fill reads more from the socket.
func (c *conn) fill() error {
	const room = 32 << 10
	if c.buf == nil {
		c.buf = *buffers.Get().(*[]byte)
	}
	if len(c.waiting) == 0 && c.at > 0 {
		c.buf = c.buf[:copy(c.buf, c.buf[c.at:])]
		c.at = 0
	}
	if cap(c.buf)-len(c.buf) < room {
		c.buf = append(make([]byte, 0, 2*cap(c.buf)+room), c.buf...)
	}
	n, err := c.nc.Read(c.buf[len(c.buf):cap(c.buf)])
	c.buf = c.buf[:len(c.buf)+n]
	if n > 0 {
		return nil
	}
	return err
}

// take records the complete frames in the buffer. It returns an error for bytes that are not a frame.
func (c *conn) take() error {
	for {
		rest := c.buf[c.at:]
		n, err := guard.FrameLen(bus.FrameLen, rest)
		switch {
		case err != nil:
			return err
		case n != 0 && (n < bus.HeaderLen || n > maxAnswer):
			return fmt.Errorf("a frame of %d bytes", n)
		case n == 0 || n > len(rest):
			return nil
		}
		t := bus.View(rest).Type()
		if c.in && c.greeting == nil {
			c.greeting = bytes.Clone(rest[:n])
		}
		if c.in && (t == bus.TypePing || t == bus.TypeMeet) {
			c.at += n
			continue
		}
		if !c.in || t == bus.TypePong {
			c.got++
		}
		if !c.in || t != bus.TypePong {
			c.waiting = append(c.waiting, [2]int{c.at, c.at + n})
		}
		c.at += n
	}
}

// frame returns the ith waiting frame.
func (c *conn) frame(i int) []byte { return c.buf[c.waiting[i][0]:c.waiting[i][1]] }

// forget drops the waiting frames.
func (c *conn) forget() { c.waiting = c.waiting[:0] }

// quitPoll is how often a wait checks whether the campaign has ended.
const quitPoll = 500 * time.Millisecond

// await reads until n answers have arrived or, if untilClosed is set, until the node has closed the link. It gives up at until, or when
// quit is closed. The error says what was missing.
func (c *conn) await(n int, untilClosed bool, until clock.Deadline, quit <-chan struct{}) error {
	_ = c.nc.SetReadDeadline(time.Now().Add(min(until.Left(), quitPoll)))
	for untilClosed || c.got < n {
		if c.closed {
			if untilClosed {
				return nil
			}
			return fmt.Errorf("%w after %d answers", errClosed, c.got)
		}
		err := c.fill()
		if err == nil {
			err = c.take()
		}
		if err == nil {
			continue
		}
		if os.IsTimeout(err) {
			if left := until.Left(); left > 0 && !isClosed(quit) {
				_ = c.nc.SetReadDeadline(time.Now().Add(min(left, quitPoll)))
				continue
			}
			if untilClosed {
				return errors.New("stays open")
			}
			return fmt.Errorf("%d answers", c.got)
		}
		c.closed = true
	}
	return nil
}

// isClosed reports whether quit is closed. A nil channel never is.
func isClosed(quit <-chan struct{}) bool {
	select {
	case <-quit:
		return true
	default:
		return false
	}
}
