package crash

import (
	"fmt"
	"strings"
	"syscall"
)

const (
	// lastSignal is the highest number of a standard signal.
	lastSignal = 31
	// shellOffset is what a shell and docker run add to the number of a signal to make an exit code.
	shellOffset = 128
)

// SignalIn returns the signal that has ended a process, or zero. Both "signal: aborted (core dumped)" and "exit status 134" give SIGABRT.
func SignalIn(status string) syscall.Signal {
	for s := syscall.Signal(1); s <= lastSignal; s++ {
		if strings.HasPrefix(status, "signal: "+s.String()) || status == fmt.Sprintf("exit status %d", shellOffset+s) {
			return s
		}
	}
	return 0
}

// IsFatal reports whether a signal comes from a fault of the process. The signals that ask a process to end do not: a wrapper may send one to its own
// group once its server has obeyed SHUTDOWN.
func IsFatal(s syscall.Signal) bool {
	switch s {
	case 0, syscall.SIGHUP, syscall.SIGINT, syscall.SIGTERM, syscall.SIGKILL:
		return false
	}
	return true
}
