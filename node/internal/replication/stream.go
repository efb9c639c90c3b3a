package replication

import (
	"errors"

	"github.com/slotdiff/slotdiff/wire/resp"
)

// Stream parses the bytes from another node into commands as they arrive.
type Stream struct {
	*resp.CommandReader
	// Input is what the reader has not taken yet.
	Input []byte

	open    bool       // MULTI was received, but not yet EXEC
	aborted bool       // one of its commands was rejected
	queued  [][][]byte // the commands since then
	begun   []byte     // their bytes, which are forwarded only with the EXEC
}

// NewStream returns an empty stream.
func NewStream() *Stream {
	f := &Stream{}
	f.CommandReader = resp.NewCommandReader(f, resp.CommandLimits{MaxBulk: maxStreamBulk, MaxQueryBuffer: maxStreamBulk})
	return f
}

// maxStreamBulk limits a command from another server, in bytes. Redis has no such limit; this one keeps sums of lengths from overflowing.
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
