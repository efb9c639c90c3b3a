package store

import "unsafe"

// buckets is the array of an [index]. A long one consists of blocks, so that it can double without leaving its old memory to the garbage
// collector.
type buckets struct {
	first []group  // the first block, which may be short
	rest  []*block // the others
	mask  uint     // the length, less one
}

type bucket struct {
	hash uint32
	o    *Object // nil if the bucket is free
}

// group stores adjacent buckets without padding.
type group struct {
	hashes  [minBuckets]uint32
	objects [minBuckets]*Object
}

type block [blockBuckets / minBuckets]group

const (
	// minBuckets is the length of the shortest array.
	minBuckets = 4
	// blockBuckets makes a block large enough for pages of its own, which it fills exactly.
	blockBuckets = 4096
	bucketBytes  = int64(unsafe.Sizeof(group{})) / minBuckets
)

// newBuckets returns n free buckets. n is a power of two, and at least minBuckets.
func newBuckets(n int) buckets {
	b := buckets{first: make([]group, min(n, blockBuckets)/minBuckets), mask: uint(min(n, blockBuckets) - 1)}
	for b.len() < n {
		b.double()
	}
	return b
}

// double appends as many free buckets as there are. The first block must be complete.
func (b *buckets) double() {
	for range b.len() / blockBuckets {
		b.rest = append(b.rest, new(block))
	}
	b.mask = 2*b.mask + 1
}

func (b *buckets) len() int { return len(b.first)*minBuckets + len(b.rest)*blockBuckets }

// home returns the position at which the search for a hash begins.
func (b *buckets) home(hash uint32) uint { return uint(hash) & b.mask }

// after returns the next position. The first follows the last.
func (b *buckets) after(i uint) uint { return (i + 1) & b.mask }

func (b *buckets) groupOf(i uint) *group {
	if i < blockBuckets {
		return &b.first[i/minBuckets]
	}
	return &b.rest[i/blockBuckets-1][i%blockBuckets/minBuckets]
}

func (b *buckets) at(i uint) bucket {
	g := b.groupOf(i)
	return bucket{g.hashes[i%minBuckets], g.objects[i%minBuckets]}
}

func (b *buckets) set(i uint, p bucket) {
	g := b.groupOf(i)
	g.hashes[i%minBuckets], g.objects[i%minBuckets] = p.hash, p.o
}

// take frees a bucket and returns what it held.
func (b *buckets) take(i uint) bucket {
	p := b.at(i)
	b.set(i, bucket{})
	return p
}

// place fills the first free bucket from the home of p on.
func (b *buckets) place(p bucket) {
	i := b.home(p.hash)
	for b.at(i).o != nil {
		i = b.after(i)
	}
	b.set(i, p)
}
