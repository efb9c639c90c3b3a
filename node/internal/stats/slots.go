package stats

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/node/internal/env"
	"github.com/slotdiff/slotdiff/slot"
)

// Slots holds the metrics of the slots that cluster-slot-stats-enabled turns on.
type Slots struct {
	*env.Env
	use map[int]*SlotUse
}

// SlotUse is the traffic of one slot in bytes, and its execution time.
type SlotUse struct{ In, Out, Micros int64 }

// Reset clears the metrics of all slots.
func (sl *Slots) Reset() { sl.use = nil }

// Forget clears the metrics of a slot.
func (sl *Slots) Forget(s int) { delete(sl.use, s) }

// ForgetIfUnused clears the metrics of a slot that has no keys and that this node does not serve as a master. Redis keeps them with the
// slot's table of keys, and frees that when it finds it empty. Mirrors server.c:kvstoreCanFreeDict.
func (sl *Slots) ForgetIfUnused(s int) {
	if sl.use[s] == nil || sl.DB.CountInSlot(uint16(s)) > 0 {
		return
	}
	if sl.Cluster.Replica() || !sl.Cluster.Owns(uint16(s)) {
		sl.Forget(s)
	}
}

// Empty reports whether no slot has metrics.
func (sl *Slots) Empty() bool { return len(sl.use) == 0 }

// Assign sets the slot that a client's command is charged to, even if this node does not serve it. Mirrors server.c:preprocessCommand.
func (sl *Slots) Assign(c *client.Conn) {
	if k := sl.Settings.SlotStats; !k.Net && !k.CPU || !c.Cmd.Routed() {
		return
	}
	c.KeyBuf = c.Cmd.RoutingKeys(c.Argv, c.KeyBuf)
	c.Slot = SlotOfKeys(c.Argv, c.KeyBuf)
}

// Of returns a slot's metrics, or nil if it has no owner: getting one would clear them. The slots of other shards have metrics too, which
// show once this node replicates their owner.
func (sl *Slots) Of(s int) *SlotUse {
	if s == client.NoSlot || !sl.Cluster.Assigned(uint16(s)) {
		return nil
	}
	if sl.use == nil {
		sl.use = map[int]*SlotUse{}
	}
	if sl.use[s] == nil {
		sl.use[s] = &SlotUse{}
	}
	return sl.use[s]
}

// CountReply counts the reply bytes since the client's command began. It runs after each command of a transaction, so earlier replies are
// counted repeatedly. The pushes that follow the reply count too. Mirrors
// cluster_slot_stats.c:clusterSlotStatsAddNetworkBytesOutForUserClient.
func (sl *Slots) CountReply(c *client.Conn) {
	n := sl.Of(c.Slot)
	if n == nil || !sl.Settings.SlotStats.Net {
		return
	}
	if !c.Has(client.ReplyOff | client.ReplySkip) {
		n.Out += int64(len(c.Out) - c.ReplyStart)
	}
	if sl.Clients.Depth == 0 {
		n.Out += int64(sl.Clients.HeldPushes())
	}
}

// CountStream counts a command's replication bytes, once per replica. Mirrors
// cluster_slot_stats.c:clusterSlotStatsUpdateNetworkBytesOutForReplication.
func (sl *Slots) CountStream(c *client.Conn, bytes int64, withSelect bool, replicas int) {
	n := sl.Of(c.Slot)
	if n == nil || !sl.Settings.SlotStats.Net {
		return
	}
	if withSelect {
		bytes -= selectBytes
	}
	n.Out += bytes * int64(replicas)
}

// CountRequest counts the request bytes of a finished command, in RESP or inline form. Mirrors
// cluster_slot_stats.c:clusterSlotStatsAddNetworkBytesInForUserClient.
func (sl *Slots) CountRequest(c *client.Conn) {
	n := sl.Of(c.Slot)
	if n == nil || !sl.Settings.SlotStats.Net {
		return
	}
	size := client.RequestSize(c.Argv)
	if c.Inline {
		size = int64(len(c.Argv) + 1)
		for _, a := range c.Argv {
			size += int64(len(a))
		}
	}
	n.In += size
	if c.Cmd.Name == "exec" {
		n.In += multiBytes
	}
}

// countApplied charges a replicated command to its slot, as the master did.
func (sl *Slots) countApplied(cmd *table.Command, argv [][]byte, micros int64) {
	k := sl.Settings.SlotStats
	if !k.Net && !k.CPU {
		return
	}
	s := SlotOfKeys(argv, cmd.RoutingKeys(argv, nil))
	sl.ForgetIfUnused(s) // the command has deleted the last key
	n := sl.Of(s)
	if n == nil {
		return
	}
	if k.Net {
		n.In += client.RequestSize(argv)
	}
	if k.CPU {
		n.Micros += micros
	}
}

