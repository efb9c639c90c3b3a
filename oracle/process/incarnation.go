package process

import (
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/internal/runenv"
	"github.com/slotdiff/slotdiff/oracle/crash"
	"github.com/slotdiff/slotdiff/oracle/internal/family"
	"github.com/slotdiff/slotdiff/oracle/internal/launch"
	"github.com/slotdiff/slotdiff/oracle/internal/proc"
)

// incarnation is one run of a node's server, from start to exit.
type incarnation struct {
	node  *node
	mark  int // where its part of the node's log begins
	cmd   *exec.Cmd
	out   *output        // the process's output
	onLog func(p []byte) // receives its log output
	ready chan struct{}  // closed when the log shows launch.ReadyLine
	done  chan struct{}  // closed when the process and its log have ended

	// meter measures its own time, and unregister ends that for its ports.
	meter      *clock.Meter
	unregister func()

	reports *crash.Watcher
	ended   sync.Once
	status  string // how it ended; valid once done is closed
	counted bool   // saveCounters has run; guarded by the node's Ops

	// The next fields are set only for a hosted server; see host.go.
	host *host
	key  string // its key in the host

	// family is all that a user's command has started. It is nil for any other server.
	family *family.Family
	// scheduler is nil unless the server runs in virtual time.
	scheduler runenv.Scheduler

	mu       sync.Mutex
	reaped   bool           // its pid may have been reused
	exited   bool           // the server has ended, so a later kill is not the cause
	wanted   bool           // it was stopped on purpose
	asked    bool           // it was asked to exit
	addr     netip.AddrPort // where a user's server has answered; invalid until it has
	server   int            // the member of the family that answered; zero if unknown
	err      error          // valid once done is closed
	leftover error          // why some of the family survived; valid once done is closed
	pids     []int          // the processes of the family when it had first answered; nil until a limit needs them
	paused   bool           // slotdiff has stopped it
	// sparesChildren is set if the processes that the server has forked are to outlive it.
	sparesChildren bool
}

func (inc *incarnation) log() string { return inc.node.log.Since(inc.mark) }

func (inc *incarnation) hasEnded() bool {
	select {
	case <-inc.done:
		return true
	default:
		return false
	}
}

func (inc *incarnation) spares() bool {
	inc.mu.Lock()
	defer inc.mu.Unlock()
	return inc.sparesChildren
}

func (inc *incarnation) serves(addr netip.AddrPort, pid int) {
	inc.mu.Lock()
	defer inc.mu.Unlock()
	inc.addr, inc.server = addr, pid
}

// reap waits for the server, kills what it leaves behind, and records how it exited.
func (inc *incarnation) reap(r *os.File, logDone <-chan struct{}) {
	wait := inc.waitGroup
	if inc.family != nil {
		wait = inc.waitFamily
	}
	status := wait()
	// Any process that still holds the log's pipe open is out of our reach.
	grace := time.Second
	if inc.spares() {
		grace = 0
	}
	_ = r.SetReadDeadline(time.Now().Add(grace)) // pipes support deadlines
	<-logDone
	inc.finish(status)
}

// waitProcess reaps the process that was started and returns its status.
func (inc *incarnation) waitProcess() string {
	err := inc.cmd.Wait()
	inc.mu.Lock()
	inc.reaped, inc.exited = true, inc.family == nil
	inc.mu.Unlock()
	if inc.cmd.ProcessState == nil {
		return err.Error()
	}
	return inc.cmd.ProcessState.String()
}

// waitGroup waits for the process and kills the rest of its group.
func (inc *incarnation) waitGroup() string {
	// The group is usually empty already, so the error is ignored.
	killGroup := func() { _ = syscall.Kill(-inc.cmd.Process.Pid, syscall.SIGKILL) }
	if !awaitExit(inc.cmd.Process.Pid) {
		status := inc.waitProcess()
		if !inc.spares() {
			killGroup()
		}
		return status
	}
	inc.mu.Lock()
	if !inc.sparesChildren {
		killGroup() // the process is still a zombie, so its group id cannot have been reused
	}
	inc.reaped = true
	inc.mu.Unlock()
	return inc.waitProcess()
}

