package server

import (
	"os"
	"runtime"
	"strconv"

	"golang.org/x/sys/unix"
)

// pin keeps the running goroutine, which must not do anything afterwards, on some processors.
func (s *server) pin(cpus string) {
	set := cpuSet(cpus)
	if set == nil {
		return
	}
	runtime.LockOSThread() // for good: the thread ends with the goroutine
	if err := unix.SchedSetaffinity(0, set); err != nil {
		s.log.warning("Can't run on the processors %s: %v", cpus, err)
	}
}

// pinProcess keeps the threads that there are, and those that they begin, on some processors.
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
				_ = unix.SchedSetaffinity(id, set) // it is gone, or no such processor is there: as Redis, which goes on where it is
			}
		}
		if fresh == 0 {
			return
		}
	}
}

// cpuSet is nil where the list names none, or is no list.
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

// markSocket puts the mark on a socket by which a firewall knows it. Mirrors anet.c:anetSetSockMarkId.
func markSocket(fd uintptr, mark int64) error {
	return os.NewSyscallError("setsockopt", unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_MARK, int(mark)))
}

// threadCPU returns the processor time of the calling thread, in microseconds.
func threadCPU() (user, system int64, ok bool) {
	var r unix.Rusage
	err := unix.Getrusage(unix.RUSAGE_THREAD, &r)
	return r.Utime.Nano() / 1000, r.Stime.Nano() / 1000, err == nil
}
