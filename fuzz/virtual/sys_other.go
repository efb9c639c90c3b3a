//go:build !linux

package virtual

import "golang.org/x/sys/unix"

// On other systems [New] fails, so the package only has to compile.

type poller struct{ fd int }

func listen(*unix.SockaddrUnix) (int, error)       { return -1, errNotLinux }
func connect(_, _ *unix.SockaddrUnix) (int, error) { return -1, errNotLinux }
func newPoller() (poller, error)                   { return poller{-1}, errNotLinux }
func (poller) watch(int, int, bool) error          { return errNotLinux }
func (poller) readable() ([]int, error)            { return nil, errNotLinux }
func (*process) accept(int, func(int) bool) error  { return errNotLinux }
func (*process) kill()                             {}
func listenStream(*unix.SockaddrUnix) (int, error) { return -1, errNotLinux }
func acceptStream(int) (int, unix.Sockaddr, error) { return -1, nil, errNotLinux }
