package bus

// Action is what Redis does with a packet before it looks at the sender.
type Action uint8

// The actions, from mild to severe.
const (
	Accept    Action = iota // process the packet
	Ignore                  // drop the packet, keep the link
	CloseLink               // drop the link
)

// String is "accept", "ignore" or "close-link".
func (a Action) String() string {
	return [...]string{"accept", "ignore", "close-link"}[a]
}

// Rule names one path through the validation of a packet.
type Rule uint8

// The rules. Their text is in the table below, which is what docs and tests read.
const (
	RuleNone Rule = iota // nothing to say: a well-formed packet of a known type

	// Framing.
	RuleSignature
	RuleLengthBelowHeader

	// Packet sanity.
	RulePrefixOnly
	RuleFrameLength
	RuleVersion
	RuleDebugDrop
	RuleExtPadding
	RuleExtExceedsPacket
	RuleLengthMismatch
	RuleUnknownType

	// Packet sanity, where Redis reads beyond the packet.
	RuleExtOutOfBounds
	RuleExtLengthWide
	RuleExtWithoutFlag
	RuleExtTextUnterminated
	RuleExtShort
	RulePublishShort
	RulePublishLengthWraps
	RuleModuleShort
	RuleModuleLengthWraps

	// Valkey only.
	RuleLengthBelowLightHeader
	RuleLightType
	RuleTypeOnly

	ruleCount
	redisRuleCount = RuleLengthBelowLightHeader
)

type ruleInfo struct {
	name   string
	action Action
	unsafe bool
	doc    string
}

