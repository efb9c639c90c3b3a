//go:build !linux || portable

package oracle

import (
	"net"
	"strconv"
	"syscall"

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
