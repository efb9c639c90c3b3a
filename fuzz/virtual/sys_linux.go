package virtual

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"

	"golang.org/x/sys/unix"

	"github.com/slotdiff/slotdiff/internal/resources"
)

// This file has the system calls that only Linux has. A function that returns a descriptor returns -1 with an error.

// bound returns a non-blocking Unix socket that is bound to name.
func bound(kind int, name *unix.SockaddrUnix) (int, error) {
	fd, err := unix.Socket(unix.AF_UNIX, kind|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, 0)
	if err != nil {
		return -1, resources.Note(err)
	}
	return closeOnError(fd, unix.Bind(fd, name))
}

func listen(name *unix.SockaddrUnix) (int, error) {
	fd, err := bound(unix.SOCK_SEQPACKET, name)
	if err != nil {
		return -1, err
	}
	return closeOnError(fd, unix.Listen(fd, unix.SOMAXCONN))
}

func listenStream(name *unix.SockaddrUnix) (int, error) {
	fd, err := bound(unix.SOCK_STREAM, name)
	if err != nil {
		return -1, err
	}
	return closeOnError(fd, unix.Listen(fd, unix.SOMAXCONN))
}

func acceptStream(listener int) (int, unix.Sockaddr, error) {
	fd, peer, err := unix.Accept4(listener, unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK)
	if err != nil {
		return -1, nil, resources.Note(err)
	}
	fd, err = closeOnError(fd, unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_SNDBUF, sendBuffer))
	return fd, peer, err
}

// sendBuffer is SEND_BUFFER in preload/network.c.
const sendBuffer = 212992

func connect(from, to *unix.SockaddrUnix) (int, error) {
	fd, err := bound(unix.SOCK_STREAM, from)
	if err != nil {
		return -1, err
	}
	return closeOnError(fd, errors.Join(unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_SNDBUF, sendBuffer), unix.Connect(fd, to)))
}

// closeOnError returns fd, or closes it if there is an error.
func closeOnError(fd int, err error) (int, error) {
	if err != nil {
		unix.Close(fd)
		return -1, err
	}
	return fd, nil
}

// accept fills in the descriptors of a process that has connected. The error is ESRCH if it does not exist.
func (p *process) accept(listener int, awaitReadable func(fd int) bool) (err error) {
	if p.conn, _, err = unix.Accept4(listener, unix.SOCK_CLOEXEC); err != nil {
		return resources.Note(err)
	}
	if err := unix.SetsockoptTimeval(p.conn, unix.SOL_SOCKET, unix.SO_RCVTIMEO, new(unix.NsecToTimeval(int64(realSlice)))); err != nil {
		return err
	}
	peer, err := unix.GetsockoptUcred(p.conn, unix.SOL_SOCKET, unix.SO_PEERCRED)
	if err != nil || int(peer.Uid) != os.Geteuid() {
		return errors.New("the server runs as another user")
	}
	if !awaitReadable(p.conn) {
		return ErrStalled
	}
	pid, err := p.readIntroduction()
	switch isServer := p.eventLoop >= 0; {
	case err != nil:
		return err
	case pid <= 0:
		return unix.ESRCH
	case isServer && pid != int(peer.Pid):
		return errors.New("the server runs in another PID namespace")
	}
	p.pid = pid
	if p.pidfd, err = unix.PidfdOpen(pid, 0); err != nil {
		return fmt.Errorf("pidfd_open, which needs Linux 5.3: %w", err)
	}
	return nil
}

func (p *process) readIntroduction() (pid int, _ error) {
	var body [8]byte
	control := make([]byte, unix.CmsgSpace(4))
	_, length, _, _, err := unix.Recvmsg(p.conn, body[:], control, unix.MSG_CMSG_CLOEXEC)
	if length > 0 {
		p.eventLoop = int(binary.NativeEndian.Uint32(control[unix.CmsgLen(0):]))
	}
	return int(int64(binary.NativeEndian.Uint64(body[:]))), err
}

func (p *process) kill() { _ = unix.PidfdSendSignal(p.pidfd, unix.SIGKILL, nil, 0) } // it may have ended

// poller watches the sockets of the clients.
type poller struct {
	fd     int
	events []unix.EpollEvent
}

func newPoller() (poller, error) {
	fd, err := unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	return poller{fd, make([]unix.EpollEvent, readableAtOnce)}, resources.Note(err)
}

// watch starts or stops watching a socket, which [poller.readable] reports by its id.
func (p poller) watch(fd, id int, on bool) error {
	if !on {
		return unix.EpollCtl(p.fd, unix.EPOLL_CTL_DEL, fd, nil)
	}
	return unix.EpollCtl(p.fd, unix.EPOLL_CTL_ADD, fd, &unix.EpollEvent{Events: unix.EPOLLIN, Fd: int32(id)})
}

func (p poller) readable() (ids []int, _ error) {
	n, err := retry(func() (int, error) { return unix.EpollWait(p.fd, p.events, 0) })
	for _, event := range p.events[:max(0, n)] {
		ids = append(ids, int(event.Fd))
	}
	return ids, err
}
