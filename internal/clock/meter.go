package clock

import (
	"net/netip"
	"os"
	"sync"
	"time"
)

// Meter measures how much processor time one server gets, and for how long the machine holds it up. A driver makes one for each server that it
// starts, and says where that server listens:
//
//	meter := clock.NewMeter(func() []int { return []int{pid} })
//	defer meter.Serve(addr, busAddr)()
//
// A meter reads /proc only when a limit needs it to. It is safe for concurrent use. A nil Meter stands for a server whose process cannot be seen.
type Meter struct {
	threads func() map[string]thread

	mu     sync.Mutex
	readAt time.Time
	last   map[string]thread
	total  reading
}

// reading is what a [Meter] has summed up since it was made.
type reading struct {
	// used is the processor time of all threads. heldUp sums up the longest time that one thread has waited for a processor between two readings.
	used, heldUp time.Duration
	// waits is set if a thread is being held up, or may be. heldUp does not include that wait yet.
	waits bool
}

// NewMeter returns a meter for a server that has just started. pids returns the server's processes, and may leave out their descendants.
func NewMeter(pids func() []int) *Meter {
	return newMeter(func() map[string]thread { return threadsOf(pids(), true) })
}

func newMeter(threads func() map[string]thread) *Meter {
	return &Meter{threads: threads, readAt: time.Now()}
}

// self measures slotdiff's own process. One of its threads is always running, namely the one that asks, so none counts as ready.
var self = newMeter(func() map[string]thread {
	threads := threadsOf([]int{os.Getpid()}, false)
	for id, t := range threads {
		t.ready = false
		threads[id] = t
	}
	return threads
})

// Self returns the meter for a server that runs inside slotdiff's own process.
func Self() *Meter { return self }

// longestUnseenWait is how long a thread may have been waiting for a processor without that putting off the end of a limit.
const longestUnseenWait = 250 * time.Millisecond

// read returns the totals, which are at most maxAge old.
func (m *Meter) read(maxAge time.Duration) reading {
	m.mu.Lock()
	defer m.mu.Unlock()
	age := time.Since(m.readAt)
	if age <= maxAge {
		return m.total
	}
	threads := m.threads()
	var heldUp time.Duration
	m.total.waits = false
	for id, now := range threads {
		before := m.last[id]                                      // it is zero for a new thread
		if before.ready && now.ready && now.used == before.used { // the kernel adds this wait later, and never one for the disk
			now.waited = before.waited + age
			threads[id] = now
		}
		m.total.used += max(0, now.used-before.used)
		heldUp = max(heldUp, now.waited-before.waited)
		hasJustRun := now.used > before.used && age <= longestUnseenWait
		if now.ready && !hasJustRun {
			m.total.waits = true
		}
	}
	m.total.heldUp += heldUp
	m.readAt = time.Now()
	if len(threads) > 0 { // otherwise the threads of a paused server would count as new when it is resumed
		m.last = threads
	}
	return m.total
}

// meters has the [Meter] of the server at each port of loopback.
var meters sync.Map

// Serve says that the meter's server listens on these loopback addresses, until stop is called or another meter serves them.
func (m *Meter) Serve(addrs ...netip.AddrPort) (stop func()) {
	for _, addr := range addrs {
		meters.Store(addr.Port(), m)
	}
	return func() {
		for _, addr := range addrs {
			meters.CompareAndDelete(addr.Port(), m)
		}
	}
}

// meterAt returns the meter of the server at an address, or nil if slotdiff has not started that server.
func meterAt(addr netip.AddrPort) *Meter {
	m, ok := meters.Load(addr.Port())
	if !ok || !addr.Addr().IsLoopback() {
		return nil
	}
	return m.(*Meter)
}
