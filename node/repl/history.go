package repl

// History is the replication stream of a server: where it is, and its last bytes.
//
// A server that becomes the master of others' data goes on with its offset under a new id. It still knows the old id, under which
// its stream is that of its former master up to a certain offset.
type History struct {
	ID, OldID string // 40 hex digits
	// Offset is how many bytes the stream has had.
	Offset int64
	// OldUntil is up to where the stream is that of OldID; -1: there is none.
	OldUntil int64

	kept   []byte // the last bytes, as a ring where it is full
	start  int    // of the oldest one in kept
	size   int    // of the ring, 0: nothing is kept
	active bool
}

// noID is an id that nobody has.
const noID = "0000000000000000000000000000000000000000"

// NewHistory begins a stream.
func NewHistory(id string) *History { return &History{ID: id, OldID: noID, OldUntil: -1} }

// Keep makes the history keep its last bytes, up to size of them.
func (h *History) Keep(size int) {
	if h.active && size == h.size {
		return
	}
	kept := h.last(min(size, len(h.kept)))
	h.active, h.size, h.start, h.kept = true, size, 0, kept
}

// Drop forgets what is kept. The stream goes on under another id, because it will have gaps.
func (h *History) Drop(id string) {
	h.ID, h.OldID, h.OldUntil = id, noID, -1
	h.active, h.kept, h.start, h.size = false, nil, 0, 0
}

// Rename goes on under an id under which nobody knows the stream yet.
func (h *History) Rename(id string) { h.ID, h.OldID, h.OldUntil = id, noID, -1 }

// Active reports whether bytes are kept.
func (h *History) Active() bool { return h.active }

// Len is how many bytes are kept.
func (h *History) Len() int { return len(h.kept) }

// Append adds to the stream.
func (h *History) Append(b []byte) {
	h.Offset += int64(len(b))
	if !h.active {
		return
	}
	b = b[max(0, len(b)-h.size):]
	if room := h.size - len(h.kept); room > 0 { // not a ring yet: start is 0
		n := min(room, len(b))
		h.kept = append(h.kept, b[:n]...)
		b = b[n:]
	}
	for len(b) > 0 {
		n := copy(h.kept[h.start:], b)
		b = b[n:]
		h.start = (h.start + n) % len(h.kept)
	}
}

// last is a copy of the last n bytes that are kept.
func (h *History) last(n int) []byte {
	older, newer := h.kept[h.start:], h.kept[:h.start]
	fromNewer := min(n, len(newer))
	return append(append(make([]byte, 0, n), older[len(older)-(n-fromNewer):]...), newer[len(newer)-fromNewer:]...)
}

// Since is what follows an offset of the stream with the given id, if that is ours and still kept: what a replica lacks which asks
// for the byte behind offset. Mirrors masterTryPartialResynchronization.
func (h *History) Since(id string, offset int64) (missing []byte, ok bool) {
	if id != h.ID && (id != h.OldID || offset > h.OldUntil) {
		return nil, false
	}
	n := h.Offset - offset
	if !h.active || n < 0 || n > int64(len(h.kept)) {
		return nil, false
	}
	return h.last(int(n)), true
}

// Lead goes on under a new id: this server, or its master, has become one. Mirrors shiftReplicationId.
func (h *History) Lead(id string) { h.ID, h.OldID, h.OldUntil = id, h.ID, h.Offset }

// Adopt takes over the place in another server's stream at which its data was copied. What was kept is of no use any more.
func (h *History) Adopt(id string, offset int64) {
	h.ID, h.OldID, h.OldUntil = id, noID, -1
	h.Offset, h.kept, h.start = offset, h.kept[:0], 0
}
