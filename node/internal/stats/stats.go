// Package stats measures the node and reports on it: the counters and most sections of INFO, SLOWLOG, LATENCY, MEMORY, HOTKEYS and
// CLUSTER SLOT-STATS.
package stats

import (
	"github.com/slotdiff/slotdiff/node/command/acl"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/clock"
	"github.com/slotdiff/slotdiff/node/internal/env"
)

// Source supplies the figures that other parts of the engine own.
type Source interface {
	MemoryUse() MemoryUse
	TableSizes() TableSizes
}

// MemoryUse is in bytes, except for the three counts.
type MemoryUse struct {
	Total                                    int64 // used_memory
	Scripts, Functions, Libraries            int
	ScriptBytes, LibraryBytes                int64
	Backlog, FullSyncBuffer, AOFBuffer       int64
	MigrationOut, MigrationIn, MigrationPeak int64
}

// TableSizes are numbers of entries.
type TableSizes struct {
	Channels, Patterns, ShardChannels          int
	TrackedKeys, TrackedItems, TrackedPrefixes int
	LocalExpiries                              int // keys that got an expiry on a writable replica
}

// Stats holds all measurements of one node.
type Stats struct {
	*env.Env
	Counters
	Slots Slots
	Heap  Heap
	// StartupMemory is what was in use before the first key, in bytes.
	StartupMemory int64
	// TracksMemory is set if the memory of values is reported. It can be turned off at run time, but not on.
	TracksMemory bool

	source    Source
	slowlog   slowlog
	latencies []*latencyEvent
	hotkeys   *hotkeys // nil until HOTKEYS START
	rates     rates
	peak      highWater
}

// Counters are the totals of INFO, which CONFIG RESETSTAT clears.
type Counters struct {
	Connections, Rejected   int64
	Commands, CommandMicros int64
	Cycles                  int64 // iterations of the event loop
	Errors                  int64
	UnexpectedErrors        int64 // errors of replayed commands
	Hits, Misses            int64
	// Expired and ExpiredFields include the Active ones, which the expire cycle found.
	Expired, ExpiredActive, ExpiredFields, ExpiredFieldsActive int64
	ExpireMicros                                               int64 // time spent in the expire cycle
	ExpireTimeCapped                                           int64 // cycles that used up their budget
	Evicted, EvictedScripts, EvictedClients                    int64
	QueryLimitDisconnects, OutputLimitDisconnects              int64
	LazyFreed                                                  int64 // keys of migrated slots, left to the garbage collector in bulk
	PayloadsChecked                                            int64 // payloads that RESTORE has validated
	FullSyncs, PartialSyncs, PartialSyncsDenied                int64
	ACLDenied                                                  [acl.DeniedChannel + 1]int64 // indexed by reason

	// overLimit is the total ms spent above maxmemory, excluding the current period. That began at overLimitSince, which is zero while
	// memory is below the limit.
	overLimit      int64
	overLimitSince clock.Mono
	trafficAtReset env.Usage
	perCommand     []*CommandStats // indexed by command ID; nil until the first call
	byError        map[string]int64
}

// New starts measuring.
func New(e *env.Env, source Source) *Stats {
	s := &Stats{Env: e, source: source, Counters: newCounters(), Slots: Slots{Env: e}, Heap: Heap{Env: e}, StartupMemory: int64(UsedMemory())}
	s.TracksMemory = s.WantsMemoryTracked()
	return s
}

func newCounters() Counters {
	return Counters{perCommand: make([]*CommandStats, table.IDs), byError: map[string]int64{}}
}

// Reset implements CONFIG RESETSTAT.
func (s *Stats) Reset() {
	s.Counters, s.rates = newCounters(), rates{}
	s.trafficAtReset = s.Gauges.Traffic()
	s.Slots.Reset()
}

// OverLimit records whether memory is above maxmemory now.
func (s *Stats) OverLimit(over bool) {
	if over && s.overLimitSince == 0 {
		s.overLimitSince = s.Clock.Mono
	} else if !over && s.overLimitSince != 0 {
		s.overLimit, s.overLimitSince = s.overLimit+s.Clock.Mono.Sub(s.overLimitSince), 0
	}
}

// TracksHotkeys reports whether [Stats.RecordHotkeys] may be called.
func (s *Stats) TracksHotkeys() bool { return s.hotkeys != nil }

// Commands returns the handlers of this package, by full command name.
func Commands() map[string]func(*Stats, *client.Conn) {
	return map[string]func(*Stats, *client.Conn){
		"slowlog|get":   slowlogGet,
		"slowlog|len":   func(s *Stats, c *client.Conn) { c.Int(int64(len(s.slowlog.entries))) },
		"slowlog|reset": func(s *Stats, c *client.Conn) { s.slowlog.entries = nil; c.OK() },

		"latency|latest":    latencyLatest,
		"latency|history":   latencyHistory,
		"latency|reset":     latencyReset,
		"latency|histogram": latencyHistogram,

		"latency|graph":  latencyGraph,
		"latency|doctor": func(s *Stats, c *client.Conn) { c.Verbatim([]byte(s.latencyReport())) },

		"hotkeys|start": hotkeysStart,
		"hotkeys|stop":  hotkeysStop,
		"hotkeys|get":   hotkeysGet,
		"hotkeys|reset": hotkeysReset,

		"memory|usage":        memoryUsage,
		"memory|stats":        memoryStats,
		"memory|doctor":       memoryDoctor,
		"memory|purge":        memoryPurge,
		"memory|malloc-stats": func(_ *Stats, c *client.Conn) { c.Verbatim([]byte("Stats not supported for the current allocator")) },

		"cluster|slot-stats": clusterSlotStats,
	}
}
