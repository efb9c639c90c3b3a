package bus

import (
	"encoding/binary"
	"slices"
)

// The node flags that Valkey adds. Source: cluster_legacy.h of Valkey 9.1.2.
const (
	FlagLightPublish  NodeFlags = 1 << 11 // takes light PUBLISH and PUBLISHSHARD; since 8.0
	FlagLightModule   NodeFlags = 1 << 12 // takes light MODULE, and a repeated MEET; since 8.1
	FlagPrimaryFailed NodeFlags = 1 << 13 // a replica whose master has failed in its own view
)

var valkeyFlagNames = names{
	of:      slices.Concat(flagNames.of, []string{"light_publish", "light_module", "primary_failed"}),
	aliases: flagNames.aliases,
}

// TextExt announces a text in an extension of type t: terminated and padded with NUL.
func TextExt(t ExtType, text string) Extension { return textExt(t, text) }

// PortExt announces a port in an extension of type t.
func PortExt(t ExtType, port uint16) Extension {
	return makeExt(t, binary.BigEndian.AppendUint16(nil, port))
}

// valkeyRules are the rules of checkValkey. Where Redis reads beyond a packet for its lengths, Valkey finds that they do not match.
var valkeyRules = []Rule{
	RuleNone, RuleSignature, RuleLengthBelowHeader, RuleLengthBelowLightHeader, RuleTypeOnly, RuleFrameLength, RuleLightType,
	RuleVersion, RuleExtPadding, RuleExtExceedsPacket, RuleLengthMismatch, RuleUnknownType,
	RuleExtWithoutFlag, RuleExtTextUnterminated, RuleExtShort,
}

// checkValkey mirrors cluster_legacy.c:clusterIsValidPacket of Valkey 9.1.2.
func checkValkey(frame []byte) Rule {
	n, err := Valkey.FrameLen(frame)
	if err != nil {
		return err.(*RuleError).Rule
	}
	if n == 0 || n != len(frame) {
		return RuleFrameLength
	}
	if n == valkeyPrefixLen {
		return RuleTypeOnly
	}
	v := View(frame)
	t, headerLen := v.BaseType(), HeaderLen
	if View(frame).Light() {
		if headerLen = LightHeaderLen; !t.MayBeLight() {
			return RuleLightType
		}
	}
	if v.Ver() != Version {
		return RuleVersion
	}
	var rule Rule
	switch body := frame[headerLen:]; t.form() {
	case bodyPing:
		return checkValkeyPing(frame)
	case bodyPublish:
		rule = checkPublish(body)
	case bodyModule:
		rule = checkModule(body)
	default:
		return check(frame, NoFilter)
	}
	if rule != RuleNone {
		return RuleLengthMismatch
	}
	return RuleNone
}

// checkValkeyPing walks the extensions by all 32 bits of their lengths, and never beyond the frame.
func checkValkeyPing(frame []byte) Rule {
	v := View(frame)
	start := v.GossipEnd()
	if start > len(frame) {
		return RuleLengthMismatch
	}
	if frame[offMFlags]&MFlagExtData == 0 {
		return checkPing(frame)
	}
	rest := frame[start:]
	for range v.Extensions() {
		if len(rest) < ExtHeaderLen {
			return RuleExtExceedsPacket
		}
		size := uint64(binary.BigEndian.Uint32(rest))
		switch {
		case size%ExtAlign != 0:
			return RuleExtPadding
		case size > uint64(len(rest)):
			return RuleExtExceedsPacket
		}
		rest = rest[size:]
	}
	if len(rest) > 0 {
		return RuleLengthMismatch
	}
	return Valkey.checkExtPayloads(frame[start:])
}
