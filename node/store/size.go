package store

import (
	"math/bits"
	"strconv"

	"github.com/slotdiff/slotdiff/node/listpack"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// Bytes returns the memory that a key takes in Redis with jemalloc. It is exact for strings and packed encodings, and approximate
// otherwise. Mirrors object.c:kvobjAllocSize.
func (o *Object) Bytes() int64 {
	const head, timeBytes, longKey = 16, 8, 128
	n := head + 1 + textBytes(len(o.key))
	if o.expire != 0 || len(o.key) >= longKey {
		n += timeBytes
	}
	value := 0
	switch o.Kind {
	case String:
		switch o.stringEncoding() {
		case "embstr":
			n += max(textBytes(len(o.Str)), len(o.Str)+4)
		case "raw":
			if value = textBytes(len(o.Str)); value > 33 {
				value = allocated(value)
			}
		}
	case List:
		value = o.listBytes()
	case Set, Hash:
		value = o.Dict.bytes(o.Kind == Hash)
	case SortedSet:
		value = o.ZSet.bytes()
	case Stream:
		value = int(o.Stream.Bytes())
	}
	return int64(allocated(n) + value)
}

// textBytes returns the size of an sds string of n bytes, with its header and terminator. Mirrors sds.c:sdsReqSize.
func textBytes(n int) int {
	switch {
	case n < 1<<5:
		return n + 2
	case n < 1<<8:
		return n + 4
	case n < 1<<16:
		return n + 6
	}
	return n + 10
}

// allocated returns jemalloc's size class for n bytes. There are four classes per power of two.
func allocated(n int) int {
	unit := 16
	switch {
	case n <= 8:
		return 8
	case n > 128:
		unit = 1 << (bits.Len(uint(n-1)) - 3)
	}
	return (n + unit - 1) / unit * unit
}

const packedHead = 7 // a listpack's header and terminator

func (o *Object) listBytes() int {
	size := o.packedSize()
	if !o.list().quick {
		return size
	}
	const quicklist, node = 48, 48
	limit, most := DefaultLimits.list()
	if o.list().limits != nil {
		limit, most = o.list().limits.list()
	}
	nodes := max((size+limit-1)/limit, (o.Len()+most-1)/most, 1)
	return quicklist + nodes*(node+packedHead) + size - packedHead
}

// tableBytes returns the size of a hash table with the given number of entries, excluding their contents.
func tableBytes(entries int) int {
	const dict, entry, bucket, least = 56, 24, 8, 4
	buckets := least
	for buckets < entries {
		buckets *= 2
	}
	return dict + entries*entry + buckets*bucket
}

func (d *Dict) bytes(isHash bool) int {
	const timed = 24 // the extra header of a listpack whose fields can expire
	switch d.form {
	case ints:
		width := 2
		for _, name := range d.names[:min(1, len(d.names))] {
			width = max(width, intBytes(number(name)), intBytes(number(d.names[len(d.names)-1])))
		}
		return 8 + width*len(d.names)
	case table:
		n := tableBytes(len(d.names))
		for i, name := range d.names {
			n += textBytes(len(name))
			if isHash {
				n += textBytes(len(d.vals[i])) + 2
			}
		}
		return n
	}
	n := packedHead
	if d.times != nil {
		n += timed
	}
	for i, name := range d.names {
		n += listpack.Size([]byte(name))
		if isHash {
			n += listpack.Size(d.vals[i])
		}
		if d.times != nil {
			n += listpack.Size(strconv.AppendInt(nil, d.times[i], 10))
		}
	}
	return n
}

// intBytes returns the element width of an intset that contains n.
func intBytes(n int64) int {
	switch {
	case n == int64(int16(n)):
		return 2
	case n == int64(int32(n)):
		return 4
	}
	return 8
}

func (z *ZSet) bytes() int {
	if z.Packed() {
		n := packedHead
		for _, m := range z.members {
			n += listpack.Size([]byte(m.Member)) + listpack.Size(resp.FormatDouble(nil, m.Score))
		}
		return n
	}
	const skiplist, node, level = 728, 32, 5 // a node has 4/3 levels on average
	n := skiplist + tableBytes(len(z.members))
	for _, m := range z.members {
		n += allocated(node+textBytes(len(m.Member))+1) + level
	}
	return n
}

// BytesInSlot returns the memory that a slot's keys take in Redis; see [Object.Bytes].
func (db *DB) BytesInSlot(s uint16) (n int64) {
	for _, o := range db.slots[s].all() {
		n += o.Bytes()
	}
	return n
}

// Size returns the number of elements in a value, or the length of a string.
func (o *Object) Size() int {
	if o.Kind != String {
		return o.Len()
	}
	return len(o.Str)
}

// Places returns the number of buckets in the keyspace's hash tables.
func (db *DB) Places() int {
	n := 0
	for s := db.used.Next(0); s >= 0; s = db.used.Next(s + 1) {
		n += len(db.slots[s].buckets)
	}
	return n
}

// Values calls f for every value, in no order, expired or not.
func (db *DB) Values(f func(o *Object)) {
	for s := db.used.Next(0); s >= 0; s = db.used.Next(s + 1) {
		for _, o := range db.slots[s].all() {
			f(o)
		}
	}
}
