// Package family finds, signals and ends everything that a user's command has started: its process group, the processes
// that left the group, and the containers of "docker run".
//
// A process belongs to a family if it is in the command's process group, has the node's directory in its environment, works
// in that directory without a terminal, or descends from a member. The package signals no other process.
//
// Limit: a daemon that clears its environment and leaves the node's directory is not found. On macOS, servers outlive a killed slotdiff until its
// next run.
package family

import (
	"errors"
	"fmt"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/oracle/internal/proc"
)

// dirVariable marks the environment of a family with the node's directory.
const dirVariable = "SLOTDIFF_NODE_DIR"

// Mark returns the environment entry for a command that runs as the node in dir.
func Mark(dir string) string { return dirVariable + "=" + dir }

// leaders holds the first process of every family. A search skips those of other families unread, which keeps it cheap
// while hundreds of nodes run.
var leaders sync.Map

// hasTable reports whether the process table can be read.
var hasTable = sync.OnceValue(func() bool {
	_, ok := proc.Get(os.Getpid())
	return ok
})

// Family is what one command has started. It is safe for concurrent use.
type Family struct {
	dir    string
	leader int // zero in a family that was not started by this process
	// No member is older than the process eldest, whose start time is born. Each is zero if it is unknown.
	eldest int
	born   uint64

	mu    sync.Mutex
	group int            // zero once its id may have been reused
	known map[int]uint64 // the start times of the members; a dying process no longer shows its environment
}

// Of returns the family of a child process that leads its own process group and has Mark(dir) in its environment.
func Of(leader int, dir string) *Family {
	leaders.Store(leader, nil)
	return &Family{dir: dir, leader: leader, eldest: leader, born: proc.Born(leader), group: leader}
}

// In returns the processes that work in a node's directory as a family.
func In(dir string) *Family { return &Family{dir: dir} }

// Orphan is called when the leader has been reaped. It reports whether a process or a container may be left.
func (f *Family) Orphan() bool {
	leaders.Delete(f.leader)
	left := len(f.Members()) > 0
	if !hasTable() {
		_ = syscall.Kill(-f.leader, syscall.SIGKILL) // the group is all that can be found, and may be empty
	}
	f.mu.Lock()
	f.group = 0
	f.mu.Unlock()
	return left || f.UsesContainers()
}

// Members returns the processes that are running now.
func (f *Family) Members() []proc.Status {
	f.mu.Lock()
	defer f.mu.Unlock()
	others := proc.List(f.eldest, func(pid int) bool {
		_, leads := leaders.Load(pid)
		return pid == os.Getpid() || leads && pid != f.leader
	})
	var members []proc.Status
	found := map[int]uint64{}
	take := func(belongs func(proc.Status) bool) bool {
		before := len(members)
		others = slices.DeleteFunc(others, func(p proc.Status) bool {
			if !belongs(p) {
				return false
			}
			members, found[p.PID] = append(members, p), p.Start
			return true
		})
		return len(members) > before
	}
	take(func(p proc.Status) bool {
		return f.group != 0 && p.Group == f.group || p.Start != 0 && f.known[p.PID] == p.Start || !f.unrelated(p) && f.marked(p)
	})
	for take(func(p proc.Status) bool { return found[p.Parent] != 0 }) {
	}
	f.known = found
	return members
}

// unrelated reports whether the age or the parent of a process shows that it is no member, which is cheaper than a look at its environment. That of a
// server which is just starting takes milliseconds to read. Process 1 also adopts daemons, so its children prove nothing.
func (f *Family) unrelated(p proc.Status) bool {
	if p.Start < f.born {
		return true
	}
	_, leads := leaders.Load(p.Parent)
	return f.leader != 0 && (leads && p.Parent != f.leader || p.Parent == os.Getpid() && p.Parent != 1 && p.PID != f.leader)
}

// marked also looks at the working directory, because a server that sets its process title overwrites its environment.
func (f *Family) marked(p proc.Status) bool {
	within := func(path string) bool { return path == f.dir || strings.HasPrefix(path, f.dir+"/") }
	return p.HasEnv(dirVariable, f.dir) || !p.Terminal && within(p.WorkDir())
}

