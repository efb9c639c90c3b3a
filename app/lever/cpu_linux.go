package lever

import "golang.org/x/sys/unix"

// processorTime returns the CPU time of this thread in nanoseconds, which other work on a busy machine does not increase.
func processorTime() int64 {
	var t unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &t); err != nil {
		panic("lever: " + err.Error()) // every Linux has this clock
	}
	return t.Nano()
}
