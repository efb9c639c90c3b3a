// Package stream is the value of a stream: its entries, and the groups and producers that know them. Entries are kept as Redis keeps
// them, in nodes that are listpacks, since clients see where a node ends: trimming with ~ removes whole ones.
//
// It knows no commands, keys or clients. Time is an argument, in ms of Unix time.
//
// This package is an implementation detail of slotdiff and is not meant for import.
package stream

import (
	"math"
	"slices"

	"github.com/slotdiff/slotdiff/node/listpack"
)

// Stream is the value. The zero Stream is empty; its limits of idempotence are up to the caller. Its fields are set by their owner
// when it is loaded, and by the methods later.
type Stream struct {
	Length     uint64
	First      ID     // of the entries that are there, 0-0: none
	Last       ID     // the highest that ever was
	MaxDeleted ID     // the highest that was deleted by name
	Added      uint64 // how many entries there ever were

	Groups map[string]*Group
	Idempotence

	nodes []*node // none is without entries
}

// node holds some entries that follow each other. Its listpack begins with how many entries there are, how many are deleted, and the
// fields of the first one, which later ones with the same fields do not repeat.
type node struct {
	id     ID // of the first entry that it had
	lp     []byte
	shared bool // a clone has the same listpack
}

// own returns the listpack to change.
func (n *node) own() []byte {
	if n.shared {
		n.lp, n.shared = slices.Clone(n.lp), false
	}
	return n.lp
}

// Flags of an entry.
const (
	deletedEntry = 1
	sameFields   = 2
)

// Limits say when a node is full: stream-node-max-bytes and stream-node-max-entries, 0: no limit.
type Limits struct{ NodeBytes, NodeEntries int64 }

// DefaultLimits are those of a Redis without a configuration file.
var DefaultLimits = Limits{NodeBytes: 4096, NodeEntries: 100}

// MaxBytes bounds what one entry has, in bytes (STREAM_LISTPACK_MAX_SIZE).
const MaxBytes = 1 << 30

// Append adds an entry whose ID is higher than Last; words are its fields and values in turn.
// Mirrors t_stream.c:streamAppendItem.
func (s *Stream) Append(id ID, words [][]byte, l Limits) {
	if id.Compare(s.Last) <= 0 {
		panic("stream: IDs fall")
	}
	size := int64(0)
	for _, w := range words {
		size += int64(len(w))
	}
	var n *node
	if len(s.nodes) > 0 {
		n = s.nodes[len(s.nodes)-1]
		if n.full(size, l) {
			n.lp = slices.Clip(n.lp)
			n = nil
		}
	}
	flags := int64(0)
	if n == nil {
		n = &node{id: id, lp: newNode(words)}
		s.nodes = append(s.nodes, n)
		flags = sameFields
	} else {
		n.lp = replaceInt(n.own(), listpack.Head, n.int(listpack.Head)+1)
		if n.hasFields(words) {
			flags = sameFields
		}
	}
	b := listpack.Open(n.lp)
	b = listpack.AppendInt(b, flags)
	b = listpack.AppendInt(b, int64(id.MS-n.id.MS))
	b = listpack.AppendInt(b, int64(id.Seq-n.id.Seq))
	elements := 3 + len(words)/2
	if flags&sameFields == 0 {
		b = listpack.AppendInt(b, int64(len(words)/2))
		elements += 1 + len(words)/2
	}
	for i := 0; i < len(words); i += 2 {
		if flags&sameFields == 0 {
			b = listpack.Append(b, words[i])
		}
		b = listpack.Append(b, words[i+1])
	}
	n.lp = listpack.Close(listpack.AppendInt(b, int64(elements)), elements+1)
	s.Length++
	s.Added++
	s.Last = id
	if s.Length == 1 {
		s.First = id
	}
}

// newNode is a listpack with the fields of its first entry, and without any. Its count is already that of the entry to come.
func newNode(words [][]byte) []byte {
	b := listpack.Open(nil)
	b = listpack.AppendInt(b, 1)
	b = listpack.AppendInt(b, 0)
	b = listpack.AppendInt(b, int64(len(words)/2))
	for i := 0; i < len(words); i += 2 {
		b = listpack.Append(b, words[i])
	}
	return listpack.Close(listpack.AppendInt(b, 0), 4+len(words)/2)
}

