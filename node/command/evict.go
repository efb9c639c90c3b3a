package command

import (
	"math"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/event"
	"github.com/slotdiff/slotdiff/node/internal/stats"
	"github.com/slotdiff/slotdiff/node/store"
)

// evict deletes keys by maxmemory-policy until it has freed about bytes, and reports whether it succeeded. Mirrors
// evict.c:performEvictions.
func (e *Engine) evict(bytes int64) bool {
	if e.settings.MaxMemoryPolicy == "noeviction" {
		return false
	}
	for bytes > 0 {
		o := e.evictionCandidate()
		if o == nil {
			return false
		}
		size := stats.Footprint(o)
		bytes -= size
		e.stats.Heap.Live -= size
		e.evictKey(o)
	}
	return true
}

// applyMaxMemory makes the keyspace fit a new limit. Mirrors config.c:updateMaxmemory.
func (e *Engine) applyMaxMemory() {
	limit := e.settings.MaxMemory
	if used := int64(stats.UsedMemory()); limit > 0 && used > limit {
		e.env.Logf(cluster.LevelWarning, "WARNING: the new maxmemory value set via CONFIG SET (%d) is smaller than the current memory usage (%d). "+
			"This will result in key eviction and/or the inability to accept new write commands depending on the maxmemory-policy.", limit, used)
		e.outOfMemory()
	}
}

func (e *Engine) evictKey(o *store.Object) {
	key := []byte(o.Key())
	e.stats.Evicted++
	e.DB.Delete(key)
	e.keyChanged(key)
	e.tracking.Invalidate(key, nil)
	e.keys.Notify(event.Evicted, "evicted", key)
	e.propagation.AlsoDelete(e.settings.LazyFreeLazyEviction, key)
	running := e.clients.Current
	e.clients.Current = nil // the eviction is not part of the client's command
	e.propagation.Commit()
	e.clients.Current = running
}

// evictRounds limits how many samples are taken to find an evictable key.
const evictRounds = 16

// evictionCandidate returns the best key to evict among maxmemory-samples, or nil. It skips keys that are being imported or trimmed, which
// this node does not own. Mirrors evict.c:evictionPoolPopulate.
func (e *Engine) evictionCandidate() (worst *store.Object) {
	by := e.settings.EvictBy
	if by == "ttl" {
		return e.DB.FirstToExpire(e.keys.Visible)
	}
	samples, most := int(e.settings.MaxMemorySamples), int64(-1)
	if by == "random" {
		samples = 1
	}
	for range evictRounds {
		e.DB.Sample(samples, e.settings.EvictVolatile, func(n int) int { return int(e.env.Rand.Uint64() % uint64(n)) }, func(o *store.Object) {
			idle := e.DB.Idle(o)
			if by == "lfu" {
				idle = math.MaxUint8 - int64(e.DB.Count(o))
			}
			if idle > most && e.keys.Visible(o) {
				worst, most = o, idle
			}
		})
		if worst != nil {
			break
		}
	}
	return worst
}

// oomText is shared.oomerr.
const oomText = "OOM command not allowed when used memory > 'maxmemory'."

// SetOwnHeap declares whether the node has the process to itself, in which case the whole heap is its memory.
func (e *Engine) SetOwnHeap(own bool) { e.stats.Heap.Own = own }

// reportedMemory returns used_memory.
func (e *Engine) reportedMemory() int64 {
	used, counted := e.stats.Heap.Report(e.propagation.Changes)
	if counted && e.clients.Depth == 1 && e.lua.running == nil {
		e.outOfMemory() // the check before this command used a stale figure
		return e.stats.Heap.Live
	}
	return used
}

// outOfMemory evicts what it may, a little more than needed, and reports whether memory usage still exceeds maxmemory.
func (e *Engine) outOfMemory() bool {
	limit := e.settings.MaxMemory
	if limit == 0 || e.persistence.loading.on || e.paused(true) || e.upstream.Following() != nil && e.settings.ReplicaIgnoreMaxMemory {
		return false
	}
	live := e.stats.Heap.Measure(limit)
	limit += e.stats.Heap.Exempt
	return live > limit && !e.evict(live-limit+max(limit-e.stats.StartupMemory, 0)/stats.CollectPart) && e.stats.Heap.Live > limit
}

// oomRefuses reports whether a denyoom command must be refused, and records the OOM state for scripts. Mirrors server.c:processCommand,
// pre_command_oom_state.
func (e *Engine) oomRefuses(c *client.Conn, cmd *table.Command, flags table.Flag) bool {
	e.oom = e.outOfMemory()
	e.stats.OverLimit(e.oom)
	if e.oom && e.clients.Buffers(c).Args > max(e.settings.MaxMemory/stats.CollectPart, 1<<20) {
		e.stats.Heap.Invalidate() // the command itself may have filled the memory, so measure again for the next one
	}
	e.clients.PushBeforeReply(c) // notifications of evicted keys come before the reply
	return e.oom && (flags&table.DenyOOM != 0 || cmd == cmdExec && c.QueueFlags&table.DenyOOM != 0)
}
