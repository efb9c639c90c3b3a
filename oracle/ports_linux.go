//go:build !portable

package oracle

import (
	"slices"

	"golang.org/x/sys/unix"

	"github.com/slotdiff/slotdiff/internal/resources"
	"github.com/slotdiff/slotdiff/oracle/internal/proc"
)

// setLockCommand takes an open-file-description lock: it excludes other processes, and the kernel drops it when this process ends, even
// by SIGKILL.
const setLockCommand = unix.F_OFD_SETLK

// portFree reports whether the port can be bound on loopback. A listener on loopback or on all addresses makes the bind fail.
func portFree(port uint16) bool {
	fd, err := resources.Noted(unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0))
	if err != nil {
		return false
	}
	defer unix.Close(fd)
	return unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_REUSEADDR, 1) == nil &&
		unix.Bind(fd, &unix.SockaddrInet4{Port: int(port), Addr: [4]byte{127, 0, 0, 1}}) == nil
}

func hasListener(port uint16) bool { return slices.Contains(listeningPorts(), port) }

// listeningPorts returns the TCP ports on which a program of this network namespace listens, at any address.
func listeningPorts() (found []uint16) {
	for _, addr := range proc.AllListeners() {
		found = append(found, addr.Port())
	}
	return found
}
