package command

import (
	runtimedebug "runtime/debug"

	"github.com/slotdiff/slotdiff/node/command/table"
)

func init() {
	register(map[string]handler{
		"memory|usage":        memoryUsage,
		"memory|stats":        memoryStats,
		"memory|doctor":       memoryDoctor,
		"memory|purge":        memoryPurge,
		"memory|malloc-stats": func(_ *Engine, c *Client) { c.text("Stats not supported for the current allocator") },
		"lolwut":              lolwut,
	})
}

// memoryUsage mirrors object.c:memoryCommand. Samples are only counted: all is looked at.
func memoryUsage(e *Engine, c *Client) {
	for i := 3; i < len(c.argv); i++ {
		if !table.IsOption(c.argv[i], "samples") || i+1 == len(c.argv) {
			c.syntax()
			return
		}
		i++
		if n, ok := c.intArg(c.argv[i]); !ok {
			return
		} else if n < 0 {
			c.syntax()
			return
		}
	}
	if o := e.DB.Held(string(c.argv[2])); o != nil {
		c.int(o.Bytes())
	} else {
		c.null()
	}
}

// memoryFacts are the numbers of INFO memory by their names.
func (e *Engine) memoryFacts() map[string]int64 {
	out := map[string]int64{}
	infoMemory(e, func(name string, v any) {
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
func memoryStats(e *Engine, c *Client) {
	m := e.memoryFacts()
	used, resident, keys := m["used_memory"], m["used_memory_rss"], int64(e.DB.Len())
	main, expires := e.DB.IndexBytes()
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
		{"dataset.percentage", percent(m["used_memory_dataset"], used)},
		{"peak.percentage", percent(used, m["used_memory_peak"])},
		{"allocator.allocated", allocated},
		{"allocator.active", active},
		{"allocator.resident", heap},
		{"allocator.muzzy", int64(0)},
		{"allocator-fragmentation.ratio", percent(active, allocated) / 100},
		{"allocator-fragmentation.bytes", active - allocated},
		{"allocator-rss.ratio", percent(heap, active) / 100},
		{"allocator-rss.bytes", heap - active},
		{"rss-overhead.ratio", percent(resident, heap) / 100},
		{"rss-overhead.bytes", resident - heap},
		{"fragmentation", percent(resident, used) / 100},
		{"fragmentation.bytes", resident - used},
	}
	c.mapOf(len(facts) + b2i(tables) + len(rest))
	reply := func(facts []fact) {
		for _, f := range facts {
			c.text(f.name)
			if n, ok := f.value.(int64); ok {
				c.int(n)
			} else {
				c.double(f.value.(float64))
			}
		}
	}
	reply(facts)
	if tables {
		c.text("db.0")
		c.mapOf(2)
		reply([]fact{{"overhead.hashtable.main", main}, {"overhead.hashtable.expires", expires}})
	}
	reply(rest)
}

// memoryPurge returns free memory to the system, unless the heap belongs to a program that embeds the node.
func memoryPurge(e *Engine, c *Client) {
	if e.heap.own {
		runtimedebug.FreeOSMemory()
	}
	c.ok()
}

// lolwut tells the version. Redis draws something before it, another thing each time.
func lolwut(_ *Engine, c *Client) {
	if len(c.argv) >= 3 && table.IsOption(c.argv[1], "version") {
		if _, ok := c.intArg(c.argv[2]); !ok {
			return
		}
	}
	c.verbatim([]byte("Redis ver. " + Version + "\n"))
}
