package command

import (
	"runtime"
	"runtime/metrics"

	"github.com/slotdiff/slotdiff/node/command/table"
)

// oomText is shared.oomerr.
const oomText = "OOM command not allowed when used memory > 'maxmemory'."

// heapInUse is the metric that stands for used_memory: bytes of live and not yet swept objects.
const heapInUse = "/memory/classes/heap/objects:bytes"

// usedMemory stands for used_memory, in bytes.
func usedMemory() uint64 {
	sample := []metrics.Sample{{Name: heapInUse}}
	metrics.Read(sample)
	return sample[0].Value.Uint64()
}

// heap tells what of the memory in use is no garbage.
type heap struct {
	live      int64 // when it was cleaned last, less what was given up since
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
	if used-h.allocated > max(limit/cleanPart, 1<<20) || (e.now-h.cleaned)*1000 > cleanPause*h.took {
		began := e.gauges.Micros()
		runtime.GC()
		h.took, h.cleaned = e.gauges.Micros()-began, e.now
		h.allocated = int64(usedMemory())
		h.live = h.allocated
	}
	return h.live
}

// outOfMemory reports whether the server holds more than maxmemory, in bytes, allows, when it has evicted what it may; 0: no limit.
func (e *Engine) outOfMemory() bool {
	limit := e.often().maxMemory
	if limit == 0 || e.loading.on || e.following() != nil && e.Config.Bool("replica-ignore-maxmemory") {
		return false
	}
	live := e.liveMemory(limit)
	return live > limit && !e.evict(live-limit+limit/cleanPart)
}

// oomRefuses reports whether a command that takes up memory is refused for want of it, and notes
// whether there is any for scripts. Mirrors server.c:processCommand, pre_command_oom_state.
func (e *Engine) oomRefuses(c *Client, cmd *table.Command, flags table.Flag) bool {
	e.oom = e.outOfMemory()
	if len(e.later) > 0 { // what the client is told of evicted keys comes before its reply
		c.Out = append(c.Out, e.later...)
		e.later = e.later[:0]
	}
	return e.oom && (flags&table.DenyOOM != 0 || cmd == cmdExec && c.queueFlags&table.DenyOOM != 0)
}
