package stats

import (
	runtimedebug "runtime/debug"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
)

// memoryUsage mirrors object.c:memoryCommand. SAMPLES is validated but ignored: every element is measured.
func memoryUsage(s *Stats, c *client.Conn) {
	for i := 3; i < len(c.Argv); i++ {
		if !table.IsOption(c.Argv[i], "samples") || i+1 == len(c.Argv) {
			c.SyntaxError()
			return
		}
		i++
		if n, ok := c.IntArg(c.Argv[i]); !ok {
			return
		} else if n < 0 {
			c.SyntaxError()
			return
		}
	}
	if o := s.DB.Held(string(c.Argv[2])); o != nil {
		c.Int(o.Bytes())
	} else {
		c.Null()
	}
}

// memoryFacts returns the numeric fields of INFO memory by name.
func (s *Stats) memoryFacts() map[string]int64 {
	out := map[string]int64{}
	s.InfoMemory(func(name string, v any) {
		switch v := v.(type) {
		case int:
			out[name] = int64(v)
		case int64:
			out[name] = v
		}
	})
	return out
}

// memoryStats mirrors the STATS part of object.c:memoryCommand.
func memoryStats(s *Stats, c *client.Conn) {
	m := s.memoryFacts()
	used, resident, keys := m["used_memory"], m["used_memory_rss"], int64(s.DB.Len())
	main, expires := s.DB.IndexBytes()
	allocated, active, heap := m["allocator_allocated"], m["allocator_active"], m["allocator_resident"]
	type fact struct {
		name  string
		value any // an int64 or a float64
	}
	facts := []fact{
		{"peak.allocated", m["used_memory_peak"]},
		{"total.allocated", used},
		{"startup.allocated", m["used_memory_startup"]},
		{"replication.backlog", m["mem_replication_backlog"]},
		{"replica.fullsync.buffer", m["mem_replica_full_sync_buffer"]},
		{"clients.slaves", m["mem_clients_slaves"]},
		{"clients.normal", m["mem_clients_normal"]},
		{"cluster.links", m["mem_cluster_links"]},
		{"aof.buffer", m["mem_aof_buffer"]},
		{"lua.caches", m["used_memory_scripts_eval"]},
		{"functions.caches", m["used_memory_functions"]},
		{"script.VMs", m["used_memory_vm_total"]},
	}
	tables := keys > 0
	rest := []fact{
		{"overhead.db.hashtable.lut", main},
		{"overhead.db.hashtable.rehashing", int64(0)},
		{"overhead.total", m["used_memory_overhead"]},
		{"db.dict.rehashing.count", int64(0)},
		{"keys.count", keys},
		{"keys.bytes-per-key", m["used_memory_dataset"] / max(keys, 1)},
		{"dataset.bytes", m["used_memory_dataset"]},
		{"dataset.percentage", Percent(m["used_memory_dataset"], used)},
		{"peak.percentage", Percent(used, m["used_memory_peak"])},
		{"allocator.allocated", allocated},
		{"allocator.active", active},
		{"allocator.resident", heap},
		{"allocator.muzzy", int64(0)},
		{"allocator-fragmentation.ratio", Percent(active, allocated) / 100},
		{"allocator-fragmentation.bytes", active - allocated},
		{"allocator-rss.ratio", Percent(heap, active) / 100},
		{"allocator-rss.bytes", heap - active},
		{"rss-overhead.ratio", Percent(resident, heap) / 100},
		{"rss-overhead.bytes", resident - heap},
		{"fragmentation", Percent(resident, used) / 100},
		{"fragmentation.bytes", resident - used},
	}
	c.Map(len(facts) + cstr.BoolInt(tables) + len(rest))
	reply := func(facts []fact) {
		for _, f := range facts {
			c.Text(f.name)
			if n, ok := f.value.(int64); ok {
				c.Int(n)
			} else {
				c.Double(f.value.(float64))
			}
		}
	}
	reply(facts)
	if tables {
		c.Text("db.0")
		c.Map(2)
		reply([]fact{{"overhead.hashtable.main", main}, {"overhead.hashtable.expires", expires}})
	}
	reply(rest)
}

// memoryPurge returns free memory to the system, unless the heap belongs to a program that embeds the node.
func memoryPurge(s *Stats, c *client.Conn) {
	if s.Heap.Own {
		runtimedebug.FreeOSMemory()
	}
	c.OK()
}
