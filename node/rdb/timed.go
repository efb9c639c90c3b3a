package rdb

import (
	"cmp"
	"encoding/binary"

	"github.com/slotdiff/slotdiff/node/store"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// latestField is the latest possible expiry time of a hash field (EB_EXPIRE_TIME_MAX).
const latestField = 0x0000ffffffffffff

// firstField reads a hash's earliest field expiry time, which older formats lack.
func (in *input) firstField(has bool) uint64 {
	if !has {
		return 0
	}
	first := uint64(in.millis())
	if first > latestField+1 {
		in.fail("invalid minimum field expiry time %d", first)
	}
	return first
}

// timedHash reads a hash with expiring fields, field by field. Times are relative to the earliest one, which is saved as 1.
func (in *input) timedHash(kind byte) *store.Object {
	first := in.firstField(kind == typeHashTTL)
	n := in.count()
	if n == 0 {
		return empty
	}
	d := store.NewDict(store.Hash)
	for ; n > 0; n-- {
		when := in.count()
		if kind == typeHashTTL && when != 0 && when <= latestField { // a larger distance could wrap around to a valid time
			when += first - 1
		}
		if when > latestField {
			in.fail("invalid field expiry time %d", when)
		}
		in.timedField(d, in.string(), in.string(), int64(when), false)
	}
	return d.Object()
}

// timedListpack reads a listpack hash with expiring fields.
func (in *input) timedListpack(kind byte) *store.Object {
	in.firstField(kind == typeListpackTTL)
	elements, wrong := unpack(in.string())
	if wrong != "" {
		in.fail("Hash listpack integrity check failed: %s", wrong)
	}
	if len(elements) == 0 {
		return empty
	}
	if len(elements)%3 != 0 {
		in.fail("a hash listpack with %d elements, not triples of field, value and expiry time", len(elements))
	}
	d, previous := store.NewDict(store.Hash), int64(0)
	for i := 0; i < len(elements); i += 3 {
		when, ok := resp.ParseInt(elements[i+2])
		if !ok || when < 0 || when > latestField {
			in.fail("invalid field expiry time %q", elements[i+2])
		}
		rank := cmp.Or(when, latestField+1) // fields that never expire come last
		if rank < previous {
			in.fail("a hash whose fields are not in the order of their expiry")
		}
		previous = rank
		in.timedField(d, elements[i], elements[i+1], when, true)
	}
	return d.Object()
}

func (in *input) timedField(d *store.Dict, field, value []byte, when int64, inOrder bool) {
	if !d.Load(field, value, when, inOrder) {
		in.fail("duplicate hash fields")
	}
}

// appendTimedHash appends the fields of a hash table, one by one.
func (e *Encoder) appendTimedHash(b []byte, d *store.Dict) []byte {
	first := d.Next()
	b = binary.LittleEndian.AppendUint64(b, uint64(first))
	b = appendLength(b, uint64(d.Len()))
	for i := range d.Len() {
		when := d.TimeAt(i)
		if when != 0 {
			when -= first - 1
		}
		field, value := d.At(i)
		b = appendLength(b, uint64(when))
		b = e.appendString(b, []byte(field))
		b = e.appendString(b, value)
	}
	return b
}
