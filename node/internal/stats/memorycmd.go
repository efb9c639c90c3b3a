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

// memoryStats mirrors the STATS part of object.c:memoryCommand.
func memoryStats(s *Stats, c *client.Conn) {
	m := s.memoryFacts()
	used, resident, keys := m.Total, m.resident, int64(s.DB.Len())
	main, expires := s.DB.IndexBytes()
	allocated, active, heap := m.allocated, m.active, m.heap
	c.Map(33 + cstr.BoolInt(keys > 0))
	ratio := func(name string, f float64) { c.Text(name); c.Double(f) }
	c.IntField("peak.allocated", m.peak)
	c.IntField("total.allocated", used)
	c.IntField("startup.allocated", s.StartupMemory)
	c.IntField("replication.backlog", m.Backlog)
	c.IntField("replica.fullsync.buffer", m.FullSyncBuffer)
	c.IntField("clients.slaves", m.replicas)
	c.IntField("clients.normal", m.clients)
	c.IntField("cluster.links", m.links)
	c.IntField("aof.buffer", m.AOFBuffer)
	c.IntField("lua.caches", m.ScriptBytes)
	c.IntField("functions.caches", m.LibraryBytes)
	c.IntField("script.VMs", 0)
	if keys > 0 {
		c.Text("db.0")
		c.Map(2)
		c.IntField("overhead.hashtable.main", main)
		c.IntField("overhead.hashtable.expires", expires)
	}
	c.IntField("overhead.db.hashtable.lut", main)
	c.IntField("overhead.db.hashtable.rehashing", 0)
	c.IntField("overhead.total", m.overhead)
	c.IntField("db.dict.rehashing.count", 0)
	c.IntField("keys.count", keys)
	c.IntField("keys.bytes-per-key", m.dataset/max(keys, 1))
	c.IntField("dataset.bytes", m.dataset)
	ratio("dataset.percentage", Percent(m.dataset, used))
	ratio("peak.percentage", Percent(used, m.peak))
	c.IntField("allocator.allocated", allocated)
	c.IntField("allocator.active", active)
	c.IntField("allocator.resident", heap)
	c.IntField("allocator.muzzy", 0)
	ratio("allocator-fragmentation.ratio", Percent(active, allocated)/100)
	c.IntField("allocator-fragmentation.bytes", active-allocated)
	ratio("allocator-rss.ratio", Percent(heap, active)/100)
	c.IntField("allocator-rss.bytes", heap-active)
	ratio("rss-overhead.ratio", Percent(resident, heap)/100)
	c.IntField("rss-overhead.bytes", resident-heap)
	ratio("fragmentation", Percent(resident, used)/100)
	c.IntField("fragmentation.bytes", resident-used)
}

// memoryPurge returns free memory to the system, unless the heap belongs to a program that embeds the node.
func memoryPurge(s *Stats, c *client.Conn) {
	if s.Heap.Own {
		runtimedebug.FreeOSMemory()
	}
	c.OK()
}
