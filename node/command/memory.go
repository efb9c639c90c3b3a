package command

import (
	"cmp"
	"runtime"
	"runtime/metrics"
	"unsafe"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/store"
)

// oomText is shared.oomerr.
const oomText = "OOM command not allowed when used memory > 'maxmemory'."

// Metrics of the heap, in bytes.
const (
	heapInUse = "/memory/classes/heap/objects:bytes" // live objects, and garbage that is not swept yet
	heapLive  = "/gc/heap/live:bytes"                // at the last collection
)

func readMetric(name string) uint64 {
	sample := []metrics.Sample{{Name: name}}
	metrics.Read(sample)
	return sample[0].Value.Uint64()
}

// usedMemory is an upper bound of used_memory, in bytes.
func usedMemory() uint64 { return readMetric(heapInUse) }

// allocatorMemory returns the bytes of all objects, of the spans that hold them, and of the heap that was not returned to the system.
func allocatorMemory() (allocated, active, resident int64) {
	s := []metrics.Sample{{Name: heapInUse}, {Name: "/memory/classes/heap/unused:bytes"}, {Name: "/memory/classes/heap/free:bytes"}}
	metrics.Read(s)
	allocated = int64(s[0].Value.Uint64())
	active = allocated + int64(s[1].Value.Uint64())
	return allocated, active, active + int64(s[2].Value.Uint64())
}

// heap tells what of the memory in use is no garbage.
type heap struct {
	own       bool  // see SetOwnHeap
	live      int64 // when it was cleaned last, less what was given up since
	overhead  int64 // what was neither keys, subscriptions nor input of clients when the limit began to apply
	exempt    int64 // the part of live that waited for replicas; evicting keys would only add to it
	cleaned   int64 // when that was, ms
	took      int64 // microseconds
	allocated int64 // what was in use right after it
}

// What must have happened before the heap is cleaned again: a part of the limit was allocated, or many times as long as it took has
// passed.
const (
	cleanPart  = 16
	cleanPause = 20
)

// liveMemory is what is in use, in bytes, as far as it matters for a limit: above it, garbage is told from the rest.
func (e *Engine) liveMemory(limit int64) int64 {
	used, h := int64(usedMemory()), &e.heap
	if used <= limit {
		return used
	}
	slack := max(limit/cleanPart, 1<<20)
	if h.own && limit <= smallHeap && h.live <= limit { // collections are cheap, and a megabyte would be much
		slack = max(limit-h.live, 32<<10)
	}
	if used-h.allocated > slack || (e.now-h.cleaned)*1000 > cleanPause*h.took {
		e.cleanHeap()
	}
	return h.live
}

func (e *Engine) cleanHeap() {
	h, began := &e.heap, e.gauges.Micros()
	runtime.GC()
	h.allocated = int64(usedMemory())
	h.live, h.exempt = h.allocated, e.replicaOutput()
	if h.own && h.live <= smallHeap {
		overhead := h.live - h.exempt
		e.DB.Values(func(o *store.Object) { overhead -= footprint(o) })
		for _, c := range e.clients {
			overhead -= e.buffersOf(c).query + c.subscriptionBytes()
		}
		if h.overhead == 0 || e.often().maxMemory == 0 {
			h.overhead = overhead
		}
		h.live -= min(max(overhead-h.overhead, 0), workingRoom)
	}
	h.took, h.cleaned = e.gauges.Micros()-began, e.now
}

// workingRoom is by how much the node's own buffers may grow under a small maxmemory without costing keys, in bytes. Redis leaves those
// of replication and migration out too (evict.c:freeMemoryGetNotCountedMemory).
const workingRoom = 4 << 20

// footprint estimates the memory of a key: what it takes in Redis, and the larger header that it has here.
func footprint(o *store.Object) int64 { return o.Bytes() + int64(unsafe.Sizeof(*o)) }

// subscriptionBytes estimates the memory of a client's subscriptions.
func (c *Client) subscriptionBytes() (n int64) {
	for _, names := range []map[string]bool{c.channels, c.patterns, c.shards} {
		for name := range names {
			n += subscriptionSize(name)
		}
	}
	return n
}

// subscriptionSize counts the name and its entries in the client's and the engine's maps.
func subscriptionSize(name string) int64 { return int64(len(name)) + 128 }

// smallHeap is the live size up to which a collection takes only milliseconds, in bytes.
const smallHeap = 32 << 20

// SetOwnHeap says that the process holds nothing but this node, so INFO may collect its garbage.
func (e *Engine) SetOwnHeap(own bool) { e.heap.own = own }

// reportedMemory is used_memory. Most of a small heap may be garbage, so that is collected first: a maxmemory that someone derives
// from the figure then means what it does in Redis.
func (e *Engine) reportedMemory() int64 {
	if !e.heap.own || readMetric(heapLive) > smallHeap {
		return int64(usedMemory())
	}
	if e.cleanHeap(); e.nested == 1 && e.script == nil {
		e.outOfMemory() // the check before this command went by an older figure
	}
	return e.heap.live
}

// outOfMemory reports whether the server holds more than maxmemory, in bytes, allows, when it has evicted what it may; 0: no limit.
func (e *Engine) outOfMemory() bool {
	limit := e.often().maxMemory
	if limit == 0 || e.loading.on || e.paused(true) || e.following() != nil && e.Config.Bool("replica-ignore-maxmemory") {
		return false
	}
	live := e.liveMemory(limit)
	limit += e.heap.exempt
	return live > limit && !e.evict(live-limit+max(limit-e.memoryAtStart, 0)/cleanPart) && e.heap.live > limit // it evicts a little ahead, if it can
}

// oomRefuses reports whether a command that takes up memory is refused for want of it, and notes
// whether there is any for scripts. Mirrors server.c:processCommand, pre_command_oom_state.
func (e *Engine) oomRefuses(c *Client, cmd *table.Command, flags table.Flag) bool {
	e.oom = e.outOfMemory()
	if s := &e.stats; e.oom && s.overLimitSince == 0 {
		s.overLimitSince = e.steady
	} else if !e.oom && s.overLimitSince != 0 {
		s.overLimit, s.overLimitSince = s.overLimit+e.steady-s.overLimitSince, 0
	}
	if e.oom && e.buffersOf(c).args > max(e.often().maxMemory/cleanPart, 1<<20) {
		e.heap.cleaned = 0 // the command itself may have filled the memory, so measure again for the next one
	}
	if len(e.later) > 0 { // what the client is told of evicted keys comes before its reply
		c.Out = append(c.Out, e.later...)
		e.later = e.later[:0]
	}
	return e.oom && (flags&table.DenyOOM != 0 || cmd == cmdExec && c.queueFlags&table.DenyOOM != 0)
}

// tooLarge replies with an error if a number in a command asks for one allocation that the machine cannot provide. Go cannot recover
// from a failed allocation, and a growing buffer needs twice its size for a moment.
func (e *Engine) tooLarge(c *Client, bytes int64) bool {
	const alwaysTried = 1 << 30 // twice the default of proto-max-bulk-len
	if bytes <= alwaysTried || bytes <= cmp.Or(e.gauges.Usage().Machine, assumedMachine)/4 {
		return false
	}
	c.err("ERR Insufficient memory, the command needs " + human(bytes) + " at once")
	return true
}

// assumedMachine is the memory of a machine that does not report it, in bytes.
const assumedMachine = 16 << 30
