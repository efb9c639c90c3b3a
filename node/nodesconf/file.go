package nodesconf

import (
	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// File is the content of nodes.conf. Nodes are in line order, which has no meaning: Redis writes them in hash table order.
type File struct {
	Nodes        []Node
	CurrentEpoch uint64
	VoteEpoch    uint64 // lastVoteEpoch
}

// Node is one line.
type Node struct {
	ID       bus.ID
	IP       string // empty if unknown
	Port     int    // plain client port
	TLSPort  int
	CPort    int
	Hostname string // may be empty
	Nodename string // the human-readable node name; may be empty
	// ShardID is zero where the line has none, as in files before 7.2.
	ShardID bus.ID
	Flags   bus.NodeFlags
	Master  bus.ID // zero for "-"
	// PingSent and PongReceived are in milliseconds of Unix time. Zero means never.
	PingSent, PongReceived int64
	ConfigEpoch            uint64 // the master's epoch if Master is known
	Connected              bool
	Slots                  *slot.Set // may be nil
	Open                   []Open    // set only for the node that wrote the file
}

// Myself reports whether the line is that of the node that wrote the file.
func (n *Node) Myself() bool { return n.Flags.Any(bus.FlagMyself) }

// Open is a slot that is migrating to a node, or that is importing from it.
type Open struct {
	Slot      uint16
	Importing bool
	Node      bus.ID
}

// Form selects one of the three formats of a node's line.
type Form struct {
	// Saved selects the format of nodes.conf, with the shard id and additional ports.
	Saved bool
	// TLS puts the TLS port first. Redis never saves a file that way.
	TLS bool
}

// FlagNames lists the names of flags in display order. Flags without a name are not shown, and a node with no named flag shows "noflags".
// Source: cluster_legacy.c:redisNodeFlagsTable of 8.6.3.
var FlagNames = []struct {
	Flag bus.NodeFlags
	Name string
}{
	{bus.FlagMyself, "myself"},
	{bus.FlagMaster, "master"},
	{bus.FlagReplica, "slave"},
	{bus.FlagPFail, "fail?"},
	{bus.FlagFail, "fail"},
	{bus.FlagHandshake, "handshake"},
	{bus.FlagNoAddr, "noaddr"},
	{bus.FlagNoFailover, "nofailover"},
}
