package store

import (
	"cmp"
	"iter"
	"math/bits"
	"slices"
)

// index finds the objects of one slot by their keys. A nil index is empty, and can be read.
//
// It is a hash table with linear probing. Its size is a power of two, and it is at most three quarters full.
type index struct {
	buckets buckets
	size    int
}

func (x *index) len() int {
	if x == nil {
		return 0
	}
	return x.size
}

// get returns the object of a key, nil if there is none.
func (x *index) get(hash uint32, key []byte) *Object {
	if x == nil {
		return nil
	}
	o, _ := find(x, hash, key)
	return o
}

// find also returns the object's bucket, or else the free bucket where it would go.
func find[K string | []byte](x *index, hash uint32, key K) (o *Object, at uint) {
	b := &x.buckets
	for at = b.home(hash); ; at = b.after(at) {
		if p := b.at(at); p.o == nil || p.hash == hash && p.o.key == string(key) {
			return p.o, at
		}
	}
}

// put stores an object, replacing the one with the same key.
func (x *index) put(hash uint32, o *Object) {
	if 4*(x.size+1) > 3*x.buckets.len() {
		x.grow()
	}
	old, at := find(x, hash, o.key)
	if old == nil {
		x.size++
	}
	x.buckets.set(at, bucket{hash, o})
}

// reserve sizes an empty index for n objects.
func (x *index) reserve(n int) {
	if n > 0 {
		x.buckets = newBuckets(max(minBuckets, 1<<bits.Len(uint(n*4/3))))
	}
}

// grow doubles the table. A large one keeps its memory.
func (x *index) grow() {
	b := &x.buckets
	n := b.len()
	if n < blockBuckets {
		x.resize(max(minBuckets, 2*n))
		return
	}
	// The objects before the first free bucket may have wrapped around, and are set aside. Each other object then lands no later than its
	// old position, in one half or the other, so it never passes a bucket that has yet to be vacated.
	var leading []bucket
	at := uint(0)
	for ; b.at(at).o != nil; at++ {
		leading = append(leading, b.take(at))
	}
	b.double()
	for ; at < uint(n); at++ {
		if b.at(at).o != nil {
			b.place(b.take(at))
		}
	}
	for _, p := range leading {
		b.place(p)
	}
}

// resize moves the objects to n new buckets.
func (x *index) resize(n int) {
	b := newBuckets(n)
	for hash, o := range x.all() {
		b.place(bucket{hash, o})
	}
	x.buckets = b
}

// remove deletes an existing object, and shifts later ones back where possible.
func (x *index) remove(hash uint32, key string) {
	b := &x.buckets
	_, free := find(x, hash, key)
	for at := b.after(free); b.at(at).o != nil; at = b.after(at) {
		if p := b.at(at); (at-b.home(p.hash))&b.mask >= (at-free)&b.mask { // its home bucket is not after the free one
			b.set(free, p)
			free = at
		}
	}
	b.set(free, bucket{})
	x.size--
	if x.size > 0 && 8*x.size < b.len() {
		x.resize(b.len() / 2)
	}
}

// all yields the objects in no order, with the hashes of their keys. The index must not change meanwhile.
func (x *index) all() iter.Seq2[uint32, *Object] {
	return func(yield func(uint32, *Object) bool) {
		if x == nil {
			return
		}
		for at := range uint(x.buckets.len()) {
			if p := x.buckets.at(at); p.o != nil && !yield(p.hash, p.o) {
				return
			}
		}
	}
}

// position is the bucket's hash with the bits reversed, in the upper half.
func (p bucket) position() uint64 { return bits.Reverse64(uint64(p.hash)) }

// ascend yields the objects from a position on, each with its [bucket.position]. That order does not depend on the size of the table, and
// objects with the same home bucket are adjacent in it. The index must not change meanwhile.
func (x *index) ascend(from uint64) iter.Seq2[uint64, *Object] {
	return func(yield func(uint64, *Object) bool) {
		b := &x.buckets
		shift := bits.LeadingZeros64(uint64(b.mask))
		var sameHome []bucket
		for i := from >> shift; i <= uint64(b.mask); i++ {
			home := uint(bits.Reverse64(i << shift))
			sameHome = sameHome[:0]
			for at := home; b.at(at).o != nil; at = b.after(at) {
				if p := b.at(at); b.home(p.hash) == home && p.position() >= from {
					sameHome = append(sameHome, p)
				}
			}
			slices.SortFunc(sameHome, func(p, q bucket) int { return cmp.Compare(p.position(), q.position()) })
			for _, p := range sameHome {
				if !yield(p.position(), p.o) {
					return
				}
			}
		}
	}
}

// next returns the first object at or after a bucket. The index must not be empty.
func (x *index) next(at uint) *Object {
	for x.buckets.at(at).o == nil {
		at = x.buckets.after(at)
	}
	return x.buckets.at(at).o
}
