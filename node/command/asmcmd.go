package command

import (
	"strings"

	"github.com/slotdiff/slotdiff/node/asm"
	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/bus"
)

func init() {
	register(map[string]handler{"cluster|migration": clusterMigration, "cluster|syncslots": clusterSyncSlots})
}

// clusterMigration mirrors cluster_asm.c:clusterMigrationCommand.
func clusterMigration(e *Engine, c *Client) {
	if len(c.argv) < 4 {
		c.arity()
		return
	}
	what := table.Option(c.argv[2])
	switch what {
	case "import":
		e.importSlots(c)
		return
	case "status", "cancel":
	default:
		c.err("ERR unknown argument")
		return
	}
	if len(c.argv) > 5 {
		c.arity()
		return
	}
	byID, all := table.IsOption(c.argv[3], "id"), table.IsOption(c.argv[3], "all")
	switch {
	case byID && len(c.argv) != 5, all && len(c.argv) != 4:
		c.arity()
	case !byID && !all:
		c.err("ERR unknown argument")
	case what == "status" && all:
		list := e.moves.Tasks()
		c.array(len(list))
		for _, t := range list {
			e.moveStatus(c, t)
		}
	case what == "status":
		t := e.moves.Find(cString(c.argv[4]))
		c.array(b2i(t != nil))
		if t != nil {
			e.moveStatus(c, t)
		}
	case all:
		n := e.moves.CancelAll(e.steady, "user request")
		e.performMoves()
		c.int(int64(n))
	default:
		n := b2i(e.moves.Cancel(e.steady, cString(c.argv[4]), "user request"))
		e.performMoves()
		c.int(int64(n))
	}
}

// moveStatus mirrors cluster_asm.c:replyTaskStatus.
func (e *Engine) moveStatus(c *Client, t *asm.Task) {
	c.mapOf(12)
	for _, f := range [][2]string{
		{"id", t.ID},
		{"slots", t.SlotText()},
		{"source", t.Source.String()},
		{"dest", t.Dest.String()},
		{"operation", t.Operation()},
		{"state", t.State.String()},
		{"last_error", t.Error},
	} {
		c.text(f[0])
		c.text(f[1])
	}
	for _, f := range []struct {
		name  string
		value int64
	}{
		{"retries", t.Retries},
		{"create_time", e.systemTime(t.Created)},
		{"start_time", e.systemTime(t.Started)},
		{"end_time", e.systemTime(t.Ended)},
		{"write_pause_ms", t.WritePause()},
	} {
		c.text(f.name)
		c.int(f.value)
	}
}

// importSlots mirrors cluster_asm.c:clusterMigrationCommandImport.
func (e *Engine) importSlots(c *Client) {
	if len(c.argv)%2 == 0 {
		c.arity()
		return
	}
	slots, refusal := slotRanges(c.argv[3:])
	id := ""
	if refusal == "" {
		id, refusal = e.moves.Import(e.steady, &slots)
		e.performMoves()
	}
	if refusal != "" {
		c.err("ERR " + refusal)
		return
	}
	c.text(id)
}

