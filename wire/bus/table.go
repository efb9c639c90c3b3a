package bus

// This file is the one place that lists the packet types and each dialect's extensions. The checks, the decoder and the text form read its
// tables. Other packages derive their lists from the counts and the names. Source: cluster_legacy.h of Redis 8.6.3 and of Valkey 9.1.2.

// Type is the message type in a packet's header.
type Type uint16

// The message types of Redis 8.6. Any other value is an unknown type.
const (
	TypePing         Type = 0
	TypePong         Type = 1
	TypeMeet         Type = 2
	TypeFail         Type = 3
	TypePublish      Type = 4
	TypeAuthRequest  Type = 5 // FAILOVER_AUTH_REQUEST: may I fail over?
	TypeAuthAck      Type = 6 // FAILOVER_AUTH_ACK: yes, you have my vote
	TypeUpdate       Type = 7
	TypeMFStart      Type = 8
	TypeModule       Type = 9
	TypePublishShard Type = 10

	// TypeCount is the number of known types.
	TypeCount = 11
)

// typeTable has the message types, which the dialects share.
var typeTable = [TypeCount]typeRow{
	TypePing:         {name: "PING", form: bodyPing},
	TypePong:         {name: "PONG", form: bodyPing},
	TypeMeet:         {name: "MEET", form: bodyPing},
	TypeFail:         {name: "FAIL", form: bodyFail},
	TypePublish:      {name: "PUBLISH", form: bodyPublish, light: true},
	TypeAuthRequest:  {name: "FAILOVER_AUTH_REQUEST", alias: "AUTH_REQUEST", form: bodyEmpty},
	TypeAuthAck:      {name: "FAILOVER_AUTH_ACK", alias: "AUTH_ACK", form: bodyEmpty},
	TypeUpdate:       {name: "UPDATE", form: bodyUpdate},
	TypeMFStart:      {name: "MFSTART", form: bodyEmpty},
	TypeModule:       {name: "MODULE", form: bodyModule, light: true},
	TypePublishShard: {name: "PUBLISHSHARD", form: bodyPublish, light: true},
}

// ExtType is the type of an extension.
type ExtType uint16

// The extensions of Redis 8.6.
const (
	ExtHostname  ExtType = 0 // NUL-terminated text
	ExtNodename  ExtType = 1 // HUMAN_NODENAME, NUL-terminated text
	ExtForgotten ExtType = 2 // FORGOTTEN_NODE: id, 8-byte time to live in seconds
	ExtShardID   ExtType = 3 // 40 bytes
	ExtSecret    ExtType = 4 // INTERNALSECRET, 40 bytes

	// ExtCount is the number of known extension types.
	ExtCount = 5
)

var redisExtTable = [ExtCount]extRow{
	ExtHostname:  {"hostname", formText},
	ExtNodename:  {"nodename", formText},
	ExtForgotten: {"forgotten", formForgotten},
	ExtShardID:   {"shardid", formID},
	ExtSecret:    {"secret", formID},
}

// The extensions that Valkey adds. They tell how the sender wants to be shown to clients.
const (
	ExtClientIPv4    ExtType = 4 // NUL-terminated text; the same number as Redis's [ExtSecret]
	ExtClientIPv6    ExtType = 5 // NUL-terminated text
	ExtClientPort    ExtType = 6 // 2 bytes
	ExtClientTLSPort ExtType = 7 // 2 bytes
	ExtZone          ExtType = 8 // AVAILABILITY_ZONE, NUL-terminated text

	// ValkeyExtCount is the number of extension types that Valkey knows.
	ValkeyExtCount = 9
)

var valkeyExtTable = [ValkeyExtCount]extRow{
	ExtHostname:      redisExtTable[ExtHostname],
	ExtNodename:      redisExtTable[ExtNodename],
	ExtForgotten:     redisExtTable[ExtForgotten],
	ExtShardID:       redisExtTable[ExtShardID],
	ExtClientIPv4:    {"client_ipv4", formText},
	ExtClientIPv6:    {"client_ipv6", formText},
	ExtClientPort:    {"client_port", formPort},
	ExtClientTLSPort: {"client_tls_port", formPort},
	ExtZone:          {"zone", formText},
}

// typeRow describes a message type. Its index in the table is its number on the wire.
type typeRow struct {
	name  string // as in Redis's CLUSTERMSG_TYPE_ constants
	alias string // a shorter name that the text form also reads, or empty
	form  bodyForm
	light bool // Valkey also accepts the type with its short "light" header
}

// extRow describes an extension. Its index in the table is its number on the wire.
type extRow struct {
	name string // in the text form
	form extForm
}

// bodyForm is the layout of a packet's body. Each layout has its own Go type that implements [Body].
type bodyForm uint8

const (
	bodyUnknown bodyForm = iota
	bodyPing
	bodyFail
	bodyPublish
	bodyEmpty
	bodyUpdate
	bodyModule
)

// extForm is the layout of an extension's payload.
type extForm uint8

const (
	formUnknown   extForm = iota
	formText              // terminated by NUL
	formForgotten         // an id and a time to live
	formID
	formPort
)

// Known reports whether Redis 8.6 has a name for t.
func (t Type) Known() bool { return t < TypeCount }

// Gossips reports whether packets of type t carry gossip and extensions.
func (t Type) Gossips() bool { return t.form() == bodyPing }

// MayBeLight reports whether Valkey accepts packets of type t with a light header, which has only the first bytes of the full one.
func (t Type) MayBeLight() bool { return t.Known() && typeTable[t].light }

func (t Type) form() bodyForm {
	if !t.Known() {
		return bodyUnknown
	}
	return typeTable[t].form
}

func (d Dialect) extTable() []extRow {
	if d == Valkey {
		return valkeyExtTable[:]
	}
	return redisExtTable[:]
}

func (d Dialect) extForm(t ExtType) extForm {
	if rows := d.extTable(); int(t) < len(rows) {
		return rows[t].form
	}
	return formUnknown
}
