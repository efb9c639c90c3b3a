package store

import (
	"iter"

	"github.com/tidwall/btree"
)

// Scored is a member of a sorted set.
type Scored struct {
	Member string
	Score  float64 // never NaN
}

// ZSet is a sorted set: members in the order of their scores, those of equal
// score in the order of their bytes. The zero ZSet is not usable; use NewZSet.
type ZSet struct {
	limits       *Limits // nil until it is in a keyspace
	large        bool    // Redis would use a skiplist; set once the listpack limits have been exceeded
	undecided    bool    // see Undecided
	loadedPacked bool    // see [Object.AsListpack]
	members      []Scored
	index        map[string]int // each member's position
	order        *btree.BTreeG[Scored]
}

// NewZSet returns an empty sorted set.
func NewZSet() *ZSet {
	return &ZSet{
		index: map[string]int{},
		order: btree.NewBTreeGOptions(func(a, b Scored) bool {
			return a.Score < b.Score || a.Score == b.Score && a.Member < b.Member
		}, btree.Options{NoLocks: true}),
	}
}

// NewSortedSet returns an empty sorted set, encoded for about size members of which the first has the given length. Mirrors
// t_zset.c:zsetTypeCreate.
func (db *DB) NewSortedSet(size, length int) *Object {
	z := NewZSet()
	z.limits = db.Limits
	z.large = size > z.limits.ZSetEntries || length > z.limits.ZSetValue
	return &Object{Kind: SortedSet, ZSet: z}
}

// Expect converts the encoding, if necessary, before size members are added. Mirrors t_zset.c:zsetTypeMaybeConvert.
func (z *ZSet) Expect(size int) { z.large = z.large || size > z.limits.ZSetEntries }

// NewLarge is NewZSet for the result of a set operation, which Redis builds outside of a listpack.
func NewLarge() *ZSet {
	z := NewZSet()
	z.large = true
	return z
}

// Undecided marks a loaded set as a listpack if it fits the limits of the keyspace that it is later stored in.
func (z *ZSet) Undecided() *ZSet {
	z.undecided = true
	return z
}

// StoredBy returns z as it is after being stored: a listpack if it fits the limits. Mirrors t_zset.c:zsetConvertToListpackIfNeeded.
func (z *ZSet) StoredBy(l *Limits) *ZSet {
	out := NewZSet()
	out.limits, out.large = l, z.Len() > l.ZSetEntries || z.longest() > l.ZSetValue
	for _, m := range z.All() {
		out.Set(m.Member, m.Score)
	}
	return out
}

// Unpack converts to a skiplist permanently, as Redis does with a set that SORT reads (sort.c:sortCommandGeneric).
func (z *ZSet) Unpack() { z.large = true }

// Packed reports whether the set is in a listpack.
func (z *ZSet) Packed() bool { return !z.large }

// Len returns the number of members.
func (z *ZSet) Len() int { return len(z.members) }

// Score returns the score of a member.
func (z *ZSet) Score(member string) (float64, bool) {
	if i, ok := z.index[member]; ok {
		return z.members[i].Score, true
	}
	return 0, false
}

// Set gives a member its score and adds it if it is new.
func (z *ZSet) Set(member string, score float64) {
	i, ok := z.index[member]
	if ok && z.members[i].Score == score {
		return // even if one of them is -0
	}
	if l := z.limits; !ok && l != nil {
		z.large = z.large || len(member) > l.ZSetValue || len(z.members) >= l.ZSetEntries
	}
	if score == 0 && !z.large {
		score = 0 // a listpack keeps integral scores as integers, which have no -0 (t_zset.c:zzlInsertAt)
	}
	if ok {
		z.order.Delete(z.members[i])
		z.members[i].Score = score
	} else {
		z.index[member] = len(z.members)
		z.members = append(z.members, Scored{member, score})
	}
	z.order.Set(Scored{member, score})
}

// Delete removes a member and reports whether it was there.
func (z *ZSet) Delete(member string) bool {
	i, ok := z.index[member]
	if !ok {
		return false
	}
	z.order.Delete(z.members[i])
	delete(z.index, member)
	last := len(z.members) - 1
	if i < last { // the last member takes its position
		z.members[i] = z.members[last]
		z.index[z.members[i].Member] = i
	}
	z.members[last] = Scored{}
	z.members = z.members[:last]
	return true
}

// longest is the length of the longest member, in bytes.
func (z *ZSet) longest() int {
	n := 0
	for _, m := range z.members {
		n = max(n, len(m.Member))
	}
	return n
}

// At returns the member of a rank, which must be in range.
func (z *ZSet) At(rank int) Scored {
	s, _ := z.order.GetAt(rank)
	return s
}

// All returns the members in order.
func (z *ZSet) All() []Scored { return z.order.Items() }

// Range yields the members of the ranks [from, to), which must be in range. The set must not change meanwhile.
func (z *ZSet) Range(from, to int) iter.Seq[Scored] {
	return func(yield func(Scored) bool) {
		if left := to - from; left > 0 {
			z.order.Ascend(z.At(from), func(s Scored) bool { left--; return yield(s) && left > 0 })
		}
	}
}

// Rank returns how many members come before the first one for which reached is
// true; reached must not turn false again along the order.
func (z *ZSet) Rank(reached func(s Scored) bool) int {
	lo, hi := 0, z.Len()
	for lo < hi {
		if mid := (lo + hi) / 2; reached(z.At(mid)) {
			hi = mid
		} else {
			lo = mid + 1
		}
	}
	return lo
}