func (sl *Slots) metric(name string, s int) int64 {
	n := sl.use[s]
	switch {
	case name == "key-count":
		return int64(sl.DB.CountInSlot(uint16(s)))
	case name == "memory-bytes":
		return sl.DB.BytesInSlot(uint16(s))
	case n != nil && name == "cpu-usec":
		return n.Micros
	case n != nil && name == "network-bytes-in":
		return n.In
	case n != nil && name == "network-bytes-out":
		return n.Out
	}
	return 0
}

func (sl *Slots) reply(c *client.Conn, slots []int) {
	k := sl.Settings.SlotStats
	c.Array(len(slots))
	for _, s := range slots {
		c.Array(2)
		c.Int(int64(s))
		c.Map(1 + cstr.BoolInt(k.Memory) + cstr.BoolInt(k.CPU) + 2*cstr.BoolInt(k.Net))
		c.IntField("key-count", sl.metric("key-count", s))
		for _, m := range []struct {
			name string
			on   bool
		}{{"memory-bytes", k.Memory}, {"cpu-usec", k.CPU}, {"network-bytes-in", k.Net}, {"network-bytes-out", k.Net}} {
			if m.on {
				c.IntField(m.name, sl.metric(m.name, s))
			}
		}
	}
}

// selectBytes is the length of the stream's initial SELECT, which is charged to no slot.
const selectBytes = 23

// multiBytes is the length of a MULTI, which counts with its EXEC.
const multiBytes = 15

// SlotOfKeys returns the keys' slot, or client.NoSlot if there are no keys or they span several slots.
func SlotOfKeys(argv [][]byte, keys []table.Key) int {
	s := client.NoSlot
	for _, k := range keys {
		switch of := int(slot.Of(argv[k.Pos])); {
		case s == client.NoSlot:
			s = of
		case s != of:
			return client.NoSlot
		}
	}
	return s
}

// clusterSlotStats mirrors cluster_slot_stats.c:clusterSlotStatsCommand.
func clusterSlotStats(s *Stats, c *client.Conn) {
	mine := func(lo, hi int) (slots []int) {
		for n := lo; n <= hi; n++ {
			if s.Cluster.Owns(uint16(n)) {
				slots = append(slots, n)
			}
		}
		return slots
	}
	switch {
	case len(c.Argv) == 5 && table.IsOption(c.Argv[2], "slotsrange"):
		lo, hi := client.ParseSlot(c.Argv[3]), client.ParseSlot(c.Argv[4])
		if lo < 0 || hi < 0 {
			c.Err(client.BadSlotError)
			return
		}
		if lo > hi {
			c.Err("ERR Start slot number " + strconv.Itoa(lo) + " is greater than end slot number " + strconv.Itoa(hi))
			return
		}
		s.Slots.reply(c, mine(lo, hi))
	case len(c.Argv) >= 4 && table.IsOption(c.Argv[2], "orderby"):
		enabled := s.Settings.SlotStats
		switch m := table.Option(c.Argv[3]); {
		case m == "key-count":
		case m == "cpu-usec" && enabled.CPU, m == "memory-bytes" && enabled.Memory,
			(m == "network-bytes-in" || m == "network-bytes-out") && enabled.Net:
		default:
			c.Err("ERR Unrecognized sort metric for ORDERBY.")
			return
		}
		limit, desc, ok := slotStatsOptions(c)
		if !ok {
			return
		}
		slots, metric := mine(0, slot.Count-1), table.Option(c.Argv[3])
		slices.SortStableFunc(slots, func(a, b int) int {
			d := cmp.Compare(s.Slots.metric(metric, a), s.Slots.metric(metric, b))
			if desc {
				d = -d
			}
			return d
		})
		s.Slots.reply(c, slots[:min(limit, len(slots), s.Cluster.ShardSlotCount())])
	default:
		c.SubcommandSyntaxError()
	}
}

func slotStatsOptions(c *client.Conn) (limit int, desc, ok bool) {
	limit, desc = slot.Count, true
	limits, orders := 0, 0
	for i := 4; i < len(c.Argv); i++ {
		switch {
		case table.IsOption(c.Argv[i], "limit") && i+1 < len(c.Argv):
			i++
			n, ok := c.BoundedArg(c.Argv[i], 1, slot.Count, "Limit has to lie in between 1 and 16384 (maximum number of slots).")
			if !ok {
				return 0, false, false
			}
			limit = int(n)
			limits++
		case table.IsOption(c.Argv[i], "asc"):
			desc = false
			orders++
		case table.IsOption(c.Argv[i], "desc"):
			desc = true
			orders++
		default:
			c.SyntaxError()
			return 0, false, false
		}
		if limits > 1 || orders > 1 {
			c.Err("ERR Multiple filters of the same type are disallowed.")
			return 0, false, false
		}
	}
	return limit, desc, true
}
