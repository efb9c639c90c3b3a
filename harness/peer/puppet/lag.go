package puppet

import (
	"bytes"
	"errors"
	"net"
	"os"
	"sync"
	"time"
)

// delayedConn delays written bytes by lag and keeps their order, so that a client's commands can overtake them. It closes after the last of
// them.
type delayedConn struct {
	net.Conn
	lag time.Duration

	mu     sync.Mutex
	queue  []delayedWrite
	closed bool
	more   chan struct{} // holds a token when there is something new in queue or closed
}

type delayedWrite struct {
	due   time.Time
	bytes []byte
}

// closeTimeout is how long Close waits for a node that does not read.
const closeTimeout = time.Second

func newDelayedConn(conn net.Conn, lag time.Duration) *delayedConn {
	l := &delayedConn{Conn: conn, lag: lag, more: make(chan struct{}, 1)}
	go l.deliver()
	return l
}

func (l *delayedConn) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		return 0, net.ErrClosed
	}
	l.queue = append(l.queue, delayedWrite{time.Now().Add(l.lag), bytes.Clone(b)})
	l.notify()
	return len(b), nil
}

// SetWriteDeadline does nothing: a write never waits.
func (l *delayedConn) SetWriteDeadline(time.Time) error { return nil }

func (l *delayedConn) Read(b []byte) (int, error) {
	n, err := l.Conn.Read(b)
	if errors.Is(err, os.ErrDeadlineExceeded) {
		err = net.ErrClosed // only Close sets a read deadline
	}
	return n, err
}

// Close ends reading at once, and the connection when all that was written has left.
func (l *delayedConn) Close() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		return nil
	}
	l.closed = true
	l.notify()
	return errors.Join(l.SetReadDeadline(time.Unix(1, 0)), l.Conn.SetWriteDeadline(time.Now().Add(l.lag+closeTimeout)))
}

// notify wakes deliver. l.mu is held.
func (l *delayedConn) notify() {
	select {
	case l.more <- struct{}{}:
	default:
	}
}

// deliver writes what is due until the connection has ended.
func (l *delayedConn) deliver() {
	defer l.Conn.Close()
	for {
		l.mu.Lock()
		queue, closed := l.queue, l.closed
		l.queue = nil
		l.mu.Unlock()
		for _, w := range queue {
			time.Sleep(time.Until(w.due))
			if _, err := l.Conn.Write(w.bytes); err != nil {
				return // the reader sees it too
			}
		}
		if closed && queue == nil {
			return
		}
		if queue == nil {
			<-l.more
		}
	}
}
