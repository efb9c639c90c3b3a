package store

import (
	"cmp"
	"encoding/binary"
	"iter"
	"math"
	"math/bits"
	"slices"
	"sort"
	"strings"
)

// Scored is a member of a sorted set.
type Scored struct {
	Member string
	Score  float64 // never NaN
}

// Compare orders members as a sorted set does.
func (a Scored) Compare(b Scored) int {
	if a.Score != b.Score {
		return cmp.Compare(a.Score, b.Score)
	}
	return strings.Compare(a.Member, b.Member)
}

func (a Scored) before(b Scored) bool {
	return a.Score < b.Score || a.Score == b.Score && a.Member < b.Member
}

// ZSet is a sorted set. Members are ordered by score, and then by their bytes.
//
// Its members are in a page, in that order, unless it is a skiplist, is being loaded, or is too large for one.
type ZSet Object

// NewSortedSet returns an empty sorted set, encoded for about size members of which the first has the given length. Mirrors
// t_zset.c:zsetTypeCreate.
func (db *DB) NewSortedSet(size, length int) *Object {
	const usualScore = 2 // the bytes of a small integer
	z := &ZSet{Kind: SortedSet, form: packed, body: db.small}
	if size > db.Limits.ZSetEntries || length > db.Limits.ZSetValue {
		z.convertToSkiplist()
		z.body.zset.reserve(size)
	}
	z.Object().reserve(size * cost(pairSize(length, usualScore)))
	return z.Object()
}

// NewSortedSetOf returns a sorted set of distinct members, which is a listpack if they fit the limits. Mirrors
// t_zset.c:zsetConvertToListpackIfNeeded.
func (db *DB) NewSortedSetOf(members []Scored) *ZSet {
	z := &ZSet{Kind: SortedSet, body: db.small}
	z.fill(members)
	return z
}

// fill replaces the members, and chooses the encoding anew.
func (z *ZSet) fill(members []Scored) {
	l := z.body.limits
	z.form, z.body, z.Str = packed, &body{limits: l}, nil
	if len(members) > l.ZSetEntries || slices.ContainsFunc(members, func(m Scored) bool { return len(m.Member) > l.ZSetValue }) {
		z.convertToSkiplist()
		z.body.zset.reserve(len(members))
	}
	for _, m := range members {
		z.add(m)
	}
}

// NewLarge returns an empty skiplist that is in no keyspace.
func NewLarge() *ZSet { return &ZSet{Kind: SortedSet, form: table, body: &body{zset: newWideZSet()}} }

// Object returns the value that z is.
func (z *ZSet) Object() *Object { return (*Object)(z) }

func (z *ZSet) page() page { return z.Object().page() }

// Expect converts the encoding, if necessary, before size members are added. Mirrors t_zset.c:zsetTypeMaybeConvert.
func (z *ZSet) Expect(size int) {
	if size > z.body.limits.ZSetEntries {
		z.convertToSkiplist()
	}
}

// Undecided marks a set of [NewLarge] as a listpack if it fits the limits of the keyspace that it is later stored in.
func (z *ZSet) Undecided() *ZSet {
	z.undecided = true
	return z
}

// Unpack converts to a skiplist permanently, as Redis does with a set that SORT reads (sort.c:sortCommandGeneric).
func (z *ZSet) Unpack() { z.convertToSkiplist() }

func (z *ZSet) convertToSkiplist() {
	z.form = table
	z.widen()
}

// Packed reports whether the set is in a listpack.
func (z *ZSet) Packed() bool { return z.form != table }

// widen moves the members out of their page, if they are in one.
func (z *ZSet) widen() *wideZSet {
	if z.body.zset == nil {
		w := newWideZSet()
		for i := range z.Len() {
			w.add(z.At(i))
		}
		z.Str, z.body = nil, &body{limits: z.body.limits, zset: w}
	}
	return z.body.zset
}

// narrow moves the members into a page, if they fit one.
func (z *ZSet) narrow() {
	var buf [8]byte
	members := z.All()
	pair := func(i int) (string, []byte) { return members[i].Member, packScore(&buf, members[i].Score) }
	if p, fits := pageOfPairs(len(members), pair); fits {
		z.Str, z.body = p, &body{limits: z.body.limits}
	}
}

// packScore returns a score as a page holds it: big-endian, without the zeros at the end, of which round numbers have many.
func packScore(buf *[8]byte, score float64) []byte {
	n := math.Float64bits(score)
	binary.BigEndian.PutUint64(buf[:], n)
	return buf[:len(buf)-bits.TrailingZeros64(n)/8]
}

func unpackScore(b []byte) float64 {
	n := uint64(0)
	for i, c := range b {
		n |= uint64(c) << (56 - 8*i)
	}
	return math.Float64frombits(n)
}

// Len returns the number of members.
func (z *ZSet) Len() int {
	if w := z.body.zset; w != nil {
		return len(w.members)
	}
	return z.page().len()
}

