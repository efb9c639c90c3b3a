package datacmd

import (
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/node/internal/event"
	"github.com/slotdiff/slotdiff/node/store"
	"github.com/slotdiff/slotdiff/slot"
)

// hash is the hash at a key. It may still hold expired fields, which are deleted lazily on access.
type hash struct {
	ks  *Keyspace
	key []byte
	o   *store.Object // nil if the key does not exist
}

// fieldState is the outcome of a field lookup.
type fieldState uint8

const (
	absent fieldState = iota
	present
	expired // and deleted, unless expiration is disabled
	emptied // expired, and the emptied hash was deleted too
)

// manner holds the flags for the lazy deletion of an expired field.
type manner uint8

const (
	noEvents manner = 1 << iota // the caller sends the keyspace events
	noSignal                    // the caller calls KeyModified
	keepHash                    // the caller deletes an emptied hash
)

// batch is for commands that access several fields and do all of that once at the end.
const batch = noEvents | noSignal | keepHash

// get returns a field's value, lazily deleting the field if it has expired. Mirrors t_hash.c:hashTypeGetValue.
func (h *hash) get(field []byte, how manner) ([]byte, fieldState) {
	if h.o == nil {
		return nil, absent
	}
	d, ks := h.o.Dict(), h.ks
	v, ok := d.Get(field)
	if !ok {
		return nil, absent
	}
	if when, _ := d.Time(field); !ks.fieldExpired(when) {
		return v, present
	}
	if ks.DB.KeepExpired {
		return nil, expired
	}
	ks.DB.Change(h.key)
	h.o = ks.DB.Held(string(h.key))
	h.o.Dict().Delete(field)
	ks.propagateFieldExpiry(h.key, field)
	if how&noEvents == 0 {
		ks.Notify(event.Hash, "hexpired", h.key)
	}
	out := expired
	if h.o.Dict().Len() == 0 && how&keepHash == 0 {
		if how&noEvents == 0 {
			ks.Notify(event.Generic, "del", h.key)
		}
		ks.DB.Delete(h.key)
		h.o = nil
		out = emptied
	}
	if how&noSignal == 0 {
		ks.server.KeyModified(h.key)
	}
	return nil, out
}

// reply replies with a field's value, or null.
func (h *hash) reply(c *client.Conn, field []byte, how manner) fieldState {
	v, s := h.get(field, how)
	if s == present {
		c.Bulk(v)
	} else {
		c.Null()
	}
	return s
}

// propagateFieldExpiry counts an expired field and propagates an HDEL. Mirrors t_hash.c:propagateHashFieldDeletion.
func (ks *Keyspace) propagateFieldExpiry(key, field []byte) {
	ks.stats.ExpiredFields++
	ks.propagation.Also("HDEL", key, field)
	ks.propagation.CommitIfIdle()
}

func (ks *Keyspace) fieldExpired(when int64) bool {
	return when != 0 && when < ks.now() && !ks.DB.ShowExpired
}

// hidden reports whether the field at index i has expired.
func (h *hash) hidden(i int) bool { return h.ks.fieldExpired(h.o.Dict().TimeAt(i)) }

// len counts the unexpired fields.
func (h *hash) len() int {
	n := h.o.Dict().Len()
	if h.o.NextField() != 0 {
		for i := range h.o.Dict().Len() {
			n -= cstr.BoolInt(h.hidden(i))
		}
	}
	return n
}

// each calls f for the unexpired fields.
func (h *hash) each(f func(name string, value []byte)) {
	for i := range h.o.Dict().Len() {
		if !h.hidden(i) {
			f(h.o.Dict().At(i))
		}
	}
}

// expireFields deletes a limited number of a hash's expired fields, and the hash if it becomes empty. Mirrors t_hash.c:hashTypeExpire.
func (ks *Keyspace) expireFields(o *store.Object, most int) int {
	key := []byte(o.Key())
	ks.DB.Change(key)
	o = ks.DB.Held(o.Key())
	gone := ks.DB.TakeFields(o, ks.now(), most)
	if len(gone) == 0 {
		return 0
	}
	for _, f := range gone {
		ks.propagateFieldExpiry(key, []byte(f))
	}
	ks.Notify(event.Hash, "hexpired", key)
	if o.Dict().Len() == 0 {
		ks.Notify(event.Generic, "del", key)
		ks.DB.Delete(key)
	}
	ks.server.KeyModified(key)
	return len(gone)
}

// ExpireDueFields deletes a limited number of expired fields, skipping the importing slots. Mirrors expire.c:activeSubexpires.
func (ks *Keyspace) ExpireDueFields(most int, importing *slot.Set) (deleted int) {
	if ks.DB.KeepExpired {
		return 0
	}
	for _, o := range ks.DB.DueFields(ks.now(), most) {
		if importing != nil && importing.Has(slot.Of([]byte(o.Key()))) {
			continue
		}
		if deleted += ks.expireFields(o, most-deleted); deleted >= most {
			break
		}
	}
	return deleted
}
