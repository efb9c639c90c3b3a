package store

import (
	"cmp"
	"iter"
	"math/bits"
	"slices"
)

// index finds the objects of one slot by their keys. A nil index is empty, and can be read.
//
// It is a hash table with open addressing whose size is a power of two, at most three quarters full. An object that does not fit where
// its hash says stands behind it, with no free place between.
type index struct {
	places []place
	size   int
}

type place struct {
	hash uint64
	o    *Object // nil: free
}

// leastPlaces is the size of the smallest table.
const leastPlaces = 4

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

// find also returns where the object stands, or else the free place where it would.
func find[K string | []byte](x *index, hash uint64, key K) (o *Object, at uint64) {
	mask := uint64(len(x.places) - 1)
	for at = hash & mask; ; at = (at + 1) & mask {
		p := &x.places[at]
		if p.o == nil || p.hash == hash && p.o.key == string(key) {
			return p.o, at
		}
	}
}

// put stores an object in place of that with the same key.
func (x *index) put(hash uint64, o *Object) {
	if 4*(x.size+1) > 3*len(x.places) {
		x.resize(max(leastPlaces, 2*len(x.places)))
	}
	old, at := find(x, hash, o.key)
	if old == nil {
		x.size++
	}
	x.places[at] = place{hash, o}
}

// reserve makes an empty index large enough for so many objects.
func (x *index) reserve(n int) {
	if n > 0 {
		x.places = make([]place, max(leastPlaces, 1<<bits.Len(uint(n*4/3))))
	}
}

func (x *index) resize(places int) {
	old := x.places
	x.places = make([]place, places)
	mask := uint64(len(x.places) - 1)
	for _, p := range old {
		if p.o == nil {
			continue
		}
		at := p.hash & mask
		for x.places[at].o != nil {
			at = (at + 1) & mask
		}
		x.places[at] = p
	}
}

// remove takes out an object that is there. Those behind it move up if they may.
func (x *index) remove(hash uint64, key string) {
	mask := uint64(len(x.places) - 1)
	_, free := find(x, hash, key)
	for at := free; ; {
		at = (at + 1) & mask
		p := x.places[at]
		if p.o == nil {
			break
		}
		if (at-p.hash)&mask >= (at-free)&mask { // its own place is not behind the free one
			x.places[free], free = p, at
		}
	}
	x.places[free] = place{}
	x.size--
	if x.size > 0 && 8*x.size < len(x.places) {
		x.resize(len(x.places) / 2)
	}
}

// all gives out the objects, in no order, with the hashes of their keys. The index must not change meanwhile.
func (x *index) all() iter.Seq2[uint64, *Object] {
	return func(yield func(uint64, *Object) bool) {
		if x == nil {
			return
		}
		for _, p := range x.places {
			if p.o != nil && !yield(p.hash, p.o) {
				return
			}
		}
	}
}

// ascend yields the objects from a position on, each with its position: its hash with the bits reversed. That order does not depend on
// the size of the table, and objects that want the same place are neighbours in it. The index must not change meanwhile.
func (x *index) ascend(from uint64) iter.Seq2[uint64, *Object] {
	return func(yield func(uint64, *Object) bool) {
		mask := uint64(len(x.places) - 1)
		shift := bits.LeadingZeros64(mask)
		var bucket []place
		for i := from >> shift; i <= mask; i++ {
			home := bits.Reverse64(i << shift)
			bucket = bucket[:0]
			for at := home; x.places[at].o != nil; at = (at + 1) & mask {
				if p := x.places[at]; p.hash&mask == home && bits.Reverse64(p.hash) >= from {
					bucket = append(bucket, p)
				}
			}
			slices.SortFunc(bucket, func(a, b place) int { return cmp.Compare(bits.Reverse64(a.hash), bits.Reverse64(b.hash)) })
			for _, p := range bucket {
				if !yield(bits.Reverse64(p.hash), p.o) {
					return
				}
			}
		}
	}
}

// next returns the first object at or after a place. The index must not be empty.
func (x *index) next(at int) *Object {
	for x.places[at].o == nil {
		at = (at + 1) % len(x.places)
	}
	return x.places[at].o
}
