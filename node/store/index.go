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
	buckets []bucket
	size    int
}

type bucket struct {
	hash uint64
	o    *Object // nil if the bucket is free
}

// minBuckets is the size of the smallest table.
const minBuckets = 4

func (x *index) len() int {
	if x == nil {
		return 0
	}
	return x.size
}

// get returns the object of a key, nil if there is none.
func (x *index) get(hash uint64, key []byte) *Object {
	if x == nil {
		return nil
	}
	o, _ := find(x, hash, key)
	return o
}

// find also returns the object's bucket, or else the free bucket where it would go.
func find[K string | []byte](x *index, hash uint64, key K) (o *Object, at uint64) {
	mask := uint64(len(x.buckets) - 1)
	for at = hash & mask; ; at = (at + 1) & mask {
		p := &x.buckets[at]
		if p.o == nil || p.hash == hash && p.o.key == string(key) {
			return p.o, at
		}
	}
}

// put stores an object, replacing the one with the same key.
func (x *index) put(hash uint64, o *Object) {
	if 4*(x.size+1) > 3*len(x.buckets) {
		x.resize(max(minBuckets, 2*len(x.buckets)))
	}
	old, at := find(x, hash, o.key)
	if old == nil {
		x.size++
	}
	x.buckets[at] = bucket{hash, o}
}

// reserve sizes an empty index for n objects.
func (x *index) reserve(n int) {
	if n > 0 {
		x.buckets = make([]bucket, max(minBuckets, 1<<bits.Len(uint(n*4/3))))
	}
}

func (x *index) resize(buckets int) {
	old := x.buckets
	x.buckets = make([]bucket, buckets)
	mask := uint64(len(x.buckets) - 1)
	for _, p := range old {
		if p.o == nil {
			continue
		}
		at := p.hash & mask
		for x.buckets[at].o != nil {
			at = (at + 1) & mask
		}
		x.buckets[at] = p
	}
}

// remove deletes an existing object, and shifts later ones back where possible.
func (x *index) remove(hash uint64, key string) {
	mask := uint64(len(x.buckets) - 1)
	_, free := find(x, hash, key)
	for at := free; ; {
		at = (at + 1) & mask
		p := x.buckets[at]
		if p.o == nil {
			break
		}
		if (at-p.hash)&mask >= (at-free)&mask { // its home bucket is not after the free one
			x.buckets[free], free = p, at
		}
	}
	x.buckets[free] = bucket{}
	x.size--
	if x.size > 0 && 8*x.size < len(x.buckets) {
		x.resize(len(x.buckets) / 2)
	}
}

// all yields the objects in no order, with the hashes of their keys. The index must not change meanwhile.
func (x *index) all() iter.Seq2[uint64, *Object] {
	return func(yield func(uint64, *Object) bool) {
		if x == nil {
			return
		}
		for _, p := range x.buckets {
			if p.o != nil && !yield(p.hash, p.o) {
				return
			}
		}
	}
}

// ascend yields the objects from a position on, each with its position: its hash with the bits reversed. That order does not depend on the
// size of the table, and objects with the same home bucket are adjacent in it. The index must not change meanwhile.
func (x *index) ascend(from uint64) iter.Seq2[uint64, *Object] {
	return func(yield func(uint64, *Object) bool) {
		mask := uint64(len(x.buckets) - 1)
		shift := bits.LeadingZeros64(mask)
		var group []bucket
		for i := from >> shift; i <= mask; i++ {
			home := bits.Reverse64(i << shift)
			group = group[:0]
			for at := home; x.buckets[at].o != nil; at = (at + 1) & mask {
				if p := x.buckets[at]; p.hash&mask == home && bits.Reverse64(p.hash) >= from {
					group = append(group, p)
				}
			}
			slices.SortFunc(group, func(a, b bucket) int { return cmp.Compare(bits.Reverse64(a.hash), bits.Reverse64(b.hash)) })
			for _, p := range group {
				if !yield(bits.Reverse64(p.hash), p.o) {
					return
				}
			}
		}
	}
}

// next returns the first object at or after a bucket. The index must not be empty.
func (x *index) next(at int) *Object {
	for x.buckets[at].o == nil {
		at = (at + 1) % len(x.buckets)
	}
	return x.buckets[at].o
}
