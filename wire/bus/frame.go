package bus

import (
	"bytes"
	"encoding/binary"
)

// FrameLen returns the length of the packet that begins with b, or 0 if b is shorter than PrefixLen and more bytes are needed. The error is
// a [*RuleError] whose rule closes the link. There is no upper limit: Redis buffers any announced length. The only length below a header
// that it accepts is PrefixLen itself, because such a packet is complete after eight bytes and is handled before its length is checked; see
// [RulePrefixOnly]. Mirrors cluster_legacy.c:clusterReadHandler, which checks when it has exactly eight bytes.
func FrameLen(b []byte) (int, error) {
	if len(b) < PrefixLen {
		return 0, nil
	}
	n := binary.BigEndian.Uint32(b[offTotLen:])
	if n == PrefixLen {
		return PrefixLen, nil
	}
	if string(b[:4]) != Signature {
		return 0, errSignature
	}
	if n < HeaderLen {
		return 0, errLengthBelowHeader
	}
	return int(n), nil
}

// CutFrame splits the first packet off b. If the packet is incomplete, or [FrameLen] returns an error, frame is nil and rest is all of b.
func CutFrame(b []byte) (frame, rest []byte, err error) { return cutFrame(b, FrameLen) }

func cutFrame(b []byte, frameLen func([]byte) (int, error)) (frame, rest []byte, err error) {
	n, err := frameLen(b)
	if err != nil || n == 0 || n > len(b) {
		return nil, b, err
	}
	return b[:n:n], b[n:], nil
}

var (
	errSignature         = &RuleError{Rule: RuleSignature}
	errLengthBelowHeader = &RuleError{Rule: RuleLengthBelowHeader}

	errLengthBelowLightHeader = &RuleError{Rule: RuleLengthBelowLightHeader}
)

// Bare returns a PING, PONG or MEET with only its header, dropping the gossip and extensions even if they are malformed. frame must have a
// complete header.
func Bare(frame []byte) []byte {
	b := bytes.Clone(frame[:HeaderLen])
	be := binary.BigEndian
	be.PutUint32(b[offTotLen:], HeaderLen)
	be.PutUint16(b[offCount:], 0)
	be.PutUint16(b[offExtensions:], 0)
	return b
}
