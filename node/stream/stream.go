// Package stream implements the stream type: entries, consumer groups and idempotent producers. Entries are stored as
// in Redis, in nodes that are listpacks, because clients can see node boundaries: trimming with ~ removes only entire nodes.
//
// It knows nothing of commands, keys or clients. Time is an argument, in ms of Unix time.
package stream

import (
	"math"
	"math/bits"
	"slices"

	"github.com/slotdiff/slotdiff/node/listpack"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// Stream is a stream value. The zero Stream is empty, and the caller sets its idempotence limits. The caller sets the fields when it loads
// a stream; afterward the methods maintain them.
type Stream struct {
	Length     uint64
	First      ID     // the first existing entry, or 0-0
	Last       ID     // the highest ID ever added
	MaxDeleted ID     // the highest ID deleted explicitly, as by XDEL
	Added      uint64 // the number of entries ever added

	Groups map[string]*Group
	Idempotence

	nodes []*node // each has at least one entry
}

// node holds consecutive entries. Its listpack starts with the numbers of live and deleted entries and with the master fields: the first
// entry's field names, which later entries with the same fields omit.
type node struct {
	id     ID // the ID of its original first entry
	lp     []byte
	shared bool // a clone has the same listpack
}

// own returns the listpack for modification, copying it if it is shared.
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

// Limits holds stream-node-max-bytes and stream-node-max-entries. Zero means no limit.
type Limits struct{ NodeBytes, NodeEntries int64 }

// MaxBytes is the maximum size of an entry (STREAM_LISTPACK_MAX_SIZE).
const MaxBytes = 1 << 30

// Append adds an entry whose ID is higher than Last; words alternate between fields and values. Mirrors t_stream.c:streamAppendItem.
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

// newNode returns a listpack with the master fields and no entries. Its count already includes the entry about to be added.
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

// full reports whether an entry of the given size must start a new node.
func (n *node) full(size int64, l Limits) bool {
	most := l.NodeBytes
	if most <= 0 || most > MaxBytes {
		most = MaxBytes
	}
	return int64(len(n.lp))+size >= most || l.NodeEntries != 0 && n.entries()+n.deleted() >= l.NodeEntries
}

// int returns the integer at an offset. Integers are never stored as strings.
func (n *node) int(at int) int64 {
	el, _ := listpack.At(n.lp, at)
	return el.Int
}

func (n *node) entries() int64 { return n.int(listpack.Head) }

func (n *node) deleted() int64 {
	_, at := listpack.At(n.lp, listpack.Head)
	return n.int(at)
}

// count moves removed entries from the live count to the deleted count.
func (n *node) count(removed int64) {
	n.lp = replaceInt(n.own(), listpack.Head, n.entries()-removed)
	_, at := listpack.At(n.lp, listpack.Head)
	n.lp = replaceInt(n.lp, at, n.int(at)+removed)
}

// fields returns the offset of the first master field, and their number.
func (n *node) fields() (at, count int) {
	_, at = listpack.At(n.lp, listpack.Head)
	_, at = listpack.At(n.lp, at)
	el, at := listpack.At(n.lp, at)
	return at, int(el.Int)
}

// hasFields reports whether an entry has the node's master fields.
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
			if n, ok := resp.ParseInt(words[2*i]); !ok || n != el.Int {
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

// find returns the index of the last node whose first ID is not above id, or -1.
func (s *Stream) find(id ID) int {
	i, found := slices.BinarySearchFunc(s.nodes, id, func(n *node, id ID) int { return n.id.Compare(id) })
	if found {
		return i
	}
	return i - 1
}

// Exists reports whether an entry exists.
func (s *Stream) Exists(id ID) bool {
	it := s.Range(id, id, false)
	return it.Next()
}

// Edge returns the first or last ID, including deleted entries if deleted is true. For an empty stream it returns the opposite extreme.
// Mirrors t_stream.c:streamGetEdgeID.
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

// Delete removes an entry and reports whether it existed. The caller then calls Deleted. Mirrors t_stream.c:streamIteratorRemoveEntry.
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

// Deleted updates MaxDeleted and First after Delete has removed an entry.
func (s *Stream) Deleted(id ID) {
	if id.Compare(s.MaxDeleted) > 0 {
		s.MaxDeleted = id
	}
	s.shrunk(id == s.First)
}

// shrunk updates First after entries were removed.
func (s *Stream) shrunk(atFront bool) {
	if s.Length == 0 {
		s.First = ID{}
	} else if atFront {
		s.First = s.Edge(true, false)
	}
}

// Clone returns a copy that shares unmodified nodes.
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

// Nodes calls f with the ID and the listpack of each node, as they are saved.
func (s *Stream) Nodes(f func(id ID, lp []byte)) {
	for _, n := range s.nodes {
		f(n.id, n.lp)
	}
}

// TreeKeys returns the number of keys in the radix tree in which Redis stores the listpacks (rax.c).
func (s *Stream) TreeKeys() int { return len(s.nodes) }

// TreeNodes returns the number of nodes in that tree, which is compressed and keyed by the bytes of the IDs.
func (s *Stream) TreeNodes() int {
	if len(s.nodes) == 0 {
		return 1
	}
	// Each key has a node for its end. Between neighbors the tree branches, at the first byte in which they differ. An edge of more than
	// one byte has a node for its prefix.
	edge := func(from, to int) int { return min(to-from-1, 1) }
	const root, end = -1, 16
	count := len(s.nodes)
	path := append(make([]int, 0, end+1), root) // the positions of the branches that lead to the current key
	for i := range s.nodes {
		next := root
		if i+1 < len(s.nodes) {
			next = commonBytes(s.nodes[i].id, s.nodes[i+1].id)
		}
		below := end
		for ; path[len(path)-1] > next; path = path[:len(path)-1] {
			count += edge(path[len(path)-1], below)
			below = path[len(path)-1]
		}
		count += edge(next, below)
		if path[len(path)-1] < next {
			path = append(path, next)
			count++
		}
	}
	return count
}

// commonBytes returns how many leading bytes two IDs share in big-endian order.
func commonBytes(a, b ID) int {
	if a.MS != b.MS {
		return bits.LeadingZeros64(a.MS^b.MS) / 8
	}
	return 8 + bits.LeadingZeros64(a.Seq^b.Seq)/8
}

// Estimate returns how many entries were added up to an ID, or Unknown. Mirrors t_stream.c:streamEstimateDistanceFromFirstEverEntry.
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

// Unknown is a number of entries that cannot be determined (SCG_INVALID_ENTRIES_READ).
const Unknown = -1

// hasTombstonesFrom reports whether an entry at or after an ID was deleted explicitly. Mirrors t_stream.c:streamRangeHasTombstones.
func (s *Stream) hasTombstonesFrom(id ID) bool {
	return s.Length > 0 && !s.MaxDeleted.Zero() && id.Compare(s.MaxDeleted) <= 0
}

// NextID returns the ID for an entry added at now, in ms, or false if the IDs are exhausted. Mirrors t_stream.c:streamNextID.
func (s *Stream) NextID(now int64) (ID, bool) {
	if uint64(now) > s.Last.MS {
		return ID{MS: uint64(now)}, true
	}
	return s.Last.Next()
}

// Exhausted reports whether the largest possible ID has been used.
func (s *Stream) Exhausted() bool { return s.Last.MS == math.MaxUint64 && s.Last.Seq == math.MaxUint64 }
