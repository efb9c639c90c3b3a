//go:build !portable

package process

import (
	"os/exec"
	"runtime"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// spawn starts cmd in its own process group, so that Ctrl-C at the terminal reaches only slotdiff. The kernel kills it when slotdiff dies.
func spawn(cmd *exec.Cmd) error { return spawnWithSlack(cmd, 0) }

// spawnWithSlack is spawn with a timer slack, which lets the kernel coalesce the process's wakeups. Zero keeps the default of 50 µs.
// Without it, a Go program that is idle every other millisecond, as a host is, spends a tenth of its time in the short sleeps of its
// runtime's monitor.
func spawnWithSlack(cmd *exec.Cmd, slack time.Duration) error {
	spawner.Do(func() { go spawnLoop() })
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	done := make(chan error)
	spawnQueue <- spawnRequest{cmd, slack, done}
	return <-done
}

type spawnRequest struct {
	cmd   *exec.Cmd
	slack time.Duration
	done  chan<- error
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
		err := req.cmd.Start()
		_ = unix.Prctl(unix.PR_SET_TIMERSLACK, 0, 0, 0, 0)
		req.done <- err
	}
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