// Has reports whether the process is a member.
func (f *Family) Has(pid int) bool {
	return slices.ContainsFunc(f.Members(), func(p proc.Status) bool { return p.PID == pid })
}

// signalTimeout is how long a signal may take to show its effect.
const signalTimeout = 5 * time.Second

// signal repeats sig until every member is in the wanted state, so that it also reaches a child forked in the meantime.
func (f *Family) signal(sig syscall.Signal, reached func(proc.Status) bool) (signaled []int, err error) {
	deadline := clock.In(signalTimeout)
	for pause := 200 * time.Microsecond; ; pause = min(2*pause, 50*time.Millisecond) {
		left := slices.DeleteFunc(f.Members(), reached)
		if len(left) == 0 {
			return signaled, nil
		}
		if deadline.Passed() {
			return signaled, fmt.Errorf("process %d: %v had no effect within %v", left[0].PID, sig, signalTimeout)
		}
		for _, p := range left {
			if syscall.Kill(p.PID, sig) == nil && !slices.Contains(signaled, p.PID) {
				signaled = append(signaled, p.PID)
			}
		}
		time.Sleep(pause)
	}
}

// Kill sends SIGKILL to every process and waits until they have ended. It leaves the containers to End.
func (f *Family) Kill() (killed []int, err error) {
	return f.signal(syscall.SIGKILL, func(proc.Status) bool { return false })
}

// AwaitGone waits until processes that were killed have ended.
func AwaitGone(processes []proc.Status) error {
	deadline := clock.In(signalTimeout)
	for _, p := range processes {
		for now, runs := proc.Get(p.PID); runs && now.Start == p.Start; now, runs = proc.Get(p.PID) {
			if deadline.Passed() {
				return fmt.Errorf("process %d did not end within %v of SIGKILL", p.PID, signalTimeout)
			}
			time.Sleep(time.Millisecond)
		}
	}
	return nil
}

// End kills every process and removes every container.
func (f *Family) End() error {
	_, err := f.Kill()
	_, removeErr := removeContainers(f.dir+engineExt, labelNode+"="+f.dir)
	return errors.Join(err, removeErr)
}

// Freeze stops or continues every process and container.
func (f *Family) Freeze(stop bool) error {
	sig := syscall.SIGCONT
	if stop {
		sig = syscall.SIGSTOP
	}
	if !hasTable() {
		return errors.Join(syscall.Kill(-f.leader, sig), f.freezeContainers(stop))
	}
	// A parent that waits in vfork for a stopped child stays in uninterruptible sleep.
	sent := map[int]bool{}
	_, err := f.signal(sig, func(p proc.Status) bool {
		reached := (p.State == 'T') == stop || stop && sent[p.PID] && p.State == 'D'
		sent[p.PID] = true
		return reached
	})
	return errors.Join(err, f.freezeContainers(stop))
}

// Listeners is proc.Serving of the family's containers if it has any, and otherwise of its processes.
func (f *Family) Listeners() (addrs []netip.AddrPort, settled bool) {
	if f.UsesContainers() {
		return proc.Serving(f.containerProcesses())
	}
	return proc.Serving(f.Members())
}

// Sweep ends the remains of all families whose nodes are in the run directory, and returns their descriptions.
func Sweep(run string) (swept []string, err error) { return In(run).sweep() }

// SweepOwn is [Sweep] for a run of this process. It is cheaper, because it need not look at older processes.
func SweepOwn(run string) (swept []string, err error) {
	f := &Family{dir: run, eldest: os.Getpid(), born: proc.Born(os.Getpid())}
	return f.sweep()
}

func (f *Family) sweep() (swept []string, err error) {
	run := f.dir
	killed, err := f.Kill()
	for _, pid := range killed {
		swept = append(swept, fmt.Sprintf("process %d", pid))
	}
	removed, removeErr := removeContainers(run+"/"+runEngine, labelRun+"="+run)
	for _, id := range removed {
		swept = append(swept, "container "+id)
	}
	return swept, errors.Join(err, removeErr)
}
