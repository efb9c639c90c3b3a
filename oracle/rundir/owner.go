package rundir

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/oracle/internal/proc"
)

// Process identifies a process even if its pid is reused: by the machine's boot, its pid namespace and its start time.
type Process struct {
	Boot  string // "-" if the system has no boot id
	NS    string // the pid namespace, "pid:[4026531836]"
	PID   int
	Start uint64 // clock ticks since boot on Linux, else Unix time
}

// Lookup identifies a running process.
func Lookup(pid int) (Process, error) {
	p, ok := proc.Get(pid)
	if !ok {
		return Process{}, fmt.Errorf("process %d: %w", pid, os.ErrNotExist)
	}
	boot, namespace := machine()
	return Process{boot, namespace, pid, p.Start}, nil
}

var machine = sync.OnceValues(proc.Machine)

// String returns the form that ParseProcess reads.
func (p Process) String() string {
	return fmt.Sprintf("%s %s %d %d", p.Boot, p.NS, p.PID, p.Start)
}

// ParseProcess reads the form of String.
func ParseProcess(s string) (Process, error) {
	f := strings.Fields(s)
	if len(f) != 4 {
		return Process{}, fmt.Errorf("process record %q: want four words", s)
	}
	pid, err := strconv.Atoi(f[2])
	if err != nil || pid <= 1 {
		return Process{}, fmt.Errorf("process record %q: bad pid", s)
	}
	start, err := strconv.ParseUint(f[3], 10, 64)
	if err != nil {
		return Process{}, fmt.Errorf("process record %q: bad start time", s)
	}
	return Process{f[0], f[1], pid, start}, nil
}

// Gone reports whether the process has certainly exited. It returns false for a process in another pid namespace of this boot, which cannot
// be seen.
func (p Process) Gone() bool {
	self, err := Lookup(os.Getpid())
	if err != nil {
		return false
	}
	if self.Boot != p.Boot {
		return self.Boot != proc.Unknown && p.Boot != proc.Unknown
	}
	if self.NS != p.NS {
		return false
	}
	now, runs := proc.Get(p.PID)
	return !runs || now.Start != p.Start
}

// Kill kills the process if it is the recorded one and its command line contains mark, and reports whether it did. It returns once the
// process has exited.
func (p Process) Kill(mark string) bool {
	self, err := Lookup(os.Getpid())
	if err != nil || self.Boot != p.Boot || self.NS != p.NS {
		return false
	}
	// Where the kernel supports it, the handle pins the process, so the one that is checked below is the one that gets the signal.
	handle, err := os.FindProcess(p.PID)
	if err != nil {
		return false
	}
	defer func() { _ = handle.Release() }()
	if now, runs := proc.Get(p.PID); !runs || now.Start != p.Start || !strings.Contains(now.CommandLine(), mark) || handle.Kill() != nil {
		return false
	}
	for deadline := time.Now().Add(5 * time.Second); !p.Gone() && time.Now().Before(deadline); {
		time.Sleep(time.Millisecond)
	}
	return true
}
