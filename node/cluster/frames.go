package cluster

import "github.com/slotdiff/slotdiff/wire/bus"

// frames holds the frames of one Ready. It grows in chunks, so that a broadcast to a large cluster never copies earlier frames. The zero
// value is empty.
type frames struct {
	chunk []byte // the chunk being filled; full ones are referenced only by their frames
}

// frameChunk is the size of a chunk in bytes, unless one frame alone is larger.
const frameChunk = 32 << 10

// add writes a packet. The frame cannot be appended to.
func (f *frames) add(p *bus.Packet) []byte {
	if size := p.Size(); cap(f.chunk)-len(f.chunk) < size {
		f.chunk = make([]byte, 0, max(size, frameChunk))
	}
	start := len(f.chunk)
	f.chunk = p.Append(f.chunk)
	return f.chunk[start:len(f.chunk):len(f.chunk)]
}

// reset makes the memory available for new frames. It releases the memory of a long message.
func (f *frames) reset() {
	if cap(f.chunk) > frameChunk {
		f.chunk = nil
	}
	f.chunk = f.chunk[:0]
}