// full reports whether an entry of so many bytes begins a new node.
func (n *node) full(size int64, l Limits) bool {
	most := l.NodeBytes
	if most <= 0 || most > MaxBytes {
		most = MaxBytes
	}
	return int64(len(n.lp))+size >= most || l.NodeEntries != 0 && n.entries()+n.deleted() >= l.NodeEntries
}

// int is the integer at a place. An integer is never kept as a text.
func (n *node) int(at int) int64 {
	el, _ := listpack.At(n.lp, at)
	return el.Int
}

func (n *node) entries() int64 { return n.int(listpack.Head) }

func (n *node) deleted() int64 {
	_, at := listpack.At(n.lp, listpack.Head)
	return n.int(at)
}

// count changes how many entries there are and how many are deleted.
func (n *node) count(removed int64) {
	n.lp = replaceInt(n.own(), listpack.Head, n.entries()-removed)
	_, at := listpack.At(n.lp, listpack.Head)
	n.lp = replaceInt(n.lp, at, n.int(at)+removed)
}

// fields is the place of the first field, and how many there are.
func (n *node) fields() (at, count int) {
	_, at = listpack.At(n.lp, listpack.Head)
	_, at = listpack.At(n.lp, at)
	el, at := listpack.At(n.lp, at)
	return at, int(el.Int)
}

// hasFields reports whether an entry has the fields of the node's first one.
func (n *node) hasFields(words [][]byte) bool {
	at, count := n.fields()
	if count != len(words)/2 {
		return false
	}
	for i := range count {
		var el listpack.Element
		el, at = listpack.At(n.lp, at)
		if el.Text != nil && string(el.Text) != string(words[2*i]) {
			return false
		}
		if el.Text == nil {
			if n, ok := listpack.ParseInt(words[2*i]); !ok || n != el.Int {
				return false
			}
		}
	}
	return true
}

// replaceInt changes an integer, whose size may change with it.
func replaceInt(lp []byte, at int, value int64) []byte {
	var buf [16]byte
	el := listpack.AppendInt(buf[:0], value)
	_, next := listpack.At(lp, at)
	if len(el) == next-at {
		copy(lp[at:], el)
		return lp
	}
	return listpack.Resized(slices.Replace(lp, at, next, el...))
}

// find is the index of the last node whose first ID is not above id, -1: none.
func (s *Stream) find(id ID) int {
	i, found := slices.BinarySearchFunc(s.nodes, id, func(n *node, id ID) int { return n.id.Compare(id) })
	if found {
		return i
	}
	return i - 1
}

// Exists reports whether an entry is there.
func (s *Stream) Exists(id ID) bool {
	it := s.Range(id, id, false)
	return it.Next()
}

// Edge is the first or last ID that is there, deleted ones too unless they are to be passed over; without any it is the last or first one
// that could be. Mirrors t_stream.c:streamGetEdgeID.
func (s *Stream) Edge(first, deleted bool) ID {
	it := s.Range(ID{}, MaxID, !first)
	it.deleted = deleted
	switch {
	case it.Next():
		return it.ID
	case first:
		return MaxID
	}
	return ID{}
}

// Delete removes an entry and reports whether it was there. The owner of the stream then calls Shrunk.
// Mirrors t_stream.c:streamIteratorRemoveEntry.
func (s *Stream) Delete(id ID) bool {
	it := s.Range(id, id, false)
	if !it.Next() {
		return false
	}
	n := s.nodes[it.index]
	if n.entries() == 1 {
		s.nodes = slices.Delete(s.nodes, it.index, it.index+1)
	} else {
		lp := n.own()
		lp[it.flagsAt] |= deletedEntry // flags are one byte
		n.count(1)
	}
	s.Length--
	return true
}

// Deleted notes an entry that Delete removed by name, and which no longer may be the first.
func (s *Stream) Deleted(id ID) {
	if id.Compare(s.MaxDeleted) > 0 {
		s.MaxDeleted = id
	}
	s.shrunk(id == s.First)
}

