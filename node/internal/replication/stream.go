package replication

import (
	"errors"

	"github.com/slotdiff/slotdiff/wire/resp"
)

// Stream cuts the bytes of another node into commands as they arrive.
type Stream struct {
	*resp.CommandReader
	// Input is what the reader has not taken yet.
	Input []byte

	open   bool       // a MULTI has come without its EXEC
	queued [][][]byte // the commands since then
	begun  []byte     // their bytes, which are passed on only with the EXEC
}

// NewStream returns an empty stream.
func NewStream() *Stream {
	f := &Stream{}
	f.CommandReader = resp.NewCommandReader(f, resp.CommandLimits{MaxBulk: maxStreamBulk, MaxQueryBuffer: maxStreamBulk})
	return f
}

// maxStreamBulk bounds what another server sends at once, in bytes. Redis has no limit there; this one is far from where sums of lengths
// overflow.
const maxStreamBulk = 1 << 50

var errNoMore = errors.New("all that came is read")

func (f *Stream) Read(p []byte) (n int, err error) {
	if len(f.Input) == 0 {
		return 0, errNoMore
	}
	n = copy(p, f.Input)
	f.Input = f.Input[n:]
	return n, nil
}
