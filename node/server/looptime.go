package server

import "runtime"

// loopTime is the CPU time of the event loop, in microseconds. The system counts time by thread, so the loop is locked to one, except while
// it yields: a locked goroutine would pay two context switches for that.
type loopTime struct{ user, system int64 } // while locked, minus the thread's total at the time of locking

func (t *loopTime) lock() {
	runtime.LockOSThread()
	user, system, _ := threadCPU()
	t.user, t.system = t.user-user, t.system-system
}

func (t *loopTime) unlock() {
	t.user, t.system, _ = t.read()
	runtime.UnlockOSThread()
}

// read must be called between lock and unlock. ok is false if the system does not count time by thread.
func (t *loopTime) read() (user, system int64, ok bool) {
	user, system, ok = threadCPU()
	return t.user + user, t.system + system, ok
}
