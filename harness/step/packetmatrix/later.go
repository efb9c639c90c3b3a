package packetmatrix

import (
	"bytes"
	"math"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// This file has the checks that Redis has added to clusterProcessPacket since 8.6 (redis#15263, redis#16081, redis#16104).

var (
	// validHostname mirrors isValidHostnameString, and validShardID mirrors verifyClusterNodeId.
	validHostname = lazyre.New(`^[A-Za-z0-9.-]{0,255}$`)
	validShardID  = lazyre.New(`^[a-z0-9]{40}`)
)

// These characters are forbidden besides the controls: in an address (isValidClusterMsgIp), and in a node's name (isValidAuxChar).
const (
	notInAddress = ` ,"'[]`
	notInName    = `!#$%&()*+:;<>?@[]^{|}~,= "'\`
)

// RefusedLater reports whether the packet has a name, an address or an extension that Redis 8.6 lets pass, and a later Redis refuses. It is false
// for a packet that Redis 8.6 drops too, because its lengths do not add up.
func (p *Packet) RefusedLater() bool {
	frame := p.Frame(Scene{})
	if p.typ > typeMeet || len(frame) < HeaderLen || readNumber(frame, "totlen") != uint64(len(frame)) || readNumber(frame, "ver") != 1 {
		return false
	}
	refused := !isAddress(frame, "ip")
	rest := frame[HeaderLen:]
	for range readNumber(frame, "count") {
		if len(rest) < GossipLen {
			return false
		}
		refused = refused || !isAddress(rest, "gossip.ip")
		rest = rest[GossipLen:]
	}
	if readNumber(frame, "mflags")&flagExtData == 0 {
		return refused && len(rest) == 0
	}
	for range readNumber(frame, "extcount") {
		if len(rest) < ExtHeaderLen {
			return false
		}
		announced := readNumber(rest, "ext.length")
		length := announced & math.MaxUint16 // Redis 8.6 checks only these bits
		if length%extAlign != 0 || length > uint64(len(rest)) {
			return false
		}
		refused = refused || length != announced
		refused = refused || length == 0 || !isPayload(readNumber(rest, "ext.type"), rest[ExtHeaderLen:length])
		rest = rest[length:]
	}
	return refused && len(rest) == 0
}

// isAddress reports whether a later Redis accepts the address in a field of a header or a gossip entry.
func isAddress(part []byte, name string) bool {
	address, _, terminated := bytes.Cut(part[fields[name].offset:][:IPLen], []byte{0})
	return terminated && isFreeOf(address, notInAddress)
}

// isPayload reports whether a later Redis accepts the payload of an extension, with its padding.
func isPayload(typ uint64, payload []byte) bool {
	name, _, _ := bytes.Cut(payload, []byte{0})
	terminated := bytes.HasSuffix(payload, []byte{0})
	switch typ {
	case extHostname:
		return terminated && validHostname.MatchString(string(name))
	case extNodeName:
		return terminated && isFreeOf(name, notInName)
	case extForgotten:
		return len(payload) >= IDLen+8 // the id and a time to live
	case extShardID:
		return validShardID.MatchString(string(payload))
	case extSecret:
		return len(payload) >= IDLen
	}
	return true
}

// isFreeOf reports whether a text has neither a control character nor a forbidden one.
func isFreeOf(text []byte, forbidden string) bool {
	return !slices.ContainsFunc(text, func(c byte) bool { return c < ' ' || c == 0x7f || strings.IndexByte(forbidden, c) >= 0 })
}
