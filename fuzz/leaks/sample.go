package leaks

import (
	"fmt"
	"os"
	"runtime"
)

// sample is the resource usage of the process after some packets.
type sample struct {
	Packets    uint64
	Heap       uint64 // bytes in use after a garbage collection
	Goroutines int
	Files      int // open file descriptors, or -1 if unknown
}

// String formats the sample as one line.
func (s sample) String() string {
	return fmt.Sprintf("%d packets: %.2f MiB of heap, %d goroutines, %d open files", s.Packets, float64(s.Heap)/(1<<20), s.Goroutines,
		s.Files)
}

func measure(packets uint64) sample {
	var m runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&m)
	files := -1
	if list, err := os.ReadDir("/proc/self/fd"); err == nil {
		files = len(list) - 1 // without the descriptor that reads the directory
	}
	return sample{Packets: packets, Heap: m.HeapAlloc, Goroutines: runtime.NumGoroutine(), Files: files}
}

// These are the tolerated fluctuations. The heap settles in the first tenth of a run, once buffers have reached their full size.
const (
	heapSlack  = 2 << 20
	countSlack = 8
)

// flat returns an error if the last sample exceeds the first by more than the tolerated fluctuation.
func flat(samples []sample) error {
	if len(samples) < 2 {
		return nil
	}
	first, last := samples[0], samples[len(samples)-1]
	switch {
	case last.Heap > first.Heap+heapSlack:
		return fmt.Errorf("the heap grows: %s; then %s", first, last)
	case last.Goroutines > first.Goroutines+countSlack:
		return fmt.Errorf("goroutines leak: %s; then %s", first, last)
	case last.Files > first.Files+countSlack:
		return fmt.Errorf("file descriptors leak: %s; then %s", first, last)
	}
	return nil
}
