package store

import (
	"math/bits"
	"strconv"

	"github.com/slotdiff/slotdiff/node/listpack"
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
		value = o.Dict().bytes()
	case SortedSet:
		value = o.ZSet().bytes()
	case Stream:
		value = int(o.Stream().Bytes())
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
	if o.form != table {
		return size
	}
	const quicklist, node = 48, 48
	limit, most := DefaultLimits.list()
	if o.body.limits != nil {
		limit, most = o.body.limits.list()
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

// entryBytes returns what the name and the value of a hash table's entry take.
func (d *Dict) entryBytes(name string, val []byte) int {
	if d.Kind == Hash {
		return textBytes(len(name)) + textBytes(len(val)) + 2
	}
	return textBytes(len(name))
}

func (d *Dict) bytes() int {
	switch d.form {
	case ints:
		width := 2
		if d.Len() > 0 {
			width = max(intBytes(number(d.name(0))), intBytes(number(d.name(d.Len()-1))))
		}
		return 8 + width*d.Len()
	case table:
		return tableBytes(d.Len()) + d.body.dict.entryBytes
	}
	return d.page().packedSize(d.listpackBytes)
}

func (d *Dict) listpackBytes() int {
	const timed = 24 // the extra header of a listpack whose fields can expire
	var buf [20]byte
	n := packedHead
	if d.timed() {
		n += timed
	}
	for i := range d.Len() {
		name, val := d.At(i)
		n += listpack.Size([]byte(name))
		if d.Kind == Hash {
			n += listpack.Size(val)
		}
		if d.timed() {
			n += listpack.Size(strconv.AppendInt(buf[:0], d.TimeAt(i), 10))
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
		return z.page().packedSize(z.listpackBytes)
	}
	const skiplist = 728
	return skiplist + tableBytes(z.Len()) + z.body.zset.nodeBytes
}

func (z *ZSet) listpackBytes() int {
	var buf [40]byte
	n := packedHead
	for m := range z.Range(0, z.Len()) {
		n += listpack.Size([]byte(m.Member)) + len(listpack.AppendScore(buf[:0], m.Score))
	}
	return n
}

// nodeBytes returns the size of a member's node in a skiplist.
func nodeBytes(member string) int {
	const node, level = 32, 5 // a node has 4/3 levels on average
	return allocated(node+textBytes(len(member))+1) + level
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
func (db *DB) Places() int { return db.census.buckets }

// Values calls f for every value, in no order, expired or not.
func (db *DB) Values(f func(o *Object)) {
	for s := db.used.Next(0); s >= 0; s = db.used.Next(s + 1) {
		for _, o := range db.slots[s].all() {
			f(o)
		}
	}
}
