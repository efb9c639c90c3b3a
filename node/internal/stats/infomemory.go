package stats

import (
	"strconv"

	"github.com/slotdiff/slotdiff/node/compat"
)

// Human formats a byte count with a unit. Mirrors util.c:bytesToHuman.
func Human(n int64) string {
	if n < 1024 {
		return strconv.FormatInt(n, 10) + "B"
	}
	size, units := float64(n)/1024, "KMGTPE"
	for size >= 1024 && len(units) > 1 {
		size, units = size/1024, units[1:]
	}
	return twoDecimals(size) + units[:1]
}

func twoDecimals(f float64) string { return strconv.FormatFloat(f, 'f', 2, 64) }

// Percent returns part as a percentage of whole, or zero if whole is zero.
func Percent(part, whole int64) float64 {
	if whole == 0 {
		return 0
	}
	return float64(part) / float64(whole) * 100
}

// memoryFacts are the numbers that INFO memory, MEMORY STATS and MEMORY DOCTOR report, in bytes.
type memoryFacts struct {
	MemoryUse
	peak, resident, machine int64
	overhead, dataset       int64 // the parts of Total
	allocated, active, heap int64 // see [allocatorMemory]
	clients, replicas       int64 // their buffers
	links                   int64
}

func (s *Stats) memoryFacts() memoryFacts {
	m := memoryFacts{MemoryUse: s.source.MemoryUse(), replicas: s.Clients.ReplicaOutput(), links: s.linkMemory()}
	s.peak.note(m.Total, s.Clock.Now)
	m.peak = s.peak.bytes
	m.resident, m.machine = s.Gauges.Memory()
	m.overhead = min(m.Total, s.StartupMemory)
	m.dataset = m.Total - m.overhead
	m.allocated, m.active, m.heap = allocatorMemory()
	for _, c := range s.Clients.All {
		if !c.IsReplica() {
			m.clients += s.Clients.Buffers(c).Total
		}
	}
	return m
}

// InfoMemory mirrors the section of server.c:genRedisInfoString. The allocator is Go's, which never defragments. Lua has no heap of its
// own, so the fields for its virtual machines are 0.
func (s *Stats) InfoMemory(add func(string, any)) {
	m := s.memoryFacts()
	used := m.Total
	sized := func(name string, n int64) {
		add(name, n)
		add(name+"_human", Human(n))
	}
	sized("used_memory", used)
	sized("used_memory_rss", m.resident)
	sized("used_memory_peak", m.peak)
	add("used_memory_peak_time", s.peak.at.Seconds())
	add("used_memory_peak_perc", twoDecimals(Percent(used, m.peak))+"%")
	add("used_memory_overhead", m.overhead)
	add("used_memory_startup", s.StartupMemory)
	add("used_memory_dataset", m.dataset)
	add("used_memory_dataset_perc", twoDecimals(Percent(m.dataset, used))+"%")
	add("allocator_allocated", m.allocated)
	add("allocator_active", m.active)
	add("allocator_resident", m.heap)
	add("allocator_muzzy", 0)
	sized("total_system_memory", m.machine)

	scripts, libraries := m.ScriptBytes, m.LibraryBytes
	add("used_memory_lua", 0)
	add("used_memory_vm_eval", 0)
	add("used_memory_lua_human", Human(0))
	add("used_memory_scripts_eval", scripts)
	add("number_of_cached_scripts", m.Scripts)
	add("number_of_functions", m.Functions)
	add("number_of_libraries", m.Libraries)
	add("used_memory_vm_functions", 0)
	sized("used_memory_vm_total", 0)
	add("used_memory_functions", libraries)
	sized("used_memory_scripts", scripts+libraries)

	sized("maxmemory", s.Settings.MaxMemory)
	add("maxmemory_policy", s.Settings.MaxMemoryPolicy)
	ratio := func(name string, a, b int64) {
		r := 0.0
		if b > 0 {
			r = float64(a) / float64(b)
		}
		add(name+"_ratio", twoDecimals(r))
		add(name+"_bytes", a-b)
	}
	ratio("allocator_frag", m.active, m.allocated)
	ratio("allocator_rss", m.heap, m.active)
	ratio("rss_overhead", m.resident, m.heap)
	ratio("mem_fragmentation", m.resident, used)

	add("mem_not_counted_for_evict", m.replicas)
	add("mem_replication_backlog", m.Backlog)
	add("mem_total_replication_buffers", m.Backlog+m.replicas)
	add("mem_replica_full_sync_buffer", m.FullSyncBuffer)
	add("mem_clients_slaves", m.replicas)
	add("mem_clients_normal", m.clients)
	add("mem_cluster_slot_migration_output_buffer", m.MigrationOut)
	add("mem_cluster_slot_migration_input_buffer", m.MigrationIn)
	add("mem_cluster_slot_migration_input_buffer_peak", m.MigrationPeak)
	add("mem_cluster_links", m.links)
	add("mem_aof_buffer", m.AOFBuffer)
	add("mem_allocator", "go")
	add("mem_overhead_db_hashtable_rehashing", 0)
	add("active_defrag_running", 0)
	add("lazyfree_pending_objects", 0)
	add("lazyfreed_objects", s.LazyFreed)
}

// linkMemory returns the memory of the cluster bus links.
func (s *Stats) linkMemory() int64 {
	links, queued := s.Cluster.LinkTotals()
	return s.Cluster.Unsent() + queued + links*(compat.LinkQueue+compat.LinkBuffer)
}
