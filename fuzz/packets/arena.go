package packets

// arenaChunk is how much memory for frames is taken at a time.
const arenaChunk = 512 << 10

// chunks are free. A sync.Pool would lose them at every second collection, and new memory costs a page fault for every other packet.
var chunks = make(chan *[arenaChunk]byte, 64)

// arena is the memory of an episode's frames, which is used again when the episode is done with.
type arena struct {
	all  []*[arenaChunk]byte
	rest []byte
}

func newArena() *arena { return &arena{} }

// take is an empty slice with room for n bytes and no more: what is appended behind them goes elsewhere.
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

// free gives the memory back. Nobody may have a frame of it any more.
func (a *arena) free() {
	for _, c := range a.all {
		select {
		case chunks <- c:
		default:
		}
	}
	a.all, a.rest = nil, nil
}
