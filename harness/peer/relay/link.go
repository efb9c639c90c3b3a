package relay

import (
	"bufio"
	"context"
	"io"
	"net"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/internal/resources"
	"github.com/slotdiff/slotdiff/internal/tcpreset"
	"github.com/slotdiff/slotdiff/wire/bus"
)

const (
	// queueLen bounds the frames under way in one direction of a link; more than that
	// stay in the sender's socket.
	queueLen = 256
	// maxFrame limits the buffer for one packet, in bytes. Longer packets, and bytes that are not a packet, are forwarded as they arrive.
	maxFrame = 16 << 20
	// strayLen is how many such bytes are forwarded at once.
	strayLen = 16 << 10
)

// link is one connection to a node, from whoever dialed its relay. The connection to
// the node itself is made for the first frame that may pass: while a pair is cut, the
// node does not even see a connection attempt.
type link struct {
	net   *Net
	relay *relay
	front net.Conn        // to the dialer
	ctx   context.Context // ends with the link
	stop  context.CancelFunc
	wg    sync.WaitGroup

	dialer bus.ID   // as its last frame said; zero until one came. Guarded by net.mu
	back   net.Conn // to the node; nil until dialed. Guarded by net.mu
}

// item is a frame under way.
type item struct {
	due   time.Time
	bytes []byte
	last  bool // the sender has ended the link
}

func newLink(n *Net, r *relay, c net.Conn) *link {
	l := &link{net: n, relay: r, front: c}
	l.ctx, l.stop = context.WithCancel(context.Background())
	return l
}

// run moves frames until the link ends.
func (l *link) run() {
	l.pump(l.front, true)
	l.wg.Wait()
	l.end()
	l.net.mu.Lock()
	delete(l.net.links, l)
	l.net.mu.Unlock()
}

// pump starts moving what comes in on c: from the dialer to the node, or back.
func (l *link) pump(c net.Conn, toNode bool) {
	queue := make(chan item, queueLen)
	l.wg.Go(func() { l.read(c, toNode, queue) })
	l.wg.Go(func() { l.write(toNode, queue) })
}

// close ends the link at both ends. It is idempotent. net.mu is held.
func (l *link) close() {
	l.stop()
	l.front.Close()
	if l.back != nil {
		l.back.Close()
	}
}

// reset is close, but both ends see a reset. net.mu is held.
func (l *link) reset() {
	tcpreset.Arm(l.front)
	if l.back != nil {
		tcpreset.Arm(l.back)
	}
	l.close()
}

// end is close for callers that do not hold net.mu.
func (l *link) end() {
	l.net.mu.Lock()
	defer l.net.mu.Unlock()
	l.close()
}

// direction returns the pair whose rule applies to a frame. It is looked up each time, because a dialer is named by its first frame.
func (l *link) direction(toNode bool) direction {
	l.net.mu.RLock()
	defer l.net.mu.RUnlock()
	d := direction{l.dialerName(), l.relay.name}
	if !toNode {
		d.from, d.to = d.to, d.from
	}
	return d
}

// dialerName is empty for a stranger. net.mu is held.
func (l *link) dialerName() string {
	if name, ok := l.net.sources[addrPort(l.front.RemoteAddr()).Addr()]; ok {
		return name
	}
	return l.net.names[l.dialer]
}

// read takes frames from c, notes when each is due and queues it.
func (l *link) read(c net.Conn, toNode bool, queue chan<- item) {
	defer close(queue)
	r := bufio.NewReaderSize(c, strayLen)
	next := readFrame
	if l.net.cfg.Stream {
		next = readChunk
	}
	for {
		frame, err := next(r)
		// Only this goroutine writes l.dialer, so it may read it without the lock.
		if toNode && !l.net.cfg.Stream && len(frame) >= bus.HeaderLen && !bus.IsLight(frame) && bus.View(frame).Sender() != l.dialer {
			l.net.mu.Lock()
			l.dialer = bus.View(frame).Sender()
			l.net.mu.Unlock()
		}
		now, _ := l.net.look(l.direction(toNode))
		it := item{due: time.Now().Add(now.delay), bytes: frame, last: err != nil}
		if err != nil && toNode && now.how == Silence && l.net.cfg.DropUnopened && l.unopened() {
			l.end()
			return
		}
		select {
		case queue <- it:
		case <-l.ctx.Done():
			return
		}
		if err != nil {
			return
		}
	}
}

