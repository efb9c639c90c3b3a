package bus

import (
	"bytes"
	"encoding/binary"
)

// NoFilter is the drop filter of [CheckFiltered] that drops nothing.
const NoFilter = -1

// Check validates one raw frame as Redis does before it looks at the sender, in Redis's order: framing first, then the sanity checks of
// cluster_legacy.c:clusterProcessPacket. Where Redis would read beyond the frame, the verdict names an unsafe rule and gives the action of
// a safe node. Check allocates nothing. A frame that is accepted also parses.
func Check(frame []byte) Verdict { return CheckFiltered(frame, NoFilter) }

// CheckFiltered is [Check] with the packet type that DEBUG DROP-CLUSTER-PACKET-FILTER names, or
// NoFilter.
func CheckFiltered(frame []byte, drop int) Verdict {
	r := check(frame, drop)
	return Verdict{Action: r.Action(), Rule: r}
}

func check(frame []byte, drop int) Rule {
	n, err := FrameLen(frame)
	if err != nil {
		return err.(*RuleError).Rule
	}
	if len(frame) < PrefixLen || n != len(frame) {
		return RuleFrameLength
	}
	if n == PrefixLen {
		return RulePrefixOnly
	}
	if binary.BigEndian.Uint16(frame[offVer:]) != Version {
		return RuleVersion
	}
	t := Type(binary.BigEndian.Uint16(frame[offType:]))
	if int(t) == drop {
		return RuleDebugDrop
	}
	body := frame[HeaderLen:]
	switch t.form() {
	case bodyPing:
		return checkPing(frame)
	case bodyFail:
		return checkLen(body, failLen)
	case bodyPublish:
		return checkPublish(body)
	case bodyEmpty:
		return checkLen(body, 0)
	case bodyUpdate:
		return checkLen(body, updateLen)
	case bodyModule:
		return checkModule(body)
	default:
		return RuleUnknownType
	}
}

func checkLen(body []byte, want int) Rule {
	if len(body) != want {
		return RuleLengthMismatch
	}
	return RuleNone
}

func checkPublish(body []byte) Rule {
	if len(body) < publishHeaderLen {
		return RulePublishShort
	}
	c := binary.BigEndian.Uint32(body[offPublishChannelLen:])
	m := binary.BigEndian.Uint32(body[offPublishMessageLen:])
	n := uint32(len(body) - publishHeaderLen)
	switch {
	case c+m != n: // in 32 bits, as Redis adds
		return RuleLengthMismatch
	case uint64(c)+uint64(m) != uint64(n):
		return RulePublishLengthWraps
	}
	return RuleNone
}

func checkModule(body []byte) Rule {
	if len(body) < offModuleType {
		return RuleModuleShort
	}
	n := binary.BigEndian.Uint32(body[offModuleLen:])
	switch {
	case moduleHeaderLen+n != uint32(len(body)): // in 32 bits, as Redis adds
		return RuleLengthMismatch
	case len(body) < moduleHeaderLen:
		return RuleModuleLengthWraps
	}
	return RuleNone
}

// checkPing walks the extensions as Redis does: as many as are announced, if the flag is set. Redis adds up the
// low 16 bits of their lengths.
func checkPing(frame []byte) Rule {
	be := binary.BigEndian
	want := HeaderLen + GossipLen*int(be.Uint16(frame[offCount:]))
	n := int(be.Uint16(frame[offExtensions:]))
	if frame[offMFlags]&MFlagExtData == 0 {
		switch {
		case len(frame) != want:
			return RuleLengthMismatch
		case n > 0:
			return RuleExtWithoutFlag
		}
		return RuleNone
	}
	at := want
	for i := range n {
		if len(frame)-at < 4 {
			return RuleExtOutOfBounds
		}
		size := int(be.Uint16(frame[at+2:])) // low half of the length
		switch {
		case size%ExtAlign != 0:
			return RuleExtPadding
		case len(frame)-at < size:
			return RuleExtExceedsPacket
		case be.Uint16(frame[at:]) != 0 && i < n-1:
			return RuleExtLengthWide
		case size == 0: // the walk does not advance, so the sum can match only at the very end
			return RuleLengthMismatch
		}
		at += size
	}
	if at != len(frame) {
		return RuleLengthMismatch
	}
	return Redis.checkExtPayloads(frame[want:])
}

// checkExtPayloads validates what clusterProcessPingExtensions reads of each extension. The lengths have been checked.
func (d Dialect) checkExtPayloads(exts []byte) Rule {
	be := binary.BigEndian
	for len(exts) > 0 {
		rest := exts[ExtHeaderLen:]
		switch d.extForm(ExtType(be.Uint16(exts[4:]))) {
		case formText:
			if bytes.IndexByte(rest, 0) < 0 {
				return RuleExtTextUnterminated
			}
		case formForgotten:
			if len(rest) < forgottenLen {
				return RuleExtShort
			}
		case formID:
			if len(rest) < IDLen {
				return RuleExtShort
			}
		case formPort:
			if len(rest) < 2 {
				return RuleExtShort
			}
		case formUnknown:
		}
		exts = exts[d.extLen(be.Uint32(exts)):]
	}
	return RuleNone
}
