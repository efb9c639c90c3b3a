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

// sockets are the connections of clients that the owner polls itself. Only wake may be called by others.
type sockets struct {
	poll, alarm int // descriptors of epoll and of an eventfd
	asleep      atomic.Bool
	byFD        []*socket
	ready       []unix.EpollEvent
}

// socket is one of them.
type socket struct {
	of      *sockets
	fd      int
	c       *conn // nil: it was turned away
	pending []byte
	written int  // of pending
	lent    bool // others may have a descriptor of the same connection
	ending  bool
	closed  bool
	broken  bool // nothing can be written any more
}

// newSockets returns nil where a system has no such thing.
func newSockets() (*sockets, error) {
	p := &sockets{ready: make([]unix.EpollEvent, 512)}
	var err error
	if p.poll, err = unix.EpollCreate1(unix.EPOLL_CLOEXEC); err != nil {
		return nil, os.NewSyscallError("epoll_create1", err)
	}
	if p.alarm, err = unix.Eventfd(0, unix.EFD_CLOEXEC|unix.EFD_NONBLOCK); err == nil {
		err = unix.EpollCtl(p.poll, unix.EPOLL_CTL_ADD, p.alarm, &unix.EpollEvent{Events: unix.EPOLLIN, Fd: int32(p.alarm)})
	}
	if err != nil {
		_ = unix.Close(p.poll)
		return nil, os.NewSyscallError("eventfd", err)
	}
	return p, nil
}

// close ends all connections. Nobody may call wake any more.
func (p *sockets) close() {
	if p == nil {
		return
	}
	for _, s := range p.byFD {
		if s != nil {
			s.close()
		}
	}
	_ = unix.Close(p.alarm)
	_ = unix.Close(p.poll)
}

// wake ends a wait that goes on or is about to begin. The owner looks at its events after it said that it sleeps.
func (p *sockets) wake() {
	if p != nil && p.asleep.CompareAndSwap(true, false) {
		_, _ = unix.Write(p.alarm, []byte{1, 0, 0, 0, 0, 0, 0, 0}) // it is full only if it was not heard yet
	}
}

// wait waits until something can be read or written, for at most some time, and not at all if others have something for the owner.
func (p *sockets) wait(most time.Duration, others func() bool) (ready int, err error) {
	ms := int((most + time.Millisecond - 1) / time.Millisecond)
	p.asleep.Store(true)
	if others() {
		ms = 0
	}
	n, err := unix.EpollWait(p.poll, p.ready, ms)
	p.asleep.Store(false)
	if errors.Is(err, unix.EINTR) {
		return 0, nil
	}
	return max(n, 0), os.NewSyscallError("epoll_wait", err)
}

// serve does what the last wait has found.
func (p *sockets) serve(s *server, ready int) {
	for _, ev := range p.ready[:ready] {
		if int(ev.Fd) == p.alarm {
			var b [8]byte
			_, _ = unix.Read(p.alarm, b[:])
			continue
		}
		so := p.byFD[ev.Fd]
		if so == nil {
			continue // what came before it has closed it
		}
		if ev.Events&unix.EPOLLOUT != 0 {
			so.drain(s)
		}
		if ev.Events&^unix.EPOLLOUT == 0 || so.closed {
			continue
		}
		if so.ending || so.c == nil {
			so.close() // the other end is gone
		} else {
			s.hear(so.c)
		}
	}
}

// attend serves what is there now, within a call of serve.
func (p *sockets) attend(s *server) {
	outer := p.ready
	p.ready = make([]unix.EpollEvent, 16)
	if n, err := p.wait(0, func() bool { return true }); err == nil {
		p.serve(s, n)
	}
	p.ready = outer
}

// adopt takes a connection away from the runtime's poller, which every packet would wake as well.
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
	s = &socket{of: p, fd: fd}
	if fd >= len(p.byFD) {
		p.byFD = append(p.byFD, make([]*socket, fd+1-len(p.byFD))...)
	}
	p.byFD[fd] = s
	return s, nil
}

func (s *socket) Read(b []byte) (int, error) {
	n, err := transfer(unix.SYS_RECVFROM, s.fd, b)
	switch {
	case err == unix.EAGAIN || err == unix.EINTR:
		return 0, errNothing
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
	if s.written > len(s.pending)/2 { // who never reads all must not keep what was written; others may read the same memory
		s.pending, s.written = slices.Concat(s.pending[s.written:], b), 0
		return
	}
	s.pending = append(s.pending, b...)
}

func (s *socket) give(b []byte) {
	if s.closed || s.ending || s.broken || len(s.pending) > 0 {
		s.write(b)
		return
	}
	if n := s.put(b); n < len(b) && !s.broken {
		s.pending, s.written = b, n
		s.watch(unix.EPOLLIN | unix.EPOLLOUT)
	}
}

// put gives the kernel what it takes.
func (s *socket) put(b []byte) int {
	n, err := transfer(unix.SYS_SENDTO, s.fd, b)
	if err != nil {
		s.broken = err != unix.EAGAIN && err != unix.EINTR
		return 0
	}
	return n
}

// drain writes what waits. A snapshot may wait for the end of it.
func (s *socket) drain(of *server) {
	s.written += s.put(s.pending[s.written:])
	switch {
	case s.broken && s.ending:
		s.close()
	case s.broken || s.written < len(s.pending):
	case s.ending:
		s.close()
	default:
		s.pending, s.written = nil, 0
		s.watch(unix.EPOLLIN)
		of.startSending(s.c)
	}
}

// transfer calls recvfrom or sendto, which skip the file layer that read and write pass through. The socket never waits, so the runtime
// need not know that the thread might, unless there is much to copy.
func transfer(call uintptr, fd int, b []byte) (int, error) {
	var n uintptr
	var number syscall.Errno
	if len(b) <= readAtOnce {
		n, _, number = syscall.RawSyscall6(call, uintptr(fd), uintptr(unsafe.Pointer(unsafe.SliceData(b))), uintptr(len(b)), 0, 0, 0)
	} else {
		n, _, number = syscall.Syscall6(call, uintptr(fd), uintptr(unsafe.Pointer(unsafe.SliceData(b))), uintptr(len(b)), 0, 0, 0)
	}
	if number != 0 {
		return 0, number
	}
	return int(n), nil
}

// watch changes what the socket is polled for. Only a descriptor that is not there can fail it: our bug.
func (s *socket) watch(events uint32) {
	if err := unix.EpollCtl(s.of.poll, unix.EPOLL_CTL_MOD, s.fd, &unix.EpollEvent{Events: events, Fd: int32(s.fd)}); err != nil {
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
	s.of.byFD[s.fd] = nil
	if s.lent { // the descriptor of another is the same connection
		_ = unix.EpollCtl(s.of.poll, unix.EPOLL_CTL_DEL, s.fd, nil)
		_ = unix.Shutdown(s.fd, unix.SHUT_RDWR)
	}
	_ = unix.Close(s.fd) // what was not written is lost either way
}

// borrow gives out a descriptor of its own, which the runtime polls.
func (s *socket) borrow() (net.Conn, func(), error) {
	fd, err := unix.FcntlInt(uintptr(s.fd), unix.F_DUPFD_CLOEXEC, 0)
	if err != nil {
		return nil, nil, os.NewSyscallError("fcntl", err)
	}
	f := os.NewFile(uintptr(fd), "client")
	defer f.Close()
	nc, err := net.FileConn(f) // which makes one more
	if err != nil {
		return nil, nil, err
	}
	s.lent = true
	return nc, func() { nc.Close() }, nil
}