// detachedPoll is how often a server that is not our child is checked.
const detachedPoll = 50 * time.Millisecond

// waitFamily waits for a user's command and, if that succeeds, for the server that it has left running.
func (inc *incarnation) waitFamily() string {
	status := inc.waitProcess()
	left := inc.family.Orphan()
	if state := inc.cmd.ProcessState; left && state != nil && state.Success() {
		for ; inc.runsDetached(); time.Sleep(detachedPoll) {
			status = "exit status unknown, because it ran in the background"
		}
	}
	inc.mu.Lock()
	inc.exited = true
	inc.mu.Unlock()
	if left && !inc.spares() {
		inc.leftover = inc.family.End()
	}
	return status
}

func (inc *incarnation) runsDetached() bool {
	inc.mu.Lock()
	wanted, addr, server := inc.wanted, inc.addr, inc.server
	inc.mu.Unlock()
	switch {
	case wanted:
		return false
	case server != 0:
		_, runs := proc.Get(server)
		return runs
	case addr.IsValid():
		return !launch.Refuses(addr)
	}
	return len(inc.family.Members()) > 0 || inc.family.ContainersRun()
}

// finish records an incarnation's exit and closes done.
func (inc *incarnation) finish(status string) {
	inc.ended.Do(func() {
		inc.unregister()
		inc.node.CheckDisk()
		inc.mu.Lock()
		if !inc.wanted && !inc.asked {
			inc.err = inc.node.ExitError(status, strings.ReplaceAll(inc.log(), inc.node.Dir(), "{dir}"))
		}
		inc.mu.Unlock()
		inc.status = status
		close(inc.done)
	})
}

// killTimeout is how long a kill may take. A process may be in uninterruptible sleep, and a hosted server in a computation that cannot be
// interrupted.
const killTimeout = 10 * time.Second

// kill ends the server as SIGKILL does, and waits. A hosted server that does not end is abandoned.
func (inc *incarnation) kill() error {
	inc.mu.Lock()
	inc.wanted = inc.wanted || !inc.exited
	reaped := inc.reaped
	inc.mu.Unlock()
	timeout := killTimeout
	switch {
	case inc.host != nil:
		inc.host.kill(inc)
	case inc.family != nil:
		if !reaped {
			inc.family.Members() // records the members that are known only through their parents
		}
		if inc.family.UsesContainers() {
			timeout += family.EngineTimeout
		}
		fallthrough
	default:
		inc.signal(syscall.SIGKILL)
	}
	return inc.awaitEnd(timeout)
}

// awaitEnd waits for a server that was killed.
func (inc *incarnation) awaitEnd(timeout time.Duration) error {
	passed, stop := inc.meter.In(timeout).Timer()
	defer stop()
	select {
	case <-inc.done:
		return inc.leftover
	case <-passed:
	}
	if inc.host == nil {
		return fmt.Errorf("process %d did not end within %v of SIGKILL", inc.cmd.Process.Pid, timeout)
	}
	inc.host.abandon(inc)
	return nil
}

// signal signals the process group, and reports whether the process was still running.
func (inc *incarnation) signal(sig syscall.Signal) bool {
	inc.mu.Lock()
	defer inc.mu.Unlock()
	return !inc.reaped && syscall.Kill(-inc.cmd.Process.Pid, sig) == nil
}

// freeze stops or continues the server and waits until its state shows that.
func (inc *incarnation) freeze(sig syscall.Signal) error {
	stop := sig == syscall.SIGSTOP
	if inc.hasEnded() {
		return errNotRunning
	}
	inc.mu.Lock()
	inc.paused = stop
	inc.mu.Unlock()
	if inc.family != nil {
		return inc.family.Freeze(stop)
	}
	if !inc.signal(sig) {
		return errNotRunning
	}
	for deadline := inc.meter.In(5 * time.Second); !deadline.Passed(); time.Sleep(200 * time.Microsecond) {
		if p, ok := proc.Get(inc.cmd.Process.Pid); !ok || (p.State == 'T') == stop {
			return nil
		}
	}
	return errNoEffect
}