// find returns the position of a member in the page or the wideZSet, or -1, and its score.
func (z *ZSet) find(member string) (int, float64) {
	if w := z.body.zset; w != nil {
		if i, ok := w.index[member]; ok {
			return i, w.members[i].Score
		}
	} else if i := z.page().findPair(member); i >= 0 {
		return i, z.At(i).Score
	}
	return -1, 0
}

// Score returns the score of a member.
func (z *ZSet) Score(member []byte) (float64, bool) {
	i, score := z.find(view(member))
	return score, i >= 0
}

// Set gives a member its score, and adds a copy of it if it is new.
func (z *ZSet) Set(member []byte, score float64) {
	i, old := z.find(view(member))
	if i >= 0 && old == score {
		return // even if one of them is -0
	}
	switch {
	case i < 0:
		z.expectMember(len(member))
	case z.body.zset != nil:
		z.body.zset.move(i, z.stored(score))
		return
	default:
		z.Object().edit().delete(i)
	}
	if !z.addToPage(Scored{view(member), score}) {
		z.widen().add(Scored{string(member), z.stored(score)})
	}
}

// Add is [ZSet.Set] for a member that is known to be new. It may keep the member's bytes.
func (z *ZSet) Add(m Scored) {
	z.expectMember(len(m.Member))
	z.add(m)
}

// expectMember converts the encoding, if necessary, before a member of a length is added.
func (z *ZSet) expectMember(length int) {
	if l := z.body.limits; l != nil && (length > l.ZSetValue || z.Len() >= l.ZSetEntries) {
		z.convertToSkiplist()
	}
}

// stored returns a score as the encoding keeps it. A listpack keeps integral scores as integers, which have no -0 (t_zset.c:zzlInsertAt).
func (z *ZSet) stored(score float64) float64 {
	if score == 0 && z.Packed() {
		return 0
	}
	return score
}

// add is [ZSet.Add] without a change of the encoding.
func (z *ZSet) add(m Scored) {
	if !z.addToPage(m) {
		z.widen().add(Scored{m.Member, z.stored(m.Score)})
	}
}

// addToPage adds a copy of a new member, and reports whether the set has a page that it fits.
func (z *ZSet) addToPage(m Scored) bool {
	var buf [8]byte
	return z.body.zset == nil && z.Object().edit().insertPair(z.Rank(m.before), m.Member, packScore(&buf, z.stored(m.Score)))
}

// Delete removes a member and reports whether it was there.
func (z *ZSet) Delete(member string) bool {
	i, _ := z.find(member)
	switch {
	case i < 0:
		return false
	case z.body.zset != nil:
		z.body.zset.delete(i)
	default:
		z.Object().edit().delete(i)
	}
	return true
}

// longest is the length of the longest member, in bytes.
func (z *ZSet) longest() int {
	n := 0
	for m := range z.Range(0, z.Len()) {
		n = max(n, len(m.Member))
	}
	return n
}

// At returns the member of a rank, which must be in range.
func (z *ZSet) At(rank int) Scored {
	if w := z.body.zset; w != nil {
		s, _ := w.order.GetAt(rank)
		return s
	}
	member, score := z.page().pair(rank)
	return Scored{member, unpackScore(score)}
}

// All returns the members in order.
func (z *ZSet) All() []Scored {
	return slices.AppendSeq(make([]Scored, 0, z.Len()), z.Range(0, z.Len()))
}

// Range yields the members of the ranks [from, to), which must be in range. The set must not change meanwhile.
func (z *ZSet) Range(from, to int) iter.Seq[Scored] {
	return func(yield func(Scored) bool) {
		if left := to - from; left > 0 && z.body.zset != nil {
			z.body.zset.order.Ascend(z.At(from), func(s Scored) bool { left--; return yield(s) && left > 0 })
			return
		}
		for i := from; i < to; i++ {
			if !yield(z.At(i)) {
				return
			}
		}
	}
}

// Backward yields the members from the highest to the lowest. The set must not change meanwhile.
func (z *ZSet) Backward() iter.Seq[Scored] {
	return func(yield func(Scored) bool) {
		if w := z.body.zset; w != nil {
			w.order.Reverse(yield)
			return
		}
		for i := z.Len() - 1; i >= 0; i-- {
			if !yield(z.At(i)) {
				return
			}
		}
	}
}

// From yields the members that have at least a score, in order. The set must not change meanwhile.
func (z *ZSet) From(score float64) iter.Seq[Scored] {
	return func(yield func(Scored) bool) {
		if w := z.body.zset; w != nil {
			w.order.Ascend(Scored{Score: score}, yield)
			return
		}
		z.Range(z.Rank(func(s Scored) bool { return s.Score >= score }), z.Len())(yield)
	}
}

// Rank returns how many members come before the first one for which reached is
// true; reached must not turn false again along the order.
func (z *ZSet) Rank(reached func(s Scored) bool) int {
	return sort.Search(z.Len(), func(i int) bool { return reached(z.At(i)) })
}
