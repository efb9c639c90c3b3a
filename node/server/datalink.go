package server

import (
	"io"
	"os"

	"golang.org/x/sys/unix"
)

// dataLink is an outgoing connection that carries keys: from the master, or from the source of a slot import.
//
// Only the event loop reads it. A goroutine wakes the loop when there is input, but the loop does not depend on that goroutine to see the
// input before a later command of a client.
type dataLink struct {
	out    *outbox // nil while connecting
	closed bool
	paused bool // it is not read until resume
	failed bool // lost has been called

	buf  []byte // nil until listen
	data func(b []byte)
	lost func(err error)

	woken bool // its goroutine has woken the loop, and waits for done
	done  chan struct{}
}

func (l *dataLink) close() {
	l.closed = true
	if l.out != nil {
		l.out.end(true)
	}
	l.resume()
}

// resume lets a paused link be read again.
func (l *dataLink) resume() {
	l.paused = false
	l.rearm()
}

// rearm lets the link's goroutine wait for more input, or end if the link is closed.
func (l *dataLink) rearm() {
	if l.woken && (l.closed || !l.paused && !l.failed) {
		l.woken = false
		l.done <- struct{}{}
	}
}

// listen has the event loop call data with each read of up to size bytes, and lost at the end.
func (l *dataLink) listen(s *server, size int, data func(b []byte), lost func(err error)) {
	l.buf, l.lost = make([]byte, size), lost
	l.data = func(b []byte) {
		s.inputArrived()
		data(b)
	}
	raw := l.out.raw
	wake := func() {
		l.woken = true
		l.read()
		l.rearm()
	}
	s.spawn(func() {
		for {
			if err := raw.Read(readable); err != nil {
				s.send(func() { l.fail(err) })
				return
			}
			if !s.lend(wake, l.done) {
				return
			}
		}
	})
}

// readable reports whether a read may return something. Unlike a peek, it leaves a pending error to that read.
func readable(fd uintptr) bool {
	n, err := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, 0)
	return n > 0 || err != nil
}

// read handles one buffer of the input that has arrived. It does not block.
func (l *dataLink) read() {
	if l.buf == nil || l.closed || l.paused || l.failed {
		return
	}
	var n int
	var err error
	switch gone := l.out.raw.Control(func(fd uintptr) { n, err = unix.Read(int(fd), l.buf) }); {
	case gone != nil:
		l.fail(gone)
	case err == unix.EAGAIN || err == unix.EINTR:
	case err != nil:
		l.fail(os.NewSyscallError("read", err))
	case n == 0:
		l.fail(io.EOF)
	default:
		l.data(l.buf[:n])
	}
}

func (l *dataLink) fail(err error) {
	if !l.failed {
		l.failed = true
		l.lost(err)
	}
}

// readDataLinks precedes the commands of clients. Redis polls all its sockets together, so a command sees what a master or a source has sent
// before it.
func (s *server) readDataLinks() {
	for _, l := range s.sources {
		if l != nil {
			l.read()
		}
	}
	for _, m := range [...]*masterLink{s.master, s.rdbChannel} {
		if m != nil {
			m.read()
		}
	}
}
