package command

import (
	"math"
	"strings"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/store"
)

// evict deletes keys as maxmemory-policy says until about so many bytes are free, and says whether it could. Mirrors
// evict.c:performEvictions.
func (e *Engine) evict(bytes int64) bool {
	policy := e.Config.Text("maxmemory-policy")
	if policy == "noeviction" {
		return false
	}
	for bytes > 0 {
		o := e.worst(policy)
		if o == nil {
			return false
		}
		size := footprint(o)
		bytes -= size
		e.heap.live -= size
		e.evicted(o)
	}
	return true
}

// shrink makes the keyspace fit a new limit. Mirrors config.c:updateMaxmemory.
func (e *Engine) shrink() {
	limit := e.Config.Int("maxmemory")
	if used := int64(usedMemory()); limit > 0 && used > limit {
		e.logf(cluster.LevelWarning, "WARNING: the new maxmemory value set via CONFIG SET (%d) is smaller than the current memory usage (%d). "+
			"This will result in key eviction and/or the inability to accept new write commands depending on the maxmemory-policy.", limit, used)
		e.outOfMemory()
	}
}

// evicted deletes a key for want of memory.
func (e *Engine) evicted(o *store.Object) {
	key := []byte(o.Key())
	e.stats.evicted++
	e.DB.Delete(key)
	e.dirtyWatchers(key)
	e.invalidate(key, nil)
	e.event(evictedEvents, "evicted", key)
	e.also(e.deletion("lazyfree-lazy-eviction"), key)
	running := e.running
	e.running = nil // it is no part of what the client does
	e.commit()
	e.running = running
}

// evictRounds is how often keys are sampled until one may go.
const evictRounds = 16

// worst is the key to evict next, the worst of maxmemory-samples; nil: there is none. Keys on their way here or away stay: they are not
// this node's to delete. Mirrors evict.c:evictionPoolPopulate.
func (e *Engine) worst(policy string) (worst *store.Object) {
	which, by, _ := strings.Cut(policy, "-")
	if by == "ttl" {
		return e.DB.FirstToExpire(e.visible)
	}
	samples, most := int(e.Config.Int("maxmemory-samples")), int64(-1)
	if by == "random" {
		samples = 1
	}
	for range evictRounds {
		e.DB.Sample(samples, which == "volatile", func(n int) int { return int(e.rand.Uint64() % uint64(n)) }, func(o *store.Object) {
			idle := e.DB.Idle(o)
			if by == "lfu" {
				idle = math.MaxUint8 - int64(e.DB.Count(o))
			}
			if idle > most && e.visible(o) {
				worst, most = o, idle
			}
		})
		if worst != nil {
			break
		}
	}
	return worst
}
