package server

import (
	"errors"
	"io"
	"net"
	"os"
	"slices"
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// sockets is the set of client connections that the event loop polls itself. Other goroutines may call only wake.
type sockets struct {
	poll, wakeFD int // descriptors of epoll and of an eventfd
	asleep       atomic.Bool
	byFD         []*socket
	ready        []unix.EpollEvent
}

// socket is a polled client connection.
type socket struct {
	poller   *sockets
	fd       int
	c        *conn // nil if the client was rejected
	pending  []byte
	written  int  // bytes of pending already written
	borrowed bool // borrow has duplicated the descriptor
	ending   bool
	closed   bool
	broken   bool // a write has failed
}

// newSockets creates the poller. On systems other than Linux it returns nil.
func newSockets() (*sockets, error) {
	p := &sockets{ready: make([]unix.EpollEvent, 512)}
	var err error
	if p.poll, err = unix.EpollCreate1(unix.EPOLL_CLOEXEC); err != nil {
		return nil, os.NewSyscallError("epoll_create1", err)
	}
	if p.wakeFD, err = unix.Eventfd(0, unix.EFD_CLOEXEC|unix.EFD_NONBLOCK); err == nil {
		err = unix.EpollCtl(p.poll, unix.EPOLL_CTL_ADD, p.wakeFD, &unix.EpollEvent{Events: unix.EPOLLIN, Fd: int32(p.wakeFD)})
	}
	if err != nil {
		_ = unix.Close(p.poll)
		return nil, os.NewSyscallError("eventfd", err)
	}
	return p, nil
}

// close closes all connections. wake must not be called afterward.
func (p *sockets) close() {
	if p == nil {
		return
	}
	for _, s := range p.byFD {
		if s != nil {
			s.close()
		}
	}
	_ = unix.Close(p.wakeFD)
	_ = unix.Close(p.poll)
}

// wake interrupts a wait that is running or about to start. No wakeup is lost, because wait checks for events after it sets asleep.
func (p *sockets) wake() {
	if p != nil && p.asleep.CompareAndSwap(true, false) {
		_, _ = unix.Write(p.wakeFD, []byte{1, 0, 0, 0, 0, 0, 0, 0}) // fails only if a wakeup is already pending
	}
}

// wait blocks until a socket is ready or the timeout has passed. It does not block if hasEvents returns true.
func (p *sockets) wait(timeout time.Duration, hasEvents func() bool) (ready int, err error) {
	ms := int((timeout + time.Millisecond - 1) / time.Millisecond)
	p.asleep.Store(true)
	if hasEvents() {
		ms = 0
	}
	n, err := unix.EpollWait(p.poll, p.ready, ms)
	p.asleep.Store(false)
	if errors.Is(err, unix.EINTR) {
		return 0, nil
	}
	return max(n, 0), os.NewSyscallError("epoll_wait", err)
}

// serve handles the sockets that the last wait found ready.
func (p *sockets) serve(s *server, ready int) {
	for _, ev := range p.ready[:ready] {
		if int(ev.Fd) == p.wakeFD {
			var b [8]byte
			_, _ = unix.Read(p.wakeFD, b[:])
			continue
		}
		so := p.byFD[ev.Fd]
		if so == nil {
			continue // closed while an earlier socket was handled
		}
		if ev.Events&unix.EPOLLOUT != 0 {
			so.drain(s)
		}
		if ev.Events&^unix.EPOLLOUT == 0 || so.closed {
			continue
		}
		if so.ending || so.c == nil {
			so.close() // the peer has disconnected
		} else {
			s.readClient(so.c)
		}
	}
}

// attend handles the sockets that are ready now, from within a call of serve.
func (p *sockets) attend(s *server) {
	outer := p.ready
	p.ready = make([]unix.EpollEvent, 16)
	if n, err := p.wait(0, func() bool { return true }); err == nil {
		p.serve(s, n)
	}
	p.ready = outer
}

// adopt takes a connection over from the Go runtime's poller, which would otherwise also wake up for every packet.
func (p *sockets) adopt(nc net.Conn) (s *socket, err error) {
	defer nc.Close()
	raw, err := nc.(syscall.Conn).SyscallConn()
	if err != nil {
		return nil, err
	}
	fd := -1
	failed := raw.Control(func(of uintptr) { fd, err = unix.FcntlInt(of, unix.F_DUPFD_CLOEXEC, 0) })
	if err = errors.Join(err, failed); err != nil {
		return nil, err
	}
	if err := unix.EpollCtl(p.poll, unix.EPOLL_CTL_ADD, fd, &unix.EpollEvent{Events: unix.EPOLLIN, Fd: int32(fd)}); err != nil {
		return nil, errors.Join(os.NewSyscallError("epoll_ctl", err), unix.Close(fd))
	}
	s = &socket{poller: p, fd: fd}
	if fd >= len(p.byFD) {
		p.byFD = append(p.byFD, make([]*socket, fd+1-len(p.byFD))...)
	}
	p.byFD[fd] = s
	return s, nil
}

func (s *socket) Read(b []byte) (int, error) {
	n, err := socketIO(unix.SYS_RECVFROM, s.fd, b)
	switch {
	case err == unix.EAGAIN || err == unix.EINTR:
		return 0, errWouldBlock
	case err != nil:
		return 0, err
	case n == 0:
		return 0, io.EOF
	}
	return n, nil
}

func (s *socket) write(b []byte) {
	if s.closed || s.ending || s.broken {
		return
	}
	if len(s.pending) == 0 {
		if b = b[s.put(b):]; len(b) == 0 || s.broken {
			return
		}
		s.watch(unix.EPOLLIN | unix.EPOLLOUT)
	}
	// Compact, so that a client that never catches up does not retain written bytes. Copy, because the memory may be shared.
	if s.written > len(s.pending)/2 {
		s.pending, s.written = slices.Concat(s.pending[s.written:], b), 0
		return
	}
	s.pending = append(s.pending, b...)
}

func (s *socket) writeOwned(b []byte) (kept bool) {
	if s.closed || s.ending || s.broken || len(s.pending) > 0 {
		s.write(b)
		return false
	}
	n := s.put(b)
	if n == len(b) || s.broken {
		return false
	}
	s.pending, s.written = b, n
	s.watch(unix.EPOLLIN | unix.EPOLLOUT)
	return true
}

// put writes as much of b as the kernel accepts, and returns that length.
func (s *socket) put(b []byte) int {
	n, err := socketIO(unix.SYS_SENDTO, s.fd, b)
	if err != nil {
		s.broken = err != unix.EAGAIN && err != unix.EINTR
		return 0
	}
	return n
}

// drain writes pending output. When none is left, a waiting snapshot can start.
func (s *socket) drain(of *server) {
	s.written += s.put(s.pending[s.written:])
	switch {
	case s.broken && s.ending:
		s.close()
	case s.broken || s.written < len(s.pending):
	case s.ending:
		s.close()
	default:
		s.c.client.Recycle(s.pending)
		s.pending, s.written = nil, 0
		s.watch(unix.EPOLLIN)
		of.startSending(s.c)
	}
}

// socketIO calls recvfrom or sendto, which skip the file layer that read and write pass through. The socket is nonblocking, so the
// scheduler need not be notified unless there is much to copy.
func socketIO(call uintptr, fd int, b []byte) (int, error) {
	var n uintptr
	var errno syscall.Errno
	if len(b) <= readAtOnce {
		n, _, errno = syscall.RawSyscall6(call, uintptr(fd), uintptr(unsafe.Pointer(unsafe.SliceData(b))), uintptr(len(b)), 0, 0, 0)
	} else {
		n, _, errno = syscall.Syscall6(call, uintptr(fd), uintptr(unsafe.Pointer(unsafe.SliceData(b))), uintptr(len(b)), 0, 0, 0)
	}
	if errno != 0 {
		return 0, errno
	}
	return int(n), nil
}

// watch changes the events that the socket is polled for. It can fail only for a bad descriptor, which is our bug.
func (s *socket) watch(events uint32) {
	if err := unix.EpollCtl(s.poller.poll, unix.EPOLL_CTL_MOD, s.fd, &unix.EpollEvent{Events: events, Fd: int32(s.fd)}); err != nil {
		panic(os.NewSyscallError("epoll_ctl", err))
	}
}

func (s *socket) queued() int64 { return int64(len(s.pending) - s.written) }

func (s *socket) end(now bool) {
	switch {
	case s.closed:
	case now || s.broken || len(s.pending) == 0:
		s.close()
	default:
		s.ending = true
		s.watch(unix.EPOLLOUT)
	}
}

func (s *socket) close() {
	if s.closed {
		return
	}
	s.closed, s.pending, s.written = true, nil, 0
	s.poller.byFD[s.fd] = nil
	if s.borrowed { // a duplicate descriptor would keep the connection open
		_ = unix.EpollCtl(s.poller.poll, unix.EPOLL_CTL_DEL, s.fd, nil)
		_ = unix.Shutdown(s.fd, unix.SHUT_RDWR)
	}
	_ = unix.Close(s.fd) // unwritten data is lost either way
}

// borrow returns a duplicate of the connection, which the Go runtime polls.
func (s *socket) borrow() (net.Conn, func(), error) {
	fd, err := unix.FcntlInt(uintptr(s.fd), unix.F_DUPFD_CLOEXEC, 0)
	if err != nil {
		return nil, nil, os.NewSyscallError("fcntl", err)
	}
	f := os.NewFile(uintptr(fd), "client")
	defer f.Close()
	nc, err := net.FileConn(f) // duplicates the descriptor again
	if err != nil {
		return nil, nil, err
	}
	s.borrowed = true
	return nc, func() { nc.Close() }, nil
}
