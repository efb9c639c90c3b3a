package store

import (
	"math"
	"math/bits"
	"unsafe"
)

// Histogram counts values by the length in bits of their size.
type Histogram [65]int

// Sizes has a histogram of [Object.Size] for each kind. As in Redis, the sizes of streams are not tracked: all count as empty.
type Sizes [Stream + 1]Histogram

// census has the statistics that the DB updates with every change, so that INFO does not visit every key.
type census struct {
	sizes Sizes
	// expiryHigh and expiryLow are the sums of the upper and lower 32 bits of all expiry times. One sum would overflow.
	expiryHigh, expiryLow int64
	// buckets is the size of all indexes.
	buckets int
	// last is the object that was found or stored last, or nil. It is in the DB. It saves Resized a lookup.
	last *Object
}

func (o *Object) sizeBin() uint8 {
	if o.Kind == Stream {
		return 0
	}
	return uint8(bits.Len(uint(o.Size())))
}

// add counts an object that enters the DB.
func (c *census) add(o *Object) {
	o.bin = o.sizeBin()
	c.sizes[o.Kind][o.bin]++
	c.addExpiry(o.expire, 1)
	c.last = o
}

// remove undoes add.
func (c *census) remove(o *Object) {
	c.sizes[o.Kind][o.bin]--
	c.addExpiry(o.expire, -1)
	c.last = nil
}

func (c *census) addExpiry(expire, times int64) {
	c.expiryHigh += times * (expire >> 32)
	c.expiryLow += times * (expire & math.MaxUint32)
}

// Resized must be called after the value of a key was changed in place. The key need not exist.
func (db *DB) Resized(key []byte) {
	o := db.census.last
	if o == nil || o.key != string(key) {
		if o = db.find(key); o == nil {
			return
		}
	}
	if bin := o.sizeBin(); bin != o.bin {
		db.census.sizes[o.Kind][o.bin]--
		db.census.sizes[o.Kind][bin]++
		o.bin = bin
	}
}

// Sizes returns the histograms of all values, expired or not.
func (db *DB) Sizes() *Sizes { return &db.census.sizes }

// CountSizes computes [DB.Sizes] by visiting every key.
func (db *DB) CountSizes() *Sizes {
	var s Sizes
	db.Values(func(o *Object) { s[o.Kind][o.sizeBin()]++ })
	return &s
}

// Expiry returns the mean time to live of the keys that will expire, in ms, and the number of keys that have expired but are still there.
func (db *DB) Expiry(now int64) (meanTTL int64, overdue int) {
	sum := census{expiryHigh: db.census.expiryHigh, expiryLow: db.census.expiryLow}
	db.expires.Scan(func(o *Object) bool {
		if !o.expired(now) {
			return false
		}
		sum.addExpiry(o.expire, -1)
		overdue++
		return true
	})
	n := int64(db.expires.Len() - overdue)
	if n == 0 {
		return 0, overdue
	}
	return sum.expiryHigh/n<<32 + (sum.expiryHigh%n<<32+sum.expiryLow)/n - now, overdue
}

// IndexBytes returns the memory of the hash tables that find keys, and of the entries in the index of expiry times.
func (db *DB) IndexBytes() (keys, expires int64) {
	return int64(db.Places()) * bucketBytes, int64(db.Expires()) * int64(unsafe.Sizeof(&Object{}))
}
