package process

import (
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"sync"
	"syscall"
	"time"

	"github.com/slotdiff/slotdiff/internal/crash"
	"github.com/slotdiff/slotdiff/oracle/internal/family"
	"github.com/slotdiff/slotdiff/oracle/internal/launch"
	"github.com/slotdiff/slotdiff/oracle/internal/proc"
)

// incarnation is one life of a node's server.
type incarnation struct {
	cmd   *exec.Cmd
	out   *output       // of the process
	ready chan struct{} // closed when the log says so
	done  chan struct{} // closed when the process and its log have ended

	reports *crash.Watcher

	exit  func(status string) error // describes an end that nobody asked for
	ended sync.Once

	// Of a hosted one only: see host.go.
	host *host
	key  string         // by which the host knows it
	hear func(p []byte) // takes what it logs

	// family is all that a user's command has started. It is nil for any other server.
	family *family.Family

	mu       sync.Mutex
	reaped   bool           // the process number may belong to another
	over     bool           // the server has ended, so a later kill is not the cause
	wanted   bool           // its end was asked for
	addr     netip.AddrPort // where a user's server has answered; invalid until it has
	server   int            // the member of the family that answered; zero if unknown
	err      error          // valid once done is closed
	leftover error          // why a part of the family is left; valid once done is closed
	// sparesChildren is set if the processes that the server has forked are to outlive it.
	sparesChildren bool
}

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

// reap waits for the server, ends what it leaves behind and says how it ended.
func (inc *incarnation) reap(r *os.File, logDone <-chan struct{}) {
	wait := inc.waitGroup
	if inc.family != nil {
		wait = inc.waitFamily
	}
	status := wait()
	// Whatever holds the log's other end now is out of reach.
	grace := time.Second
	if inc.spares() {
		grace = 0
	}
	_ = r.SetReadDeadline(time.Now().Add(grace)) // a pipe has deadlines
	<-logDone
	inc.finish(status)
}

// waitProcess reaps the process that was started and returns its status.
func (inc *incarnation) waitProcess() string {
	err := inc.cmd.Wait()
	inc.mu.Lock()
	inc.reaped, inc.over = true, inc.family == nil
	inc.mu.Unlock()
	if inc.cmd.ProcessState == nil {
		return err.Error()
	}
	return inc.cmd.ProcessState.String()
}

// waitGroup waits for the process and kills the rest of its group.
func (inc *incarnation) waitGroup() string {
	// That nobody else is left in the group is the common case, and an error.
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
		killGroup() // the process is a zombie still, so the group's number is not anyone else's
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
	inc.over = true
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

// finish closes the books of an incarnation that has ended.
func (inc *incarnation) finish(status string) {
	inc.ended.Do(func() {
		inc.mu.Lock()
		if !inc.wanted {
			inc.err = inc.exit(status)
		}
		inc.mu.Unlock()
		close(inc.done)
	})
}

// killTimeout is how long an end may take: a process may be in uninterruptible sleep,
// a hosted server in a computation that nothing can interrupt.
const killTimeout = 10 * time.Second

// kill ends the server as SIGKILL does and waits for that. A hosted one that does not end is given up.
func (inc *incarnation) kill() error {
	inc.mu.Lock()
	inc.wanted = inc.wanted || !inc.over
	reaped := inc.reaped
	inc.mu.Unlock()
	timeout := killTimeout
	switch {
	case inc.host != nil:
		inc.host.kill(inc)
	case inc.family != nil:
		if !reaped {
			inc.family.Members() // remembers those that are known only by their parents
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
	t := time.NewTimer(timeout)
	defer t.Stop()
	select {
	case <-inc.done:
		return inc.leftover
	case <-t.C:
	}
	if inc.host == nil {
		return fmt.Errorf("process %d did not end within %v of SIGKILL", inc.cmd.Process.Pid, timeout)
	}
	inc.host.giveUp(inc)
	return nil
}

// signal reports whether the process still ran and its group was signalled.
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
	if inc.family != nil {
		return inc.family.Freeze(stop)
	}
	if !inc.signal(sig) {
		return errNotRunning
	}
	for deadline := time.Now().Add(5 * time.Second); time.Now().Before(deadline); time.Sleep(200 * time.Microsecond) {
		if p, ok := proc.Get(inc.cmd.Process.Pid); !ok || (p.State == 'T') == stop {
			return nil
		}
	}
	return errNoEffect
}
