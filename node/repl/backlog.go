package repl

// Backlog holds a server's replication ID and offset, and the most recent bytes of its replication stream.
//
// A promoted replica keeps its offset and takes a new ID. It remembers the old ID, so that replicas of the former master can resume from
// any offset up to the promotion.
type Backlog struct {
	// ID and OldID have 40 hex digits. A stream that began with SYNC has an empty ID, and cannot be resumed.
	ID, OldID string
	// Offset is the total length of the stream, in bytes. After SYNC it starts at -1.
	Offset int64
	// OldUntil is the last offset that is valid under OldID. It is -1 if there is no old ID.
	OldUntil int64
	// Restored is set from when a replica reads the ID and the offset from its RDB file until its master streams to it.
	Restored bool

	buf    []byte // the most recent bytes; a ring once it is full
	start  int    // index of the oldest byte in buf
	size   int    // capacity of the ring; zero keeps nothing
	active bool
}

// noID is the value of OldID when there is no old ID.
const noID = "0000000000000000000000000000000000000000"

// NewBacklog returns an inactive backlog at offset zero.
func NewBacklog(id string) *Backlog { return &Backlog{ID: id, OldID: noID, OldUntil: -1} }

// Resize activates the backlog and limits it to the most recent size bytes.
func (h *Backlog) Resize(size int) {
	if h.active && size == h.size {
		return
	}
	kept := h.last(min(size, len(h.buf)))
	h.active, h.size, h.start, h.buf = true, size, 0, kept
}

// Drop frees the backlog. The stream takes a new ID, because it will have gaps from now on.
func (h *Backlog) Drop(id string) {
	h.Rename(id)
	h.Free()
}

// Free frees the backlog and keeps the IDs.
func (h *Backlog) Free() { h.active, h.Restored, h.buf, h.start, h.size = false, false, nil, 0, 0 }

// Rename changes the replication ID and clears the old one, so that no replica can resume.
func (h *Backlog) Rename(id string) { h.ID, h.OldID, h.OldUntil = id, noID, -1 }

// Active reports whether the backlog retains bytes.
func (h *Backlog) Active() bool { return h.active }

// Len returns the number of bytes retained.
func (h *Backlog) Len() int { return len(h.buf) }

// Append adds b to the stream and advances the offset.
func (h *Backlog) Append(b []byte) {
	h.Offset += int64(len(b))
	if !h.active {
		return
	}
	b = b[max(0, len(b)-h.size):]
	if room := h.size - len(h.buf); room > 0 { // not a ring yet: start is 0
		n := min(room, len(b))
		h.buf = append(h.buf, b[:n]...)
		b = b[n:]
	}
	for len(b) > 0 {
		n := copy(h.buf[h.start:], b)
		b = b[n:]
		h.start = (h.start + n) % len(h.buf)
	}
}

// last returns a copy of the most recent n bytes.
func (h *Backlog) last(n int) []byte {
	older, newer := h.buf[h.start:], h.buf[:h.start]
	fromNewer := min(n, len(newer))
	return append(append(make([]byte, 0, n), older[len(older)-(n-fromNewer):]...), newer[len(newer)-fromNewer:]...)
}

// Since returns the bytes after offset in the stream with the given ID, which a replica needs for a partial resync. ok is false if the ID
// is unknown or the bytes are no longer retained. Mirrors masterTryPartialResynchronization.
func (h *Backlog) Since(id string, offset int64) (missing []byte, ok bool) {
	if id == "" || id != h.ID && (id != h.OldID || offset > h.OldUntil) {
		return nil, false
	}
	n := h.Offset - offset
	if !h.active || n < 0 || n > int64(len(h.buf)) {
		return nil, false
	}
	return h.last(int(n)), true
}

// ShiftID takes a new ID and keeps the current one as OldID. It is called when this server or its master is promoted. Mirrors
// shiftReplicationId.
func (h *Backlog) ShiftID(id string) { h.ID, h.OldID, h.OldUntil = id, h.ID, h.Offset }

// Adopt takes the master's ID and offset after a full sync, and discards the retained bytes.
func (h *Backlog) Adopt(id string, offset int64) {
	h.ID, h.OldID, h.OldUntil = id, noID, -1
	h.Offset, h.buf, h.start = offset, h.buf[:0], 0
}
