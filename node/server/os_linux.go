package server

import (
	"os"
	"runtime"
	"strconv"

	"golang.org/x/sys/unix"
)

// pin binds the calling goroutine's thread to a list of CPUs. The goroutine must exit when its job is done.
func (s *server) pin(cpus string) {
	set := cpuSet(cpus)
	if set == nil {
		return
	}
	runtime.LockOSThread() // never unlocked, so the thread exits with the goroutine
	if err := unix.SchedSetaffinity(0, set); err != nil {
		s.log.warning("Can't set the CPU affinity to %s: %v", cpus, err)
	}
}

// pinProcess binds all current threads, and so all future ones, to a list of CPUs.
func pinProcess(cpus string) {
	set := cpuSet(cpus)
	if set == nil {
		return
	}
	for done := map[int]bool{}; ; {
		fresh := 0
		threads, _ := os.ReadDir("/proc/self/task")
		for _, t := range threads {
			if id, _ := strconv.Atoi(t.Name()); id != 0 && !done[id] {
				done[id] = true
				fresh++
				_ = unix.SchedSetaffinity(id, set) // the thread has exited or the CPU does not exist; Redis ignores that too
			}
		}
		if fresh == 0 {
			return
		}
	}
}

// cpuSet returns nil for an empty or malformed list.
func cpuSet(list string) *unix.CPUSet {
	cpus := parseCPUs(list)
	if len(cpus) == 0 {
		return nil
	}
	var set unix.CPUSet
	for _, c := range cpus {
		set.Set(c)
	}
	return &set
}

// markSocket sets SO_MARK, which firewall rules can match. Mirrors anet.c:anetSetSockMarkId.
func markSocket(fd uintptr, mark int64) error {
	return os.NewSyscallError("setsockopt", unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_MARK, int(mark)))
}

// threadCPU returns the CPU time of the calling thread, in microseconds.
func threadCPU() (user, system int64, ok bool) {
	var r unix.Rusage
	err := unix.Getrusage(unix.RUSAGE_THREAD, &r)
	return r.Utime.Nano() / 1000, r.Stime.Nano() / 1000, err == nil
}
