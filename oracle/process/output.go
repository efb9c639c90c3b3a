package process

import (
	"os"
	"sync"
	"syscall"
)

// output forwards what a process prints.
//
// Invariant: when catchUp returns, everything printed before the call has been forwarded. A server logs before it replies, so a caller that
// has a reply finds the matching lines in the log.
type output struct {
	r *os.File

	mu      sync.Mutex
	forward func(p []byte) // must not retain p
	buf     []byte
	ended   bool // the pipe is closed or a read has failed
}

func newOutput(r *os.File, forward func(p []byte)) *output {
	return &output{r: r, forward: forward, buf: make([]byte, 16<<10)}
}

// follow forwards all output until it ends or r's deadline passes, and then closes r.
func (o *output) follow() {
	defer o.r.Close()
	conn, err := o.r.SyscallConn()
	if err != nil {
		return // r is closed
	}
	_ = conn.Read(func(fd uintptr) bool { return o.readAvailable(int(fd)) }) // fails when the deadline has passed
	o.catchUp()                                                              // on a busy machine, it may pass before this goroutine has had its turn
}

// catchUp forwards the output that has been printed but not yet read.
func (o *output) catchUp() {
	conn, err := o.r.SyscallConn()
	if err != nil {
		return
	}
	_ = conn.Control(func(fd uintptr) { o.readAvailable(int(fd)) }) // fails once everything is read and r is closed
}

// readAvailable forwards what can be read without blocking, and reports whether the output has ended.
func (o *output) readAvailable(fd int) (last bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for !o.ended {
		n, err := syscall.Read(fd, o.buf)
		switch {
		case n > 0:
			o.forward(o.buf[:n])
		case err == syscall.EINTR:
		case err == syscall.EAGAIN:
			return false
		default:
			o.ended = true
		}
	}
	return true
}
