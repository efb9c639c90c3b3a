package command

import (
	"cmp"
	"strconv"

	"github.com/slotdiff/slotdiff/node/asm"
	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/node/rdb"
	"github.com/slotdiff/slotdiff/node/store"
	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// SlotSnapshot is a point-in-time view of some slots' keys, to be sent to the importing node.
type SlotSnapshot struct {
	Keys  *store.Snapshot // the driver must close it
	Head  []byte          // the commands that precede the keys
	Delay int64           // the pause after each key, in microseconds (rdb-key-save-delay)

	encoder *rdb.Encoder
}

// saving reports whether a background save or a slot snapshot is being written.
func (e *Engine) saving() bool {
	host, knows := e.host.slots.(interface{ SendingSlots() bool })
	return e.persistence.saves.running || knows && host.SendingSlots()
}

// sendSlots mirrors the beginning of cluster_asm.c:slotSnapshotSaveRio.
func (e *Engine) sendSlots(f asm.SendSlots) {
	c := e.clients.ByID(int64(f.Client))
	if c == nil {
		return
	}
	c.Status("SLOTSSNAPSHOT")
	e.clients.Touch(c)
	if e.host.slots == nil {
		return
	}
	s := &SlotSnapshot{Keys: e.DB.SnapshotOf(&f.Slots), Delay: e.settings.RDBKeySaveDelay, encoder: rdb.NewEncoder()}
	s.encoder.Limits, s.encoder.Compress = *e.DB.Limits, false
	s.Head = resp.AppendCommand(nil, []byte("FUNCTION"), []byte("RESTORE"), s.encoder.AppendFunctions(nil, e.scripts.Libraries.Sources()), []byte("REPLACE"))
	if e.DB.Len() > 0 {
		s.Head = resp.AppendCommandStrings(s.Head, "SELECT", "0")
	}
	e.host.slots.SendSlots((*Client)(c), s)
}

// AppendSlot appends the SLOT-INFO command that precedes a slot's keys.
func (s *SlotSnapshot) AppendSlot(b []byte, n uint16, keys []*store.Object) []byte {
	expires := 0
	for _, o := range keys {
		expires += cstr.BoolInt(o.Expire() != 0)
	}
	return resp.AppendCommandStrings(b, "CLUSTER", "SYNCSLOTS", "CONF", "SLOT-INFO", strconv.Itoa(int(n))+":"+strconv.Itoa(len(keys))+":"+strconv.Itoa(expires))
}

// maxRestored is the most elements that a value sent with RESTORE may have. A larger one would block the destination for too long
// (ASM_AOF_MIN_ITEMS_PER_KEY).
const maxRestored = 512

// AppendKey appends the commands that recreate a key. Mirrors cluster_asm.c:slotSnapshotSaveKeyValuePair.
func (s *SlotSnapshot) AppendKey(b []byte, o *store.Object) []byte {
	switch {
	case o.Kind == store.String:
		b = resp.AppendCommand(b, []byte("SET"), []byte(o.Key()), o.Str)
		if o.Expire() != 0 {
			b = resp.AppendCommandStrings(b, "PEXPIREAT", o.Key(), strconv.FormatInt(o.Expire(), 10))
		}
		return b
	case o.Len() <= maxRestored:
		return resp.AppendCommand(b, []byte("RESTORE"), []byte(o.Key()), strconv.AppendInt(nil, o.Expire(), 10),
			s.encoder.AppendBareDump(nil, o), []byte("ABSTTL"))
	case o.Kind == store.Stream:
		return appendExpire(appendStream(b, o.Key(), o.Stream()), o)
	}
	return AppendObject(b, o)
}

// AppendEnd appends the SNAPSHOT-EOF marker.
func (s *SlotSnapshot) AppendEnd(b []byte) []byte {
	return resp.AppendCommandStrings(b, "CLUSTER", "SYNCSLOTS", "SNAPSHOT-EOF")
}

// SlotsSent records the end of a slot snapshot transfer and closes its connection. whole is false if the transfer failed.
func (e *Engine) SlotsSent(cl *Client, whole bool) {
	c := cl.conn()
	e.migration.SnapshotSent(e.clock.Mono.Ms(), c.ID, whole)
	e.performMigration()
	e.clients.Close(c)
}

// feedMigration forwards the writes of an execution unit to the node that is importing their slots.
func (e *Engine) feedMigration(unit []byte) {
	if !e.migration.Feeds() {
		return
	}
	for len(unit) > 0 {
		v, n, err := resp.ParseLimited(unit, resp.NoLimits())
		if err != nil {
			panic("node/command: the propagation buffer is corrupt: " + err.Error())
		}
		argv := make([][]byte, len(v.Elems))
		for i, el := range v.Elems {
			argv[i] = el.Str
		}
		if of, hasKeys := e.slotOfWrite(argv); hasKeys {
			if of == asm.CrossSlot {
				e.drift(cluster.DriftCrossSlotWrite)
			}
			e.migration.Feed(of, append([]byte(nil), unit[:n]...))
		}
		unit = unit[n:]
	}
	e.performMigration()
}

// slotOfWrite returns the slot of a command's keys, or asm.CrossSlot if they span several. Mirrors db.c:getSlotFromCommand.
func (e *Engine) slotOfWrite(argv [][]byte) (of int, hasKeys bool) {
	cmd := cmp.Or(e.env.Command(argv), table.Lookup(argv)) // clients use renamed commands, the node uses the original names
	if cmd == nil || !cmd.ArityOK(len(argv)) {             // a module may propagate anything
		return 0, false
	}
	keys := cmd.RoutingKeys(argv, nil)
	for i, k := range keys {
		s := int(slot.Of(argv[k.Pos]))
		if i > 0 && s != of {
			return asm.CrossSlot, true
		}
		of = s
	}
	return of, len(keys) > 0
}