// slotRanges reads pairs of slots, or says what is wrong with them. Mirrors cluster.c:parseSlotRangesOrReply.
func slotRanges(args [][]byte) (slots slot.Set, refusal string) {
	var ranges []cluster.Range
	for i := 0; i+1 < len(args); i += 2 {
		r := cluster.Range{Start: slotArg(args[i]), End: slotArg(args[i+1])}
		if r.Start < 0 || r.End < 0 {
			return slots, strings.TrimPrefix(badSlot, "ERR ")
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

// clusterSyncSlots takes what one node says to another of a slot migration. Mirrors cluster_asm.c:clusterSyncSlotsCommand.
func clusterSyncSlots(e *Engine, c *Client) {
	refuse := func(text string) {
		c.err(text)
		c.flags |= closing
	}
	n := len(c.argv)
	switch sub := table.Option(c.argv[2]); {
	case c.obeyed() && sub != "conf": // of this replica's master
	case !c.obeyed() && !c.has(internal):
		refuse("ERR CLUSTER SYNCSLOTS subcommands are only allowed for internal clients")
	case !c.obeyed() && e.Cluster.Replica():
		refuse("ERR CLUSTER SYNCSLOTS subcommands are only allowed for master")
	case sub == "conf" && n >= 5:
		syncSlotsConf(e, c)
	case sub == "sync" && n >= 6:
		e.syncSlots(c)
	case sub == "rdbchannel" && n == 4:
		e.commit() // the snapshot has what was done before
		refusal := e.moves.OpenSnapshot(e.steady, c.ID, cString(c.argv[3]))
		if refusal != "" {
			c.err("ERR " + refusal)
		} else {
			c.flags |= takesSlots
			c.status("SLOTSSNAPSHOT")
		}
		e.performMoves()
	case (sub == "snapshot-eof" || sub == "stream-eof") && n == 3: // only the source of an import may say so
		e.logf(cluster.LevelWarning, "Unexpected CLUSTER SYNCSLOTS %s command", strings.ToUpper(sub))
		c.flags |= closeNow
	case sub == "ack" && n == 5:
		if applied, ok := table.ParseInt(c.argv[4]); ok {
			e.moves.Ack(e.steady, c.ID, string(c.argv[3]), applied)
			e.performMoves()
		}
	case sub == "fail" && n == 4:
	default:
		c.syntax()
	}
}

// syncSlots is CLUSTER SYNCSLOTS SYNC: the other node wants slots.
func (e *Engine) syncSlots(c *Client) {
	if len(c.argv)%2 == 1 {
		c.arity()
		return
	}
	slots, refusal := slotRanges(c.argv[4:])
	if refusal == "" {
		refusal = e.moves.Sync(e.steady, c.ID, c.node, cString(c.argv[3]), &slots)
	}
	if refusal != "" {
		if !strings.HasPrefix(refusal, "-") {
			refusal = "ERR " + refusal
		}
		c.err(strings.TrimPrefix(refusal, "-"))
		e.performMoves()
		return
	}
	e.keepHistory() // writes are noted from now on
	c.flags |= takesSlots
	e.performMoves()
	c.status("RDBCHANNELSYNCSLOTS")
}

// nodeOf is the id that an argument names, if it is that of a known node.
func (e *Engine) nodeOf(arg []byte) (id bus.ID, known bool) {
	id = bus.ID(arg)
	return id, e.Cluster.Knows(id)
}

// reassign gives slots to nobody or to this node. A migration of any of them is over. Mirrors cluster_legacy.c:clusterUpdateSlots.
func (e *Engine) reassign(c *Client, req cluster.Request, ranges []cluster.Range) {
	if e.do(c, req).Err() {
		return
	}
	var changed slot.Set
	for _, r := range ranges {
		changed.AddRange(uint16(r.Start), uint16(r.End))
	}
	e.dropShardChannels(changed) // at once, so that the rest of a transaction no longer sees them
	e.moves.CancelSlots(e.steady, &changed, "slots configuration updated")
	e.performMoves()
}

// slotIsMoving says why a slot cannot be moved key by key now, "": it can. Mirrors the beginning of CLUSTER SETSLOT.
func (e *Engine) slotIsMoving(s int) string {
	if s < 0 || e.Cluster.Replica() {
		return ""
	}
	var one slot.Set
	one.Add(uint16(s))
	switch {
	case e.moves.Holds(uint16(s)):
		return "ERR Slot " + itoa(s) + " is currently in an active atomic slot migration. CLUSTER SETSLOT cannot be used at this time. " +
			"To perform a legacy slot migration instead, first cancel the ongoing task with CLUSTER MIGRATION CANCEL"
	case e.moves.Trimming(&one):
		return "ERR There is a pending trim job for slot " + itoa(s) + ". Most probably, this is due to a failed atomic slot migration. " +
			"CLUSTER SETSLOT cannot be used at this time. Please retry later once the trim job is completed."
	}
	return ""
}

// moveBuffers are the bytes of a migration's stream that wait here, on their way out or in, and the most that ever came in.
func (e *Engine) moveBuffers() (out, in, peak int64) {
	for _, c := range e.clients {
		if c.has(takesSlots) {
			_, waiting := moveNode{e}.Written(c.ID)
			out += waiting
		}
	}
	in, peak = e.moves.Kept()
	return out, in, peak
}

// takers is how many connections there are of nodes that import slots from here.
func (e *Engine) takers() (n int) {
	for _, c := range e.clients {
		n += b2i(c.has(takesSlots))
	}
	return n
}
