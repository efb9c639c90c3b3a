//go:build !linux || portable

package oracle

import (
	"net"
	"strconv"
	"syscall"
	"time"

	"github.com/slotdiff/slotdiff/internal/resources"
)

// setLockCommand takes a POSIX record lock. It excludes other processes, and ends with this one or when it closes any descriptor of the
// file.
const setLockCommand = syscall.F_SETLK

// portFree reports whether the port can be bound on loopback.
func portFree(port uint16) bool {
	l, err := resources.Noted(net.Listen("tcp4", net.JoinHostPort("127.0.0.1", strconv.Itoa(int(port)))))
	return err == nil && l.Close() == nil
}

// hasListener connects, because a bind at one address succeeds here even if a program listens on all. It sends nothing.
func hasListener(port uint16) bool {
	conn, err := resources.Noted(net.DialTimeout("tcp", net.JoinHostPort("localhost", strconv.Itoa(int(port))), time.Second))
	if err != nil {
		return false
	}
	conn.Close()
	return true
}

// listeningPorts returns nothing, because this system does not list them.
func listeningPorts() []uint16 { return nil }
