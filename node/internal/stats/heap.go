package stats

import (
	"runtime"
	"runtime/metrics"
	"unsafe"

	"github.com/slotdiff/slotdiff/node/command/acl"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/clock"
	"github.com/slotdiff/slotdiff/node/internal/env"
	"github.com/slotdiff/slotdiff/node/store"
)

// Heap estimates how much of Go's heap is live, which is what maxmemory limits. It runs the garbage collector to find out.
type Heap struct {
	*env.Env
	// Own is set if the process holds nothing but this node.
	Own bool
	// Live is the size after the last collection or count, less what was freed since. All sizes are in bytes.
	Live int64
	// Exempt is the part of Live that is replica output. Evicting keys would only add to it.
	Exempt int64
	// overhead is the memory other than keys, subscriptions and client input when the limit took effect.
	overhead int64
	// excess is how far that memory had outgrown overhead and workingRoom at the last collection.
	excess int64
	// measured is when Live was last held against the limit.
	measured clock.Real
	// cleaned is when the last collection ended, took its duration in microseconds, and allocated the bytes left in use.
	cleaned         clock.Real
	took, allocated int64
	reports         reports
}

// Invalidate makes the next [Heap.Measure] above the limit collect again.
func (h *Heap) Invalidate() { h.cleaned = 0 }

// CheapToCollect reports whether a collection takes only milliseconds and disturbs no other program.
func (h *Heap) CheapToCollect() bool { return h.Own && readMetric(heapLive) <= smallHeap }

// UsedMemory is an upper bound of used_memory, in bytes.
func UsedMemory() uint64 { return readMetric(heapInUse) }

// Footprint estimates the memory of a key: its size in Redis plus this node's larger object header.
func Footprint(o *store.Object) int64 { return o.Bytes() + int64(unsafe.Sizeof(*o)) }

// SubscriptionSize counts the name and its entries in the client's and the engine's maps.
func SubscriptionSize(name string) int64 { return int64(len(name)) + 128 }

// The heap is collected again once 1/CollectPart of the limit has been allocated, or after cleanPause times the last collection's duration.
const (
	CollectPart = 16
	cleanPause  = 20
)

// Measure returns the bytes in use, for comparison with a limit. Above the limit, it may run the garbage collector to exclude garbage.
func (h *Heap) Measure(limit int64) int64 {
	used := int64(UsedMemory())
	if used <= limit {
		return used
	}
	h.measured = h.Clock.Now
	slack := max(limit/CollectPart, 1<<20)
	if h.Own && limit <= smallHeap && h.Live <= limit { // collections are cheap, and 1 MB of slack is too coarse
		slack = max(limit-h.Live, 32<<10)
	}
	if used-h.allocated > slack || h.Clock.Now.Sub(h.cleaned)*1000 > cleanPause*h.took {
		h.Collect()
	}
	return h.Live
}

// Collect runs the garbage collector and measures what is still in use.
func (h *Heap) Collect() {
	began := h.Gauges.Micros()
	runtime.GC()
	h.allocated = int64(UsedMemory())
	h.Live, h.Exempt = h.allocated, h.Clients.ReplicaOutput()
	if h.Own && h.Live <= smallHeap {
		overhead := max(h.Live-h.Exempt-h.keyBytes()-h.clientBytes(), 0) // keyBytes counts shared bytes once for each copy
		if h.overhead == 0 || overhead < h.overhead || h.Settings.MaxMemory == 0 {
			h.overhead = overhead
		}
		working := min(overhead-h.overhead, workingRoom)
		h.Live, h.excess = h.Live-working, overhead-h.overhead-working
	}
	h.took, h.cleaned = h.Gauges.Micros()-began, h.Clock.Now
}

func (h *Heap) keyBytes() (n int64) {
	h.DB.Values(func(o *store.Object) { n += Footprint(o) })
	return n
}

// clientBytes returns the memory of the clients' input and subscriptions.
func (h *Heap) clientBytes() (n int64) {
	for _, c := range h.Clients.All {
		n += h.Clients.Buffers(c).Query + subscriptionBytes(c)
	}
	return n
}

// Metrics of the heap.
const (
	heapInUse   = "/memory/classes/heap/objects:bytes" // live objects, and garbage that is not swept yet
	heapLive    = "/gc/heap/live:bytes"                // at the last collection
	collections = "/gc/cycles/total:gc-cycles"
)

func readMetric(name string) uint64 {
	sample := []metrics.Sample{{Name: name}}
	metrics.Read(sample)
	return sample[0].Value.Uint64()
}

// allocatorMemory returns the bytes of all objects, of the spans that hold them, and of the heap that was not returned to the system.
func allocatorMemory() (allocated, active, resident int64) {
	s := []metrics.Sample{{Name: heapInUse}, {Name: "/memory/classes/heap/unused:bytes"}, {Name: "/memory/classes/heap/free:bytes"}}
	metrics.Read(s)
	allocated = int64(s[0].Value.Uint64())
	active = allocated + int64(s[1].Value.Uint64())
	return allocated, active, active + int64(s[2].Value.Uint64())
}

// workingRoom is how far the node's own buffers may grow under a small maxmemory without causing evictions, in bytes. Redis also excludes
// its replication and migration buffers (evict.c:freeMemoryGetNotCountedMemory).
const workingRoom = 4 << 20

// subscriptionBytes estimates the memory of a client's subscriptions.
func subscriptionBytes(c *client.Conn) (n int64) {
	for _, names := range []map[string]*acl.User{c.Channels, c.Patterns, c.ShardChannels} {
		for name := range names {
			n += SubscriptionSize(name)
		}
	}
	return n
}

// smallHeap is the live size up to which a collection takes only milliseconds, in bytes.
const smallHeap = 32 << 20
