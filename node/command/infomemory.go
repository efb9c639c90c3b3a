package command

import (
	"fmt"

	"github.com/slotdiff/slotdiff/internal/compat"
)

// infoMemory mirrors the section of server.c:genRedisInfoString. The allocator is Go's, which never defragments. Lua has no heap of its
// own, so the fields for its virtual machines are 0.
func infoMemory(e *Engine, add func(string, any)) {
	used, u := e.reportedMemory(), e.gauges.Usage()
	e.memory.note(used, e.now)
	data := used - e.memoryAtStart
	sized := func(name string, n int64) {
		add(name, n)
		add(name+"_human", human(n))
	}
	sized("used_memory", used)
	sized("used_memory_rss", u.Resident)
	sized("used_memory_peak", e.memory.bytes)
	add("used_memory_peak_time", e.memory.at/1000)
	add("used_memory_peak_perc", fmt.Sprintf("%.2f%%", percent(used, e.memory.bytes)))
	add("used_memory_overhead", min(used, e.memoryAtStart))
	add("used_memory_startup", e.memoryAtStart)
	add("used_memory_dataset", max(data, 0))
	add("used_memory_dataset_perc", fmt.Sprintf("%.2f%%", percent(max(data, 0), used)))
	allocated, active, resident := allocatorMemory()
	add("allocator_allocated", allocated)
	add("allocator_active", active)
	add("allocator_resident", resident)
	add("allocator_muzzy", 0)
	sized("total_system_memory", u.Machine)

	scripts := int64(0)
	for _, s := range e.scripts {
		scripts += int64(len(s.body))
	}
	libraries := int64(0)
	for _, l := range e.functions {
		libraries += int64(len(l.source))
	}
	add("used_memory_lua", 0)
	add("used_memory_vm_eval", 0)
	add("used_memory_lua_human", human(0))
	add("used_memory_scripts_eval", scripts)
	add("number_of_cached_scripts", len(e.scripts))
	add("number_of_functions", e.functions.count())
	add("number_of_libraries", len(e.functions))
	add("used_memory_vm_functions", 0)
	sized("used_memory_vm_total", 0)
	add("used_memory_functions", libraries)
	sized("used_memory_scripts", scripts+libraries)

	sized("maxmemory", e.Config.Int("maxmemory"))
	add("maxmemory_policy", e.Config.Text("maxmemory-policy"))
	ratio := func(name string, a, b int64) {
		r := 0.0
		if b > 0 {
			r = float64(a) / float64(b)
		}
		add(name+"_ratio", fmt.Sprintf("%.2f", r))
		add(name+"_bytes", a-b)
	}
	ratio("allocator_frag", active, allocated)
	ratio("allocator_rss", resident, active)
	ratio("rss_overhead", u.Resident, resident)
	ratio("mem_fragmentation", u.Resident, used)

	clients, replicas := int64(0), e.replicaOutput()
	for _, c := range e.clients {
		if !c.Replica() {
			clients += e.buffersOf(c).total
		}
	}
	backlog := int64(e.history.Len())
	add("mem_not_counted_for_evict", replicas)
	add("mem_replication_backlog", backlog)
	add("mem_total_replication_buffers", backlog+replicas)
	add("mem_replica_full_sync_buffer", e.follower.Held())
	add("mem_clients_slaves", replicas)
	add("mem_clients_normal", clients)
	out, in, peak := e.moveBuffers()
	add("mem_cluster_slot_migration_output_buffer", out)
	add("mem_cluster_slot_migration_input_buffer", in)
	add("mem_cluster_slot_migration_input_buffer_peak", peak)
	add("mem_cluster_links", e.linkMemory())
	add("mem_aof_buffer", len(e.journal.text))
	add("mem_allocator", "go")
	add("mem_overhead_db_hashtable_rehashing", 0)
	add("active_defrag_running", 0)
	add("lazyfree_pending_objects", 0)
	add("lazyfreed_objects", e.stats.lazyFreed)
}

// linkMemory is what the links of the bus take up.
func (e *Engine) linkMemory() int64 {
	n := e.Cluster.Unsent()
	for _, node := range e.Cluster.View().Nodes {
		if node.Out != nil {
			n += node.Out.Queued + compat.LinkQueue + compat.LinkBuffer
		}
		if node.In != nil {
			n += node.In.Queued + compat.LinkQueue + compat.LinkBuffer
		}
	}
	return n
}

// human writes bytes as people read them. Mirrors util.c:bytesToHuman.
func human(n int64) string {
	if n < 1024 {
		return fmt.Sprintf("%dB", n)
	}
	size, units := float64(n)/1024, "KMGTPE"
	for size >= 1024 && len(units) > 1 {
		size, units = size/1024, units[1:]
	}
	return fmt.Sprintf("%.2f%c", size, units[0])
}

func percent(part, whole int64) float64 {
	if whole == 0 {
		return 0
	}
	return float64(part) / float64(whole) * 100
}
