package client

import (
	"bytes"
	"crypto/sha256"
	"fmt"

	"github.com/slotdiff/slotdiff/wire/resp"
)

// replyLimits leave the number of elements to the limits on bytes. An error line may quote a key of more than 1 MiB.
var replyLimits = resp.Limits{MaxElems: maxWindow, MaxLine: 2 << 20}

// LongReply is the error for a complete reply with too many lines to parse. It wraps [ErrTooLarge], but the connection stays usable,
// and two such replies can be compared.
type LongReply struct {
	Lines, Bytes int
	Digest       [sha256.Size]byte
}

func newLongReply(raw []byte) *LongReply {
	return &LongReply{Lines: bytes.Count(raw, []byte("\r\n")), Bytes: len(raw), Digest: sha256.Sum256(raw)}
}

func (r *LongReply) Error() string {
	return fmt.Sprintf("%v to show: %d lines, %d bytes, SHA-256 %x", ErrTooLarge, r.Lines, r.Bytes, r.Digest[:8])
}

func (*LongReply) Unwrap() error { return ErrTooLarge }