var rules = [ruleCount]ruleInfo{
	RuleNone: {
		"none", Accept, false,
		"The packet is well formed. What it means depends on its sender and on the node's state.",
	},

	RuleSignature: {
		"signature", CloseLink, false,
		"The first four bytes are not RCmb. Seen as soon as eight bytes are there: one warning in the log, " +
			"and the link is closed. (clusterReadHandler)",
	},
	RuleLengthBelowHeader: {
		"length-below-header", CloseLink, false,
		"The announced length is less than the header's 2256 bytes, and not eight (see prefix-only). " +
			"Seen as soon as eight bytes are there: the same " +
			"warning as for a wrong signature, and the link is closed. There is no upper limit. (clusterReadHandler)",
	},

	RulePrefixOnly: {
		"prefix-only", Ignore, false,
		"The announced length is eight, the size of the prefix already read, so the packet is complete before its signature and length" +
			" are checked. Silently dropped as too short, whatever the signature. (clusterReadHandler, clusterProcessPacket)",
	},
	RuleFrameLength: {
		"frame-length", Ignore, false,
		"The frame's length differs from the one in its header. Silently dropped. This cannot happen on a socket, because the " +
			"announced length delimits the frames. (clusterProcessPacket)",
	},
	RuleVersion: {
		"version", Ignore, false,
		"The protocol version is not 1. Silently dropped: nothing is logged, and the sender's liveness is not refreshed. " +
			"(clusterProcessPacket)",
	},
	RuleDebugDrop: {
		"debug-drop", Ignore, false,
		"DEBUG DROP-CLUSTER-PACKET-FILTER selects this type. Dropped with a warning, after the version check and before any check of " +
			"the body. (clusterProcessPacket)",
	},
	RuleExtPadding: {
		"ext-padding", Ignore, false,
		"The low 16 bits of an extension's length are not a multiple of 8. Dropped with a warning. (clusterProcessPacket)",
	},
	RuleExtExceedsPacket: {
		"ext-exceeds-packet", Ignore, false,
		"An extension is longer than the rest of the packet. Dropped with a warning. (clusterProcessPacket)",
	},
	RuleLengthMismatch: {
		"length-mismatch", Ignore, false,
		"The announced length differs from the one computed from the type, counts and inner lengths, in 32-bit arithmetic. Dropped " +
			"with a warning that gives both. (clusterProcessPacket)",
	},
	RuleUnknownType: {
		"unknown-type", Accept, false,
		"The type is 11 or greater. Any length is valid. Like every accepted packet, it refreshes a known sender's liveness, epochs " +
			"and offset. It is then discarded with a warning. (clusterProcessPacket)",
	},

	RuleExtOutOfBounds: {
		"ext-out-of-bounds", Ignore, true,
		"An extension's header lies outside the packet. Either the counts are too high, or the gossip entries alone exceed the packet," +
			" which also underflows the remaining length. Redis reads the header out of bounds. It usually finds zeros, so a length of 0, " +
			"and accepts the packet. With a gossip count of 65535 from any sender, 8.6.3 segfaults. A safe node drops the packet. " +
			"(clusterProcessPacket)",
	},
	RuleExtLengthWide: {
		"ext-length-wide", Ignore, true,
		"The length of an extension other than the last is 65536 or more. Redis checks and sums the low 16 bits, but uses all 32 to " +
			"advance to the next extension. It lands up to 4 GB outside the packet, and 8.6.3 segfaults, whoever the sender is. (It can " +
			"land inside only if the packet exceeds 64 KB.) A safe node drops the packet. (clusterProcessPacket, getNextPingExt)",
	},
	RuleExtWithoutFlag: {
		"ext-without-flag", Ignore, true,
		"The header counts extensions, but the EXT_DATA flag is not set. Redis skips the check of their lengths, " +
			"accepts the packet and, if the " +
			"sender is known, processes that many extensions from beyond the packet's end. A safe node drops the packet. " +
			"(clusterProcessPacket, clusterProcessPingExtensions)",
	},
	RuleExtTextUnterminated: {
		"ext-text-unterminated", Ignore, true,
		"A host name or node name has no terminating NUL within the packet. Redis accepts the packet and, if the sender is known, " +
			"reads past its end. A safe node drops the packet. (clusterProcessPingExtensions)",
	},
	RuleExtShort: {
		"ext-short", Ignore, true,
		"The packet ends before the id (and TTL) that an extension's type requires. Redis accepts the packet and, if the sender is " +
			"known, reads them out of bounds. A safe node drops the packet. (A short extension followed by enough others is accepted: " +
			"Redis reads into the next one, see Ping.ExtID.) (clusterProcessPingExtensions)",
	},
	RulePublishShort: {
		"publish-short", Ignore, true,
		"A PUBLISH or PUBLISHSHARD is too short to hold its two length fields. Redis reads them out of bounds; the values there almost" +
			" never pass the length check. A safe node drops the packet. (clusterProcessPacket)",
	},
	RulePublishLengthWraps: {
		"publish-length-wraps", Ignore, true,
		"The channel and message lengths exceed the packet, but their 32-bit sum wraps to the right value. Redis accepts the packet. " +
			"If the sender is known and a local client has subscribed, it copies gigabytes out of bounds, and 8.6.3 crashes. A safe node " +
			"drops the packet. (clusterProcessPacket)",
	},
	RuleModuleShort: {
		"module-short", Ignore, true,
		"A MODULE packet is too short to hold its payload length field. Redis reads it out of bounds. A safe node drops the packet. " +
			"(clusterProcessPacket)",
	},
	RuleModuleLengthWraps: {
		"module-length-wraps", Ignore, true,
		"A MODULE packet of 2268 bytes announces a payload of 2^32-1 bytes, so the 32-bit sum wraps to the right value. Redis accepts " +
			"it and, if the sender is known, passes a length of 4 GB to a module. A safe node drops the packet. (clusterProcessPacket)",
	},

	RuleLengthBelowLightHeader: {
		"length-below-light-header", CloseLink, false,
		"The type has the light bit, and the announced length is less than the light header's 16 bytes, and not 14 (see type-only). " +
			"Seen as soon as 14 bytes are there: one warning in the log, and the link is closed. (clusterReadHandler)",
	},
	RuleTypeOnly: {
		"type-only", Ignore, false,
		"The announced length is 14, the size of the prefix already read, so the packet is complete before its signature and length are " +
			"checked. Dropped as too short, whatever the signature. (clusterReadHandler, clusterIsValidPacket)",
	},
	RuleLightType: {
		"light-type", Ignore, false,
		"The type has the light bit, and is not PUBLISH, PUBLISHSHARD or MODULE. Dropped with a notice, before the version is checked. " +
			"(clusterIsValidPacket)",
	},
}

// Rules is every rule of Redis, in the order of the enum.
func Rules() []Rule {
	all := make([]Rule, redisRuleCount)
	for i := range all {
		all[i] = Rule(i)
	}
	return all
}

// String is the rule's stable kebab-case name.
func (r Rule) String() string { return rules[r].name }

// Doc says in a few sentences what breaks the rule, what Redis does and which C function does it.
func (r Rule) Doc() string { return rules[r].doc }

// Action is what a safe node does with a packet that meets r; for a rule that is not Unsafe
// this is exactly what Redis does.
func (r Rule) Action() Action { return rules[r].action }

// Unsafe reports whether Redis reads beyond the packet here, so that its behavior is not defined by the packet alone. For ext-without-flag,
// ext-text-unterminated, ext-short and publish-length-wraps that is so only if the sender is known (see Doc): a PING of an unknown sender
// is answered regardless.
func (r Rule) Unsafe() bool { return rules[r].unsafe }

// RuleError is a [Rule] as an error.
type RuleError struct{ Rule Rule }

// Error begins with the rule's name.
func (e *RuleError) Error() string { return e.Rule.String() + ": " + e.Rule.Doc() }

// Verdict is what [Check] says of a frame.
type Verdict struct {
	Action Action
	Rule   Rule
}

// String is "accept", or action and rule: "ignore (version)".
func (v Verdict) String() string {
	if v.Rule == RuleNone {
		return v.Action.String()
	}
	return v.Action.String() + " (" + v.Rule.String() + ")"
}
