package command

import (
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/node/asm"
	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/clock"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/bus"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// clusterMigration mirrors cluster_asm.c:clusterMigrationCommand.
func clusterMigration(e *Engine, c *client.Conn) {
	if len(c.Argv) < 4 {
		c.ArityError()
		return
	}
	what := table.Option(c.Argv[2])
	switch what {
	case "import":
		e.importSlots(c)
		return
	case "status", "cancel":
	default:
		c.Err("ERR unknown argument")
		return
	}
	if len(c.Argv) > 5 {
		c.ArityError()
		return
	}
	byID, all := table.IsOption(c.Argv[3], "id"), table.IsOption(c.Argv[3], "all")
	switch {
	case byID && len(c.Argv) != 5, all && len(c.Argv) != 4:
		c.ArityError()
	case !byID && !all:
		c.Err("ERR unknown argument")
	case what == "status" && all:
		list := e.migration.Tasks()
		c.Array(len(list))
		for _, t := range list {
			e.replyTaskStatus(c, t)
		}
	case what == "status":
		t := e.migration.Find(cstr.String(c.Argv[4]))
		c.Array(cstr.BoolInt(t != nil))
		if t != nil {
			e.replyTaskStatus(c, t)
		}
	case all:
		n := e.migration.CancelAll(e.clock.Mono.Ms(), "user request")
		e.performMigration()
		c.Int(int64(n))
	default:
		n := cstr.BoolInt(e.migration.Cancel(e.clock.Mono.Ms(), cstr.String(c.Argv[4]), "user request"))
		e.performMigration()
		c.Int(int64(n))
	}
}

// replyTaskStatus mirrors cluster_asm.c:replyTaskStatus.
func (e *Engine) replyTaskStatus(c *client.Conn, t *asm.Task) {
	c.Map(12)
	c.TextField("id", t.ID)
	c.TextField("slots", t.SlotText())
	c.TextField("source", t.Source.String())
	c.TextField("dest", t.Dest.String())
	c.TextField("operation", t.Operation())
	c.TextField("state", t.State.String())
	c.TextField("last_error", t.Error)
	c.IntField("retries", t.Retries)
	c.IntField("create_time", e.clock.ToReal(clock.Mono(t.Created)).Ms())
	c.IntField("start_time", e.clock.ToReal(clock.Mono(t.Started)).Ms())
	c.IntField("end_time", e.clock.ToReal(clock.Mono(t.Ended)).Ms())
	c.IntField("write_pause_ms", t.WritePause())
}

// importSlots mirrors cluster_asm.c:clusterMigrationCommandImport.
func (e *Engine) importSlots(c *client.Conn) {
	if len(c.Argv)%2 == 0 {
		c.ArityError()
		return
	}
	slots, refusal := slotRanges(c.Argv[3:])
	id := ""
	if refusal == "" {
		id, refusal = e.migration.Import(e.clock.Mono.Ms(), &slots)
		e.performMigration()
	}
	if refusal != "" {
		c.Err("ERR " + refusal)
		return
	}
	c.Text(id)
}

// slotRanges parses start and end slot pairs, or returns an error text. Mirrors cluster.c:parseSlotRangesOrReply.
func slotRanges(args [][]byte) (slots slot.Set, refusal string) {
	var ranges []cluster.Range
	for i := 0; i+1 < len(args); i += 2 {
		r := cluster.Range{Start: client.ParseSlot(args[i]), End: client.ParseSlot(args[i+1])}
		if r.Start < 0 || r.End < 0 {
			return slots, strings.TrimPrefix(client.BadSlotError, "ERR ")
		}
		ranges = append(ranges, r)
	}
	if refusal := normalize(&ranges); refusal != "" {
		return slots, refusal
	}
	for _, r := range ranges {
		slots.AddRange(uint16(r.Start), uint16(r.End))
	}
	return slots, ""
}

// clusterSyncSlots handles the node-to-node messages of a slot migration. Mirrors cluster_asm.c:clusterSyncSlotsCommand.
func clusterSyncSlots(e *Engine, c *client.Conn) {
	refuse := func(text string) {
		c.Err(text)
		c.Flags |= client.CloseAfterReply
	}
	n := len(c.Argv)
	switch sub := table.Option(c.Argv[2]); {
	case c.MustObey() && sub != "conf": // ignored when it comes from this replica's master
	case !c.MustObey() && !c.Has(client.Internal):
		refuse("ERR CLUSTER SYNCSLOTS subcommands are only allowed for internal clients")
	case !c.MustObey() && e.Cluster.Replica():
		refuse("ERR CLUSTER SYNCSLOTS subcommands are only allowed for master")
	case sub == "conf" && n >= 5:
		syncSlotsConf(e, c)
	case sub == "sync" && n >= 6:
		e.syncSlots(c)
	case sub == "rdbchannel" && n == 4:
		e.propagation.Commit() // earlier writes belong to the snapshot, not the stream
		e.migration.SetSaving(e.saving())
		refusal := e.migration.OpenSnapshot(e.clock.Mono.Ms(), c.ID, cstr.String(c.Argv[3]))
		if refusal != "" {
			c.Err("ERR " + refusal)
		} else {
			e.downstream.AddImporter(c)
		}
		e.performMigration()
	case (sub == "snapshot-eof" || sub == "stream-eof") && n == 3: // only an import's source may send these
		e.env.Logf(cluster.LevelWarning, "Unexpected CLUSTER SYNCSLOTS %s command", strings.ToUpper(sub))
		c.Flags |= client.CloseNow
	case sub == "ack" && n == 5:
		if applied, ok := resp.ParseInt(c.Argv[4]); ok {
			e.migration.Ack(e.clock.Mono.Ms(), c.ID, string(c.Argv[3]), applied)
			e.performMigration()
		}
	case sub == "fail" && n == 4:
	default:
		c.SyntaxError()
	}
}

// syncSlots handles CLUSTER SYNCSLOTS SYNC, with which a destination requests slots.
func (e *Engine) syncSlots(c *client.Conn) {
	if len(c.Argv)%2 == 1 {
		c.ArityError()
		return
	}
	slots, refusal := slotRanges(c.Argv[4:])
	if refusal == "" {
		refusal = e.migration.Sync(e.clock.Mono.Ms(), c.ID, c.NodeID, cstr.String(c.Argv[3]), &slots)
	}
	if refusal != "" {
		if !strings.HasPrefix(refusal, "-") {
			refusal = "ERR " + refusal
		}
		c.Err(strings.TrimPrefix(refusal, "-"))
		e.performMigration()
		return
	}
	e.downstream.BeginStream() // writes are propagated from now on
	e.downstream.AddImporter(c)
	e.performMigration()
	c.Status("RDBCHANNELSYNCSLOTS")
}

// reassign assigns slots to this node or unassigns them, and cancels any migration that involves them. Mirrors
// cluster_legacy.c:clusterUpdateSlots.
func (e *Engine) reassign(c *client.Conn, req cluster.Request, ranges []cluster.Range) {
	if e.do(c, req).Err() {
		return
	}
	var changed slot.Set
	for _, r := range ranges {
		changed.AddRange(uint16(r.Start), uint16(r.End))
	}
	e.pubsub.DropShardChannels(changed) // at once, so that the rest of a transaction no longer sees them
	e.migration.CancelSlots(e.clock.Mono.Ms(), &changed, "slots configuration updated")
	e.performMigration()
}

// refusesSetSlot returns the error text if a slot cannot be migrated key by key now, or "". Mirrors the first checks of CLUSTER SETSLOT.
func (e *Engine) refusesSetSlot(s int) string {
	if s < 0 || e.Cluster.Replica() {
		return ""
	}
	var one slot.Set
	one.Add(uint16(s))
	switch {
	case e.migration.Holds(uint16(s)):
		return "ERR Slot " + strconv.Itoa(s) + " is currently in an active atomic slot migration. CLUSTER SETSLOT cannot be used at this time. " +
			"To perform a legacy slot migration instead, first cancel the ongoing task with CLUSTER MIGRATION CANCEL"
	case e.migration.Trimming(&one):
		return "ERR There is a pending trim job for slot " + strconv.Itoa(s) + ". Most probably, this is due to a failed atomic slot migration. " +
			"CLUSTER SETSLOT cannot be used at this time. Please retry later once the trim job is completed."
	}
	return ""
}

// migrationBuffers returns the bytes of migration stream buffered for sending and for applying, and the peak of the latter.
func (e *Engine) migrationBuffers() (out, in, peak int64) {
	for _, c := range e.clients.All {
		if c.Has(client.Importer) {
			_, waiting := migrationView{e}.Written(c.ID)
			out += waiting
		}
	}
	in, peak = e.migration.Kept()
	return out, in, peak
}

// syncSlotsConf handles CLUSTER SYNCSLOTS CONF. An unknown option gets an error reply, which is still followed by +OK.
func syncSlotsConf(e *Engine, c *client.Conn) {
	for i := 3; i < len(c.Argv); i += 2 {
		if i+1 == len(c.Argv) {
			c.ArityError()
			return
		}
		value := c.Argv[i+1]
		switch table.Option(c.Argv[i]) {
		case "node-id":
			if len(value) != bus.IDLen {
				c.Err("ERR Invalid node id length " + strconv.Itoa(len(value)))
				return
			}
			id := bus.ID(value)
			if !e.Cluster.Knows(id) {
				c.Err("ERR Node " + cstr.String(value) + " not found in cluster")
				return
			}
			c.NodeID = id
		case "slot-info":
			if !validSlotInfo(string(value)) {
				c.Err("ERR Invalid slot info: " + cstr.String(value))
				return
			}
		case "asm-task":
			if !e.Cluster.Replica() {
				c.Err("ERR CLUSTER SYNCSLOTS CONF ASM-TASK only allowed on replica")
				return
			}
			if !e.migration.MasterTask(string(value)) {
				c.Err("ERR Failed to handle master task: " + cstr.String(value))
			}
		case "capa":
		default:
			c.Err("ERR Unknown option " + cstr.String(c.Argv[i]))
		}
	}
	c.OK()
}

// validSlotInfo reports whether s is slot:keys:expires, three numbers.
func validSlotInfo(s string) bool {
	parts := strings.Split(s, ":")
	if len(parts) != 3 {
		return false
	}
	for i, p := range parts {
		n, ok := resp.ParseInt([]byte(p))
		if !ok || n < 0 || i == 0 && n >= slot.Count {
			return false
		}
	}
	return true
}
