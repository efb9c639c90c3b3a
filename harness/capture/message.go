package capture

import (
	"errors"
	"net/netip"
	"time"
)

// Message is one cluster-bus packet of a file, or a run of other bytes.
type Message struct {
	At   time.Time // of its last byte
	Side string    // name of the interface
	From netip.AddrPort
	To   netip.AddrPort
	Note string // comment of the packet it began in
	// Bus tells that Bytes are one frame of the cluster bus, or with Err a part of one.
	Bus   bool
	Bytes []byte
	// Err says why a frame ends early: the link broke its framing, or bytes are missing in the file. [ErrLeftOut]
	// stands for the rest of a frame whose beginning is missing. Other traffic has an error if bytes are missing after it.
	Err error

	order int // of its last segment in the file, for equal times
}

// ErrLeftOut is the error of bytes that belong to a frame whose beginning the file does not have.
var ErrLeftOut = errors.New("left out: the beginning of this packet is not in the capture")
