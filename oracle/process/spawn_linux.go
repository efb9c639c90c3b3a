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
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	done := make(chan error)
	req := spawnRequest{cmd, o, done}
	if o.rules != nil {
		go req.serveConfined()
	} else {
		spawner.Do(func() { go spawnLoop() })
		spawnQueue <- req
	}
	return <-done
}

// serveConfined starts the child from a thread of its own, whose confinement it inherits. The thread lasts as long as the child, which its end
// would kill. It is never unlocked, so no other goroutine runs on it.
func (req spawnRequest) serveConfined() {
	runtime.LockOSThread()
	release, err := req.rules.Restrict(req.own)
	defer release()
	if err == nil {
		err = req.start()
	}
	if err != nil {
		req.done <- err
		return
	}
	pid := req.cmd.Process.Pid
	req.done <- nil
	awaitExit(pid)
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

// spawnLoop starts all children that are not confined on one thread that never ends: the kernel sends the
// parent-death signal when the thread that forked ends, not the process.
func spawnLoop() {
	runtime.LockOSThread()
	for req := range spawnQueue {
		req.done <- req.start()
	}
}

// start lends the child the thread's timer slack and personality. A container may forbid changing that.
func (req spawnRequest) start() error {
	// A slack of 0 restores this thread's default. If the call fails, the child just has the default.
	_ = unix.Prctl(unix.PR_SET_TIMERSLACK, uintptr(req.slack), 0, 0, 0)
	defer func() { _ = unix.Prctl(unix.PR_SET_TIMERSLACK, 0, 0, 0, 0) }()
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
