// Package heapgoal paces the garbage collector of a program that allocates much and retains little. Collections are rare while the heap is small,
// and become more frequent before the program has outgrown a small machine.
package heapgoal

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
)

const (
	// percent is GOGC while there is room.
	percent = 400
	// room is the memory that the runtime may fill with garbage. The program's code comes on top, and the sum stays below 500 MB.
	room = 360 << 20
	// slack is what the runtime needs beside its heap, such as stacks and tables, and some garbage.
	slack = 64 << 20
)

// Set paces the collector from now on, unless the user has done so with GOGC or GOMEMLIMIT.
func Set() {
	if os.Getenv("GOGC") != "" {
		return
	}
	debug.SetGCPercent(percent)
	if os.Getenv("GOMEMLIMIT") == "" {
		follow(struct{}{})
	}
}

// follow sets the limit for the present heap, and again after each collection. With a fixed limit, a program that retains more than that would do
// little but collect. A collection costs as much as it has to scan, so the heap may always grow by that much. Large buffers need no scan.
func follow(struct{}) {
	sample := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/scan/total:bytes"}}
	metrics.Read(sample)
	live, scanned := sample[0].Value.Uint64(), sample[1].Value.Uint64()
	debug.SetMemoryLimit(max(room, int64(live+scanned+slack)))
	runtime.AddCleanup(new(*byte), follow, struct{}{}) // an object without pointers could share its slot with one that lives
}
