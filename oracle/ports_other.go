//go:build !linux || portable

package oracle

import (
	"errors"
	"net"
	"os"
	"strconv"
	"syscall"
)

var errLocked = errors.New("locked by another process")

// lockByte takes a POSIX record lock. It excludes other processes, and ends with this one or when it closes any descriptor
// of the file.
func lockByte(f *os.File, off int64) error {
	err := syscall.FcntlFlock(f.Fd(), syscall.F_SETLK, &syscall.Flock_t{Type: syscall.F_WRLCK, Start: off, Len: 1})
	if errors.Is(err, syscall.EAGAIN) || errors.Is(err, syscall.EACCES) {
		return errLocked
	}
	return err
}

func unlockByte(f *os.File, off int64) {
	if err := syscall.FcntlFlock(f.Fd(), syscall.F_SETLK, &syscall.Flock_t{Type: syscall.F_UNLCK, Start: off, Len: 1}); err != nil {
		panic("oracle: unlock a port: " + err.Error())
	}
}

// portFree reports whether the port can be bound on loopback.
func portFree(port uint16) bool {
	l, err := net.Listen("tcp4", net.JoinHostPort("127.0.0.1", strconv.Itoa(int(port))))
	return err == nil && l.Close() == nil
}