// unopened reports whether nothing of the link has reached the node.
func (l *link) unopened() bool {
	l.net.mu.Lock()
	defer l.net.mu.Unlock()
	return l.back == nil
}

// write delivers, holds back or refuses the queued frames, each when it is due.
func (l *link) write(toNode bool, queue <-chan item) {
	for it := range queue {
		if !l.until(it.due) {
			return
		}
		if len(it.bytes) > 0 && !l.deliver(toNode, it.bytes) {
			return
		}
		if it.last {
			if l.open(toNode, nil) {
				l.end()
			}
			return
		}
	}
}

// until waits for a moment; false means that the link ended before it.
func (l *link) until(due time.Time) bool {
	d := time.Until(due)
	if d <= 0 {
		return true
	}
	select {
	case <-time.After(d):
		return true
	case <-l.ctx.Done():
		return false
	}
}

// deliver applies the rule of its direction to a frame. It returns false if the link has ended.
func (l *link) deliver(toNode bool, frame []byte) bool {
	if !l.open(toNode, frame) {
		return false
	}
	d := l.direction(toNode)
	if now, _ := l.net.look(d); now.how == Reset {
		l.trace(d, toNode, Refused, frame)
		l.net.mu.Lock()
		l.reset()
		l.net.mu.Unlock()
		return false
	}
	to := l.front
	if toNode {
		if to = l.dial(); to == nil {
			l.trace(d, toNode, Refused, frame)
			return false
		}
	}
	l.trace(d, toNode, Passed, frame)
	if _, err := to.Write(frame); err != nil {
		l.end()
		return false
	}
	return true
}

// open waits until the direction is not silent; false means that the link ended before.
// The frame that waits is traced once; nil is the end of the link.
func (l *link) open(toNode bool, frame []byte) bool {
	for held := false; ; held = true {
		d := l.direction(toNode)
		now, changed := l.net.look(d)
		if now.how != Silence {
			return true
		}
		if !held && frame != nil {
			l.trace(d, toNode, Held, frame)
		}
		select {
		case <-changed:
		case <-l.ctx.Done():
			return false
		}
	}
}

// dial returns the connection to the node, and opens it on first use. If that fails, it resets the link and returns nil. Only the writer
// toward the node calls it.
func (l *link) dial() net.Conn {
	l.net.mu.RLock()
	back, target := l.back, l.relay.target
	l.net.mu.RUnlock()
	if back != nil {
		return back
	}
	var c net.Conn
	err := net.ErrClosed
	if target.IsValid() {
		d := net.Dialer{KeepAlive: -1}
		c, err = resources.Noted(d.DialContext(l.ctx, "tcp4", target.String()))
	}
	l.net.mu.Lock()
	defer l.net.mu.Unlock()
	if err != nil {
		l.reset()
		return nil
	}
	l.back = l.net.cfg.TLS.Client(c)
	if l.ctx.Err() != nil { // it ended meanwhile
		l.back.Close()
		return nil
	}
	l.pump(l.back, false)
	return l.back
}

func (l *link) trace(d direction, toNode bool, fate Fate, frame []byte) {
	f := l.net.cfg.Trace
	if f == nil {
		return
	}
	ev := TraceEvent{
		At: time.Now(), From: d.from, To: d.to, Fate: fate, Bytes: frame,
		Src: addrPort(l.front.RemoteAddr()), Dst: addrPort(l.front.LocalAddr()),
	}
	if !toNode {
		ev.Src, ev.Dst = ev.Dst, ev.Src
	}
	f(ev)
}

// readFrame reads one frame, or a chunk of bytes that are not a frame. On an error it also returns the incomplete frame.
func readFrame(r *bufio.Reader) ([]byte, error) {
	prefix, err := guard.PeekPrefix(r)
	if err != nil {
		rest, _ := io.ReadAll(r)
		return rest, err
	}
	n, err := guard.FrameLen(bus.AnyFrameLen, prefix)
	if err != nil || n > maxFrame {
		return readChunk(r)
	}
	b := make([]byte, n)
	k, err := io.ReadFull(r, b)
	return b[:k], err
}

// readChunk waits for bytes and reads those that have arrived.
func readChunk(r *bufio.Reader) ([]byte, error) {
	if _, err := r.Peek(1); err != nil {
		return nil, err
	}
	b := make([]byte, r.Buffered())
	_, err := io.ReadFull(r, b)
	return b, err
}
