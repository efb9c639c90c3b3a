package capture

import (
	"errors"
	"net/netip"
	"time"
)

// Message is one cluster-bus packet of a file, or a run of other bytes.
type Message struct {
	At   time.Time // when its last byte arrived
	Side string    // the name of the capture interface
	From netip.AddrPort
	To   netip.AddrPort
	Note string // the comment of the packet in which it began
	// Bus is set if Bytes is one cluster-bus frame or, with Err, part of one.
	Bus   bool
	Bytes []byte
	// Err says why a frame is incomplete: the framing is invalid, or bytes are missing from the file. It is [ErrLeftOut] for the rest of a
	// frame whose beginning is missing. Other traffic has an error if bytes are missing after it.
	Err error
}

// ErrLeftOut is the error of bytes that belong to a frame whose beginning the file does not have.
var ErrLeftOut = errors.New("left out: the beginning of this packet is not in the capture")
