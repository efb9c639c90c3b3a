package packetmatrix

import "encoding/binary"

// This file has the layout of a packet, from Redis 8.6's cluster_legacy.h.

// The sizes of the fixed parts of a packet, in bytes.
const (
	HeaderLen    = 2256
	GossipLen    = 104
	ExtHeaderLen = 8
	IDLen        = 40
	IPLen        = 46
	BitmapLen    = 2048
	// prefixLen is the size of a packet's first two fields, the signature and the total length.
	prefixLen = 8
	// extAlign is the alignment of extensions: the length of each is a multiple of it.
	extAlign = 8
)

// Types has the names of the packet types. The index of a name is its number.
var Types = []string{
	"PING", "PONG", "MEET", "FAIL", "PUBLISH", "FAILOVER_AUTH_REQUEST", "FAILOVER_AUTH_ACK", "UPDATE", "MFSTART", "MODULE", "PUBLISHSHARD",
}

// The packet types, extension types and flags that this package uses itself.
const (
	typePing    = 0
	typePong    = 1
	typeMeet    = 2
	typeAuthAck = 6
	typeMFStart = 8

	extHostname  = 0
	extNodeName  = 1
	extForgotten = 2
	extShardID   = 3
	extSecret    = 4

	flagMaster = 1
	flagMyself = 16
	// flagExtData, in mflags, says that the header's count of extensions is valid.
	flagExtData = 4
)

// form says how a step writes the value of a packet's field: as a number, a text or a list of slots.
type form int

const (
	number form = iota
	text
	slotList
)

// field is a part of a header, a gossip entry or an extension. offset counts from the start of that header, entry or extension.
type field struct {
	offset, size int
	form         form
}

// fields maps each word of a step to the field that the word sets. A word with a dot, such as gossip.port, sets a field of the latest gossip entry or
// extension.
var fields = map[string]field{
	"sig":          {0, 4, text},
	"totlen":       {4, 4, number},
	"ver":          {8, 2, number},
	"port":         {10, 2, number},
	"type":         {12, 2, number},
	"count":        {14, 2, number},
	"currentEpoch": {16, 8, number},
	"configEpoch":  {24, 8, number},
	"offset":       {32, 8, number},
	"sender":       {40, IDLen, text},
	"slots":        {80, BitmapLen, slotList},
	"replicaof":    {2128, IDLen, text},
	"ip":           {2168, IPLen, text},
	"extcount":     {2214, 2, number},
	"reserved":     {2216, 30, text},
	"pport":        {2246, 2, number},
	"cport":        {2248, 2, number},
	"flags":        {2250, 2, number},
	"state":        {2252, 1, number},
	"mflags":       {2253, 1, number},
	"mflags2":      {2254, 2, number},

	"gossip.id":     {0, IDLen, text},
	"gossip.ping":   {40, 4, number},
	"gossip.pong":   {44, 4, number},
	"gossip.ip":     {48, IPLen, text},
	"gossip.port":   {94, 2, number},
	"gossip.cport":  {96, 2, number},
	"gossip.flags":  {98, 2, number},
	"gossip.pport":  {100, 2, number},
	"gossip.unused": {102, 2, number},

	"ext.length": {0, 4, number},
	"ext.type":   {4, 2, number},
	"ext.unused": {6, 2, number},
}

// putNumber sets a field in part, which begins with the header, gossip entry or extension that has the field.
func putNumber(part []byte, name string, value uint64) {
	f := fields[name]
	copy(part[f.offset:f.offset+f.size], bigEndian(value, f.size))
}

// putText is [putNumber] for a text. It leaves the bytes after the text as they are.
func putText(part []byte, name, value string) {
	f := fields[name]
	copy(part[f.offset:f.offset+f.size], value)
}

// readNumber is the reverse of [putNumber].
func readNumber(part []byte, name string) (value uint64) {
	f := fields[name]
	for _, b := range part[f.offset : f.offset+f.size] {
		value = value<<8 | uint64(b)
	}
	return value
}

func bigEndian(value uint64, size int) []byte {
	return binary.BigEndian.AppendUint64(nil, value)[8-size:]
}
