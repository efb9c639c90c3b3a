package slowdown

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/internal/resources"
	"github.com/slotdiff/slotdiff/internal/runenv"
)

const (
	// sampleEvery is how often the load is read.
	sampleEvery = 50 * time.Millisecond
	// maxLoad is the largest factor by which the machine's load can stretch a wait, so that every wait ends.
	maxLoad = 10
)

// meter sums up the time for which a process was ready to run, but got no processor on a busy machine.
type meter struct{ lost atomic.Int64 }

// Lost implements [runenv.LoadMeter].
func (m *meter) Lost() time.Duration { return time.Duration(m.lost.Load()) }

// Watch returns a context in which a [Deadline] moves with the machine's load, until stop is called.
func Watch(ctx context.Context) (_ context.Context, stop func()) {
	if resources.IsSimulated(ctx) {
		return Unwatched(ctx), func() {}
	}
	return WatchLoad(ctx, machineLoad)
}

// WatchLoad is [Watch] with another source for the number of threads that are ready to run on each processor.
func WatchLoad(ctx context.Context, load func() float64) (_ context.Context, stop func()) {
	m, done := new(meter), make(chan struct{})
	go func() {
		for last := clock.Start(); ; {
			select {
			case <-done:
				return
			case <-time.After(sampleEvery):
			}
			elapsed := last.Elapsed()
			last = clock.Start()
			m.lost.Add(int64(lostIn(elapsed, load())))
		}
	}()
	return runenv.With(ctx, func(env *runenv.Env) { env.Load = m }), sync.OnceFunc(func() { close(done) })
}

// Unwatched returns a context in which no [Deadline] moves with the load.
func Unwatched(ctx context.Context) context.Context {
	return runenv.With(ctx, func(env *runenv.Env) { env.Load = nil })
}

// lostIn returns how much of elapsed, the time since the last sample, was lost to the load. A late sample counts as load too, because it shows what
// the count of ready threads does not: a container that has used up its quota.
func lostIn(elapsed time.Duration, load float64) time.Duration {
	return elapsed - time.Duration(float64(elapsed)/min(max(1, load, float64(elapsed)/float64(sampleEvery)), maxLoad))
}

// machineLoad returns the number of threads per processor that are ready to run. It returns 0 on a system without Linux's /proc.
func machineLoad() float64 {
	text, _ := os.ReadFile("/proc/loadavg") // without the file, the scan below fails
	var average string
	var ready int
	if _, err := fmt.Sscanf(string(text), "%s %s %s %d/", &average, &average, &average, &ready); err != nil {
		return 0
	}
	return float64(ready-1) / float64(processors()) // minus the thread that is reading the file
}

// processors counts the processors of the whole machine, not only those that this process may use, because /proc/loadavg counts the threads of the
// whole machine.
var processors = sync.OnceValue(func() int {
	text, _ := os.ReadFile("/proc/stat") // without the file, one processor is assumed
	return max(1, bytes.Count(text, []byte("\ncpu")))
})
