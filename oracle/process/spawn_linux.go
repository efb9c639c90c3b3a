//go:build !portable

package process

import (
	"os/exec"
	"runtime"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"
)

// spawn starts cmd in its own process group, so that Ctrl-C at the terminal reaches only slotdiff. The kernel kills it when slotdiff dies.
func spawn(cmd *exec.Cmd, o spawnOptions) error {
	spawner.Do(func() { go spawnLoop() })
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	done := make(chan error)
	spawnQueue <- spawnRequest{cmd, o, done}
	return <-done
}

type spawnRequest struct {
	cmd *exec.Cmd
	spawnOptions
	done chan<- error
}

var (
	spawner    sync.Once
	spawnQueue = make(chan spawnRequest)
)

// spawnLoop starts all children on one thread that never ends: the kernel sends the
// parent-death signal when the thread that forked ends, not the process.
func spawnLoop() {
	runtime.LockOSThread()
	for req := range spawnQueue {
		// The child inherits the slack, and 0 restores this thread's default. If the call fails, the child just has the default.
		_ = unix.Prctl(unix.PR_SET_TIMERSLACK, uintptr(req.slack), 0, 0, 0)
		err := req.start()
		_ = unix.Prctl(unix.PR_SET_TIMERSLACK, 0, 0, 0, 0)
		req.done <- err
	}
}

// start lends the child the thread's personality. A container may forbid changing that.
func (req spawnRequest) start() error {
	const addrNoRandomize = 0x0040000
	if req.fixedAddresses {
		if old, _, errno := unix.RawSyscall(unix.SYS_PERSONALITY, addrNoRandomize, 0, 0); errno == 0 {
			defer unix.RawSyscallNoError(unix.SYS_PERSONALITY, old, 0, 0)
		}
	}
	return req.cmd.Start()
}

// awaitExit returns true when the child has ended, without reaping it.
func awaitExit(pid int) bool {
	for {
		var si unix.Siginfo
		if err := unix.Waitid(unix.P_PID, pid, &si, unix.WEXITED|unix.WNOWAIT, nil); err != unix.EINTR {
			return err == nil
		}
	}
}
