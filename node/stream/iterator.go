package stream

import "github.com/slotdiff/slotdiff/node/listpack"

// Iterator iterates over entries. The stream must not change meanwhile.
type Iterator struct {
	ID     ID
	Fields int // the number of fields in the current entry; Pair returns them

	s        *Stream
	from, to ID
	reverse  bool
	deleted  bool // include deleted entries

	index   int // the current node
	at      int // the offset of the next entry, or in reverse the end of the previous one; zero at a new node
	flagsAt int
	pairAt  int
	fieldAt int // the offset in the node's master fields; zero if the entry has its own
}

// Range returns an iterator over the IDs in [from, to], in either direction. Mirrors t_stream.c:streamIteratorStart.
func (s *Stream) Range(from, to ID, reverse bool) Iterator {
	it := Iterator{s: s, from: from, to: to, reverse: reverse}
	if reverse {
		it.index = s.find(to)
	} else {
		it.index = max(s.find(from), 0)
	}
	return it
}

// Next advances to the next entry. It returns false at the end.
func (it *Iterator) Next() bool {
	for it.index >= 0 && it.index < len(it.s.nodes) {
		n := it.s.nodes[it.index]
		first, fields := n.fields()
		if it.at == 0 {
			it.at = listpack.Tail(n.lp)
			if !it.reverse {
				it.at = n.begin()
			}
		}
		begin := it.at
		switch {
		case !it.reverse && listpack.Last(n.lp, it.at):
			it.index, it.at = it.index+1, 0
			continue
		case it.reverse:
			if begin = n.entryBefore(it.at); begin == 0 {
				it.index, it.at = it.index-1, 0
				continue
			}
			it.at = begin
		}
		flags, at := listpack.At(n.lp, begin)
		ms, at := listpack.At(n.lp, at)
		seq, at := listpack.At(n.lp, at)
		it.ID, it.flagsAt = ID{n.id.MS + uint64(ms.Int), n.id.Seq + uint64(seq.Int)}, begin
		it.Fields, it.fieldAt = fields, first
		words := fields
		if flags.Int&sameFields == 0 {
			var own listpack.Element
			own, at = listpack.At(n.lp, at)
			it.Fields, it.fieldAt = int(own.Int), 0
			words = 2 * it.Fields
		}
		it.pairAt = at
		if !it.reverse {
			it.at = skip(n.lp, at, words+1)
		}
		switch {
		case it.reverse && it.ID.Compare(it.from) < 0, !it.reverse && it.ID.Compare(it.to) > 0:
			it.index = -1
			return false
		case it.reverse && it.ID.Compare(it.to) > 0, !it.reverse && it.ID.Compare(it.from) < 0:
		case flags.Int&deletedEntry == 0 || it.deleted:
			return true
		}
	}
	return false
}

// Pair returns the entry's next field and value. It may be called Fields times.
func (it *Iterator) Pair() (field, value listpack.Element) {
	lp := it.s.nodes[it.index].lp
	if it.fieldAt != 0 {
		field, it.fieldAt = listpack.At(lp, it.fieldAt)
	} else {
		field, it.pairAt = listpack.At(lp, it.pairAt)
	}
	value, it.pairAt = listpack.At(lp, it.pairAt)
	return field, value
}

// skip returns the offset that is the given number of elements after at.
func skip(lp []byte, at, elements int) int {
	for range elements {
		_, at = listpack.At(lp, at)
	}
	return at
}

// begin returns the offset of the first entry, which follows the master fields and a zero.
func (n *node) begin() int {
	at, count := n.fields()
	return skip(n.lp, at, count+1)
}

// entryBefore returns the offset of the entry that ends at end, or 0 if there is none. An entry's last element is the number of its other
// elements; after the master fields it is zero.
func (n *node) entryBefore(end int) int {
	at := listpack.Before(n.lp, end)
	count := n.int(at)
	if count == 0 {
		return 0
	}
	for range count {
		at = listpack.Before(n.lp, at)
	}
	return at
}
