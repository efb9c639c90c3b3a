package stream

import (
	"slices"

	"github.com/slotdiff/slotdiff/node/listpack"
)

// References says what happens to the groups' references to deleted entries.
type References uint8

// The strategies KEEPREF, DELREF and ACKED.
const (
	KeepReferences   References = iota // the references stay
	DeleteReferences                   // the references are removed
	Acknowledged                       // only entries without references are deleted
)

// Trim selects the oldest entries to delete.
type Trim struct {
	ByID   bool
	Length int64 // how many to keep, unless trimming by ID
	From   ID    // the first ID to keep
	Whole  bool  // delete only entire nodes, as for "~"
	Limit  int64 // the most entries to delete; zero means no limit
	References
}

// Trim deletes the oldest entries and returns their number. Mirrors t_stream.c:streamTrim.
func (s *Stream) Trim(t Trim) int64 {
	deleted := int64(0)
	for i := 0; i < len(s.nodes) && !(!t.ByID && int64(s.Length) <= t.Length); {
		n := s.nodes[i]
		entries := n.entries()
		if t.Limit != 0 && deleted+entries > t.Limit {
			break
		}
		all := int64(s.Length)-entries >= t.Length
		if t.ByID {
			all = n.last().Compare(t.From) < 0
		}
		if all && t.References == KeepReferences {
			s.nodes = slices.Delete(s.nodes, i, i+1)
			s.Length -= uint64(entries)
			deleted += entries
			continue
		}
		if t.Whole && t.References == KeepReferences {
			break
		}
		gone := s.trimNode(n, t)
		deleted += gone
		switch {
		case all && gone == entries:
			s.nodes = slices.Delete(s.nodes, i, i+1)
			continue
		case gone > 0:
			n.count(gone)
		}
		if !all {
			break
		}
		i++
	}
	s.shrunk(deleted > 0)
	return deleted
}

// trimNode marks entries of a node as deleted and returns their number. It does not update the node's counts.
func (s *Stream) trimNode(n *node, t Trim) (gone int64) {
	one := Stream{nodes: []*node{n}}
	it := one.Range(ID{}, MaxID, false)
	for it.Next() {
		if t.ByID && it.ID.Compare(t.From) >= 0 || !t.ByID && int64(s.Length) <= t.Length {
			break
		}
		if t.References == Acknowledged && s.Referenced(it.ID) {
			continue
		}
		if t.References == DeleteReferences {
			s.Release(it.ID)
		}
		n.own()[it.flagsAt] |= deletedEntry // flags are one byte
		gone++
		s.Length--
	}
	return gone
}

// last returns the ID of a node's last entry, deleted or not. Mirrors t_stream.c:lpGetEdgeStreamID.
func (n *node) last() ID {
	at := n.entryBefore(listpack.Tail(n.lp))
	_, at = listpack.At(n.lp, at)
	ms, at := listpack.At(n.lp, at)
	seq, _ := listpack.At(n.lp, at)
	return ID{n.id.MS + uint64(ms.Int), n.id.Seq + uint64(seq.Int)}
}
