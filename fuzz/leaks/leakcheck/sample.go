package leakcheck

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"runtime"
)

// Sample is the resource usage of the process after some packets.
type Sample struct {
	Packets    uint64
	Heap       uint64 // bytes in use after a garbage collection
	Goroutines int
	Files      int // open file descriptors, or -1 if unknown
}

// String formats the sample as one line.
func (s Sample) String() string {
	return fmt.Sprintf("%d packets: %.2f MiB of heap, %d goroutines, %d open files", s.Packets, float64(s.Heap)/(1<<20), s.Goroutines,
		s.Files)
}

func measure(packets uint64) Sample {
	var m runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&m)
	files := -1
	if list, err := os.ReadDir("/proc/self/fd"); err == nil {
		files = len(list) - 1 // without the descriptor that reads the directory
	}
	return Sample{Packets: packets, Heap: m.HeapAlloc, Goroutines: runtime.NumGoroutine(), Files: files}
}

// run sends the packets, resets the node between rounds, and takes the samples. send is given the number of packets so far, and returns
// how many more it has sent, all in one round.
func (o *Options) run(ctx context.Context, reset func(round uint64) error, send func(sent uint64) (uint64, error)) ([]Sample, error) {
	var samples []Sample
	// Samples follow a reset, because only a reset node holds no state from packets.
	every := max(cmp.Or(o.Every, o.Packets/10)/packetsPerReset, 1) * packetsPerReset
	sample := func(packets uint64) {
		if samples = append(samples, measure(packets)); o.Sampled != nil {
			o.Sampled(samples[len(samples)-1])
		}
	}
	for sent, n := uint64(0), uint64(0); sent < o.Packets && ctx.Err() == nil; sent += n {
		var err error
		if sent%packetsPerReset == 0 {
			if err = reset(sent / packetsPerReset); err == nil && sent > 0 && sent%every == 0 {
				sample(sent)
			}
		}
		if err == nil {
			n, err = send(sent)
		}
		if err != nil {
			return samples, fmt.Errorf("garbage: after %d packets of seed %d: %w", sent, o.Seed, err)
		}
	}
	if ctx.Err() != nil {
		return samples, ctx.Err()
	}
	if err := reset(0); err != nil {
		return samples, fmt.Errorf("garbage: at the end: %w", err)
	}
	sample(o.Packets)
	return samples, nil
}

// These are the tolerated fluctuations. The heap settles in the first tenth of a run, once buffers have reached their full size.
const (
	heapSlack  = 2 << 20
	countSlack = 8
)

// Flat returns an error if the last sample exceeds the first by more than the tolerated fluctuation.
func Flat(samples []Sample) error {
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
