package server

import (
	"bytes"
	"cmp"
	"fmt"
	"os"
	"runtime"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/slotdiff/slotdiff/node/command"
)

// Micros implements command.Gauges.
func (h *host) Micros() int64 { return time.Since(h.clock.start).Microseconds() }

// Usage implements command.Gauges. Values that the system does not provide are zero.
func (h *host) Usage() command.Usage {
	u := h.Traffic()
	var r unix.Rusage
	if unix.Getrusage(unix.RUSAGE_SELF, &r) == nil {
		u.UserCPU = r.Utime.Nano() / 1000
		u.SystemCPU = r.Stime.Nano() / 1000
	}
	if h.ownsProcess {
		u.ThreadUserCPU, u.ThreadSystemCPU, u.OwnThread = h.cpu.read()
	} else { // the event loop moves between the program's threads, so the time in which it did not wait stands for a thread's
		_, _, u.OwnThread = threadCPU()
		u.ThreadUserCPU = u.Busy
	}
	return u
}

// Memory implements command.Gauges.
func (h *host) Memory() (resident, machine int64) {
	if h.resident.at == 0 || h.now-h.resident.at >= residentPeriod {
		h.resident = residentSample{residentMemory(), h.now}
	}
	return h.resident.bytes, machineMemory()
}

// residentSample is the resident memory of the process at a time in ms.
type residentSample struct{ bytes, at int64 }

// residentPeriod is how long a residentSample is used, in ms. Mirrors server.c:cronUpdateMemoryStats.
const residentPeriod = 100

func residentMemory() int64 {
	var size, pages int64
	if text, err := os.ReadFile("/proc/self/statm"); err == nil {
		_, _ = fmt.Fscan(bytes.NewReader(text), &size, &pages) // pages stays zero
	}
	return pages * int64(os.Getpagesize())
}

var machineMemory = sync.OnceValue(func() int64 {
	var kb int64
	if text, err := os.ReadFile("/proc/meminfo"); err == nil {
		_, _ = fmt.Fscanf(bytes.NewReader(text), "MemTotal: %d kB", &kb) // kb stays zero
	}
	return kb << 10
})

// Traffic implements command.Gauges.
func (h *host) Traffic() command.Usage {
	u := h.traffic
	u.RecentInput, u.RecentOutput = h.input.value(h.now), h.output.value(h.now)
	u.MigrateSockets = len(h.migrateSockets)
	if sn := cmp.Or(h.saving, h.rewriting); sn != nil {
		u.KeysToSave, u.KeysSaved = int64(sn.keys.Keys), sn.written.Load()
	}
	return u
}

// system returns the name, release and machine of the operating system, as INFO reports them.
func system() string {
	var u unix.Utsname
	if unix.Uname(&u) != nil {
		return runtime.GOOS + " " + runtime.GOARCH
	}
	return unix.ByteSliceToString(u.Sysname[:]) + " " + unix.ByteSliceToString(u.Release[:]) + " " + unix.ByteSliceToString(u.Machine[:])
}

// Buffers implements command.Buffering.
func (h *host) Buffers(c *command.Client) (input, output int64) {
	if conn := h.conns[c]; conn != nil {
		return int64(len(conn.in.Buffered())), conn.queued()
	}
	return 0, 0
}
