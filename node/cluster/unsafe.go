package cluster

import (
	"fmt"

	"github.com/slotdiff/slotdiff/wire/bus"
)

// Unsafe names an input that makes real Redis crash, hang, access memory out of bounds or save a nodes.conf that it cannot load. The core
// ignores the offending part and continues, and reports that with a [Mark].
type Unsafe uint8

// The rules.
const (
	UnsafeNone Unsafe = iota
	// UnsafeEpochOverflow: an epoch would wrap from 2^64-1 to 0.
	UnsafeEpochOverflow
	// UnsafeForgetsItself: a FORGOTTEN_NODE extension names its own sender, which Redis then uses after freeing it. It is forgotten, and
	// nothing more of the packet is read.
	UnsafeForgetsItself
	// UnsafeOwnMaster: this node would follow itself, or follow while it owns slots (assertion).
	UnsafeOwnMaster
	// UnsafeLostMaster: this node's own master is forgotten, because it was made the master
	// while it was still in handshake (nodes.conf).
	UnsafeLostMaster
	// UnsafeOwnID: a packet in this node's own name would change its role (nodes.conf).
	UnsafeOwnID
	// UnsafeSenderID: a node introduces itself with an invalid id (nodes.conf).
	UnsafeSenderID
	// UnsafeShardID: an invalid shard id (nodes.conf).
	UnsafeShardID
	// UnsafeName: a host name or node name with bytes that end a field or a line (nodes.conf).
	UnsafeName
	// UnsafeAddress: an address with such bytes, or one that is not terminated (nodes.conf).
	UnsafeAddress
	// UnsafeMyselfGossiped: gossip that would add another node that is "myself" (nodes.conf).
	UnsafeMyselfGossiped
	// UnsafeReplicaOfItself: a node that says it is its own replica (endless loop).
	UnsafeReplicaOfItself
	// UnsafeReplicaCircle: replicas whose masters lead back to themselves (endless loop).
	UnsafeReplicaCircle
	// UnsafeUnknownMaster: a slot is claimed while this node's own master is unknown (null pointer).
	UnsafeUnknownMaster
	// UnsafeRoleSplit: a packet makes this node, a replica, a master, while Redis keeps replicating (ROLE and CLUSTER NODES disagree
	// forever).
	UnsafeRoleSplit
	// UnsafeRolelessReplica: a node that gossip made known without a role says that it is a replica. Redis puts it among the replicas of its
	// master and leaves it there when it is forgotten, since it does not have their flag (use after free).
	UnsafeRolelessReplica
	// UnsafeLayout: a packet that Check accepts and that cannot be laid out.
	UnsafeLayout
	// UnsafeLinkFreed: gossip gives the sender, which this node considers failed, another address. Redis closes the link on which the
	// packet came, and reads on (use after free).
	UnsafeLinkFreed
	// UnsafeModuleType: a message for modules of type 255, one more than the table of receivers has (access out of bounds).
	UnsafeModuleType
	// UnsafeFrame: a frame that Redis reads beyond its end. [Mark.Rule] is the rule that it breaks.
	UnsafeFrame
)

var unsafeNames = [...]string{
	UnsafeNone:            "none",
	UnsafeEpochOverflow:   "epoch-overflow",
	UnsafeForgetsItself:   "forgets-itself",
	UnsafeOwnMaster:       "own-master",
	UnsafeLostMaster:      "lost-master",
	UnsafeOwnID:           "own-id",
	UnsafeSenderID:        "sender-id",
	UnsafeShardID:         "shard-id",
	UnsafeName:            "name",
	UnsafeAddress:         "address",
	UnsafeMyselfGossiped:  "myself-gossiped",
	UnsafeReplicaOfItself: "replica-of-itself",
	UnsafeReplicaCircle:   "replica-circle",
	UnsafeUnknownMaster:   "unknown-master",
	UnsafeRoleSplit:       "role-split",
	UnsafeRolelessReplica: "roleless-replica",
	UnsafeLinkFreed:       "link-freed",
	UnsafeModuleType:      "module-type",
	UnsafeLayout:          "layout",
	UnsafeFrame:           "frame",
}

// Known reports whether u is a rule of this list.
func (u Unsafe) Known() bool { return int(u) < len(unsafeNames) }

// String is the rule's name.
func (u Unsafe) String() string {
	if u.Known() {
		return unsafeNames[u]
	}
	return fmt.Sprintf("unsafe(%d)", uint8(u))
}

// Mark reports that an input matched a rule of [Unsafe], or a bus rule under which Redis reads beyond a packet.
type Mark struct {
	Unsafe Unsafe
	// Rule is the rule that a frame breaks. Only UnsafeFrame has one.
	Rule bus.Rule
	// Link is the link on which the packet arrived. It is zero if a command or the clock caused the mark.
	Link LinkID
	// Type and Sender are what the packet's header says.
	Type   bus.Type
	Sender bus.ID
	// Response is what was done about it.
	Response Response
	// Detail is a description for people. It is empty if Config.LogLevel excludes warnings.
	Detail string
}

// Name is the name of the rule, which no other rule of either kind has.
func (m *Mark) Name() string {
	if m.Unsafe == UnsafeFrame {
		return m.Rule.String()
	}
	return m.Unsafe.String()
}

// String is the mark as a line for the server's log.
func (m *Mark) String() string {
	did := [...]string{Defend: "defended", Allow: "done as Redis does", Refuse: "failed closed"}[m.Response]
	return "unsafe " + m.Name() + ", " + did + ": " + m.Detail
}

// unsafe records that a rule matched, for the frame being processed if there is one, and returns the response.
func (n *Node) unsafe(u Unsafe, format string, args ...any) Response {
	m := Mark{Unsafe: u, Response: n.frame.response}
	if !n.frame.foreseen.Has(u) {
		m.Response = n.decide(1 << u)
	}
	if n.logLevel <= LevelWarning {
		m.Detail = fmt.Sprintf(format, args...)
	}
	if f := n.frame.frame; f != nil {
		m.Link, m.Type, m.Sender = n.frame.link, frameType(f), frameSender(f)
	}
	if u == UnsafeFrame {
		m.Rule = n.frame.rule
	}
	n.ready.Marks = append(n.ready.Marks, m)
	return m.Response
}