// shrunk sets First after entries went.
func (s *Stream) shrunk(atFront bool) {
	if s.Length == 0 {
		s.First = ID{}
	} else if atFront {
		s.First = s.Edge(true, false)
	}
}

// Clone is a copy, which shares what does not change.
func (s *Stream) Clone() *Stream {
	c := *s
	c.nodes = make([]*node, len(s.nodes))
	for i, n := range s.nodes {
		n.shared = true
		dup := *n
		c.nodes[i] = &dup
	}
	c.Groups = nil
	for name, g := range s.Groups {
		if c.Groups == nil {
			c.Groups = map[string]*Group{}
		}
		c.Groups[name] = g.clone()
	}
	c.Idempotence = s.Idempotence.clone()
	return &c
}

// Nodes calls f for each node: the ID by which it is saved, and its listpack.
func (s *Stream) Nodes(f func(id ID, lp []byte)) {
	for _, n := range s.nodes {
		f(n.id, n.lp)
	}
}

// TreeKeys and TreeNodes are how many nodes the radix tree has in which Redis keeps the listpacks (rax.c): those that hold one, and all.
func (s *Stream) TreeKeys() int { return len(s.nodes) }

// TreeNodes counts the nodes of a compressed tree over the bytes of the IDs.
func (s *Stream) TreeNodes() int {
	if len(s.nodes) == 0 {
		return 1
	}
	keys := make([][]byte, len(s.nodes))
	for i, n := range s.nodes {
		keys[i] = n.id.Bytes()
	}
	return treeNodes(keys, 0)
}

// treeNodes counts the nodes for sorted keys that are equal up to a byte: one for what they go on to share, one for where they part, and
// one for the end of each.
func treeNodes(keys [][]byte, from int) int {
	first, last := keys[0], keys[len(keys)-1]
	at := from
	for at < len(first) && first[at] == last[at] {
		at++
	}
	n := 1 // the node in which they part, or the end of the only one
	if at > from {
		n++
	}
	if len(keys) == 1 {
		return n
	}
	for len(keys) > 0 {
		same := 1
		for same < len(keys) && keys[same][at] == keys[0][at] {
			same++
		}
		n += treeNodes(keys[:same], at+1)
		keys = keys[same:]
	}
	return n
}

// Estimate is how many entries were added up to an ID, Unknown where that cannot be told.
// Mirrors t_stream.c:streamEstimateDistanceFromFirstEverEntry.
func (s *Stream) Estimate(id ID) int64 {
	switch last := id.Compare(s.Last); {
	case s.Added == 0:
		return 0
	case s.Length == 0 && last <= 0:
		return int64(s.Added)
	case !id.Zero() && id.Compare(s.MaxDeleted) < 0, last > 0:
		return Unknown
	case last == 0:
		return int64(s.Added)
	}
	if s.MaxDeleted.Zero() || s.MaxDeleted.Compare(s.First) < 0 {
		switch first := id.Compare(s.First); {
		case first < 0:
			return int64(s.Added - s.Length)
		case first == 0:
			return int64(s.Added-s.Length) + 1
		}
	}
	return Unknown
}

// Unknown stands for a number of entries that cannot be told (SCG_INVALID_ENTRIES_READ).
const Unknown = -1

// deletedBehind reports whether an entry at or behind an ID was deleted by name. Mirrors t_stream.c:streamRangeHasTombstones.
func (s *Stream) deletedBehind(id ID) bool {
	return s.Length > 0 && !s.MaxDeleted.Zero() && id.Compare(s.MaxDeleted) <= 0
}

// NextID is the ID of an entry that is added at a time, in ms; false: there is none any more. Mirrors t_stream.c:streamNextID.
func (s *Stream) NextID(now int64) (ID, bool) {
	if uint64(now) > s.Last.MS {
		return ID{MS: uint64(now)}, true
	}
	return s.Last.Next()
}

// Exhausted reports whether the last ID there is was given.
func (s *Stream) Exhausted() bool { return s.Last.MS == math.MaxUint64 && s.Last.Seq == math.MaxUint64 }
