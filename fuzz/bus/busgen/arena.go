package busgen

// arenaChunk is the unit in which memory for frames is allocated.
const arenaChunk = 512 << 10

// chunks is the free list. A sync.Pool would be emptied by the garbage collector, and fresh memory costs a page fault for every second
// packet.
var chunks = make(chan *[arenaChunk]byte, 64)

// arena holds the frames of one episode. Its memory is reused after the episode.
type arena struct {
	all  []*[arenaChunk]byte
	rest []byte
}

// take returns an empty slice with capacity n, so that a longer append reallocates.
func (a *arena) take(n int) []byte {
	if n > arenaChunk/8 {
		return make([]byte, 0, n)
	}
	if n > len(a.rest) {
		var c *[arenaChunk]byte
		select {
		case c = <-chunks:
		default:
			c = new([arenaChunk]byte)
		}
		a.all = append(a.all, c)
		a.rest = c[:]
	}
	b := a.rest[:0:n]
	a.rest = a.rest[n:]
	return b
}

// free releases the memory. No frame of the arena may be used afterwards.
func (a *arena) free() {
	for _, c := range a.all {
		select {
		case chunks <- c:
		default:
		}
	}
	a.all, a.rest = nil, nil
}
