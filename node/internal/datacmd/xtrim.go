package datacmd

import (
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/node/stream"
)

// This file makes an approximate trim repeatable for replicas and the append-only file.

// trimStream returns the number of entries that it has deleted, and notes what [addition.repeatTrim] needs.
func (ks *Keyspace) trimStream(s *stream.Stream, a *addition) int64 {
	if !a.trim.Whole || a.trim.References == stream.KeepReferences || !ks.propagation.Enabled() {
		return s.Trim(a.trim)
	}
	ids := trimmable(s, a.trim)
	deleted := s.Trim(a.trim)
	if deleted > 0 && deleted <= int64(len(ids)) { // RESTORE can make a stream whose IDs are out of order
		a.lastTrimmed = ids[deleted-1]
	}
	return deleted
}

// trimmable returns the entries that a trim may delete. It deletes them in this order, but may stop early at the end of a node.
func trimmable(s *stream.Stream, t stream.Trim) (ids []stream.ID) {
	most, end := int64(s.Length)-t.Length, stream.MaxID
	if t.Limit != 0 {
		most = min(most, t.Limit)
	}
	onlyAcked := t.References == stream.Acknowledged
	for _, g := range s.Groups {
		if onlyAcked && g.Last.Compare(end) < 0 {
			end = g.Last
		}
	}
	for it := s.Range(stream.ID{}, end, false); int64(len(ids)) < most && it.Next(); {
		if t.ByID && it.ID.Compare(t.From) >= 0 {
			break
		}
		if !onlyAcked || !s.Referenced(it.ID) {
			ids = append(ids, it.ID)
		}
	}
	return ids
}

// repeatTrim rewrites an approximate trim as an exact one for propagation. args excludes the command name.
//
// Mirrors t_stream.c:streamRewriteTrimArgument, which describes the stream that is left by its start or its length. That falls short if
// entries were deleted from that start on (acked-trim-is-not-replicated), so the threshold is then the ID after the last of them.
func (a *addition) repeatTrim(s *stream.Stream, args [][]byte) {
	if !a.trim.Whole {
		return
	}
	strategy, precision, threshold := &args[a.trimAt-3], &args[a.trimAt-2], &args[a.trimAt-1]
	*precision = []byte("=")
	start := s.Edge(true, a.trim.ByID)
	next, hasNext := a.lastTrimmed.Next()
	switch {
	case !hasNext: // only MAXLEN can delete the highest ID
		*threshold = []byte("0")
	case start.Compare(a.lastTrimmed) <= 0:
		*strategy, *threshold = []byte("MINID"), next.Append(nil)
	case a.trim.ByID:
		*threshold = start.Append(nil)
	default:
		*threshold = cstr.FormatInt(int64(s.Length))
	}
}
