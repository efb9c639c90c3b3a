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

// InfoMemory mirrors the section of server.c:genRedisInfoString. The allocator is Go's, which never defragments. Lua has no heap of its
// own, so the fields for its virtual machines are 0.
func (s *Stats) InfoMemory(add func(string, any)) {
	use := s.source.MemoryUse()
	used, u := use.Total, s.Gauges.Usage()
	s.peak.note(used, s.Clock.Now)
	data := used - s.StartupMemory
	sized := func(name string, n int64) {
		add(name, n)
		add(name+"_human", Human(n))
	}
	sized("used_memory", used)
	sized("used_memory_rss", u.Resident)
	sized("used_memory_peak", s.peak.bytes)
	add("used_memory_peak_time", s.peak.at.Seconds())
	add("used_memory_peak_perc", twoDecimals(Percent(used, s.peak.bytes))+"%")
	add("used_memory_overhead", min(used, s.StartupMemory))
	add("used_memory_startup", s.StartupMemory)
	add("used_memory_dataset", max(data, 0))
	add("used_memory_dataset_perc", twoDecimals(Percent(max(data, 0), used))+"%")
	allocated, active, resident := allocatorMemory()
	add("allocator_allocated", allocated)
	add("allocator_active", active)
	add("allocator_resident", resident)
	add("allocator_muzzy", 0)
	sized("total_system_memory", u.Machine)

	scripts, libraries := use.ScriptBytes, use.LibraryBytes
	add("used_memory_lua", 0)
	add("used_memory_vm_eval", 0)
	add("used_memory_lua_human", Human(0))
	add("used_memory_scripts_eval", scripts)
	add("number_of_cached_scripts", use.Scripts)
	add("number_of_functions", use.Functions)
	add("number_of_libraries", use.Libraries)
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
	ratio("allocator_frag", active, allocated)
	ratio("allocator_rss", resident, active)
	ratio("rss_overhead", u.Resident, resident)
	ratio("mem_fragmentation", u.Resident, used)

	clients, replicas := int64(0), s.Clients.ReplicaOutput()
	for _, c := range s.Clients.All {
		if !c.IsReplica() {
			clients += s.Clients.Buffers(c).Total
		}
	}
	backlog := use.Backlog
	add("mem_not_counted_for_evict", replicas)
	add("mem_replication_backlog", backlog)
	add("mem_total_replication_buffers", backlog+replicas)
	add("mem_replica_full_sync_buffer", use.FullSyncBuffer)
	add("mem_clients_slaves", replicas)
	add("mem_clients_normal", clients)
	add("mem_cluster_slot_migration_output_buffer", use.MigrationOut)
	add("mem_cluster_slot_migration_input_buffer", use.MigrationIn)
	add("mem_cluster_slot_migration_input_buffer_peak", use.MigrationPeak)
	add("mem_cluster_links", s.linkMemory())
	add("mem_aof_buffer", use.AOFBuffer)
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
