package command

import (
	"github.com/slotdiff/slotdiff/node/store"
	"github.com/slotdiff/slotdiff/slot"
)

// hash is the hash under a key, some of whose fields may be gone although they are still there: who looks at one deletes it.
type hash struct {
	e   *Engine
	key []byte
	o   *store.Object // nil: there is none
}

// fieldState is what a look at a field has found.
type fieldState uint8

const (
	absent fieldState = iota
	present
	expired // and deleted, if this server may
	emptied // the same, and the hash with it
)

// manner is how a field that is gone is deleted.
type manner uint8

const (
	noEvents manner = 1 << iota // the command tells them
	noSignal                    // the command signals the key
	keepHash                    // the command deletes an empty one
)

// batch is the manner of commands that look at several fields and then see to the hash.
const batch = noEvents | noSignal | keepHash

// get looks at a field. Mirrors t_hash.c:hashTypeGetValue.
func (h *hash) get(field []byte, how manner) ([]byte, fieldState) {
	if h.o == nil {
		return nil, absent
	}
	d, e := h.o.Dict, h.e
	v, ok := d.Get(field)
	if !ok {
		return nil, absent
	}
	if when, _ := d.Time(field); !e.over(when) {
		return v, present
	}
	if e.DB.KeepExpired {
		return nil, expired
	}
	e.DB.Change(h.key)
	h.o = e.DB.Held(string(h.key))
	h.o.Dict.Delete(field)
	e.fieldGone(h.key, field)
	if how&noEvents == 0 {
		e.event(hashEvents, "hexpired", h.key)
	}
	out := expired
	if h.o.Dict.Len() == 0 && how&keepHash == 0 {
		if how&noEvents == 0 {
			e.event(genericEvents, "del", h.key)
		}
		e.DB.Delete(h.key)
		h.o = nil
		out = emptied
	}
	if how&noSignal == 0 {
		e.signalWatchers(h.key)
	}
	return nil, out
}

// reply answers the value of a field, or null.
func (h *hash) reply(c *Client, field []byte, how manner) fieldState {
	v, s := h.get(field, how)
	if s == present {
		c.bulk(v)
	} else {
		c.null()
	}
	return s
}

// fieldGone says that a field is gone because its time is over. Mirrors t_hash.c:propagateHashFieldDeletion.
func (e *Engine) fieldGone(key, field []byte) {
	e.stats.expiredFields++
	e.also("HDEL", key, field)
	if e.running == nil {
		e.commit()
	}
}

// over reports whether the time of a field is.
func (e *Engine) over(when int64) bool { return when != 0 && when < e.now && !e.DB.ShowExpired }

// hidden reports whether the field at a place is gone.
func (h *hash) hidden(i int) bool { return h.e.over(h.o.Dict.TimeAt(i)) }

// len counts the fields that are not gone.
func (h *hash) len() int {
	n := h.o.Dict.Len()
	if h.o.NextField() != 0 {
		for i := range h.o.Dict.Len() {
			n -= b2i(h.hidden(i))
		}
	}
	return n
}

// each calls f for the fields that are not gone.
func (h *hash) each(f func(name string, value []byte)) {
	for i := range h.o.Dict.Len() {
		if !h.hidden(i) {
			f(h.o.Dict.At(i))
		}
	}
}

// expireFields deletes up to most fields of a hash that are gone, and the hash if none is left. Mirrors t_hash.c:hashTypeExpire.
func (e *Engine) expireFields(o *store.Object, most int) int {
	key := []byte(o.Key())
	e.DB.Change(key)
	o = e.DB.Held(o.Key())
	gone := e.DB.TakeFields(o, e.now, most)
	if len(gone) == 0 {
		return 0
	}
	for _, f := range gone {
		e.fieldGone(key, []byte(f))
	}
	e.event(hashEvents, "hexpired", key)
	if o.Dict.Len() == 0 {
		e.event(genericEvents, "del", key)
		e.DB.Delete(key)
	}
	e.signalWatchers(key)
	return len(gone)
}

// expireDueFields deletes up to most fields that are gone. Mirrors expire.c:activeSubexpires.
func (e *Engine) expireDueFields(most int) (deleted int) {
	if e.DB.KeepExpired {
		return 0
	}
	for _, o := range e.DB.DueFields(e.now, most) {
		if e.moves.Importing() && e.moves.Tasks()[0].Slots.Has(slot.Of([]byte(o.Key()))) {
			continue
		}
		if deleted += e.expireFields(o, most-deleted); deleted >= most {
			break
		}
	}
	return deleted
}
