package client

import (
	"strings"

	"github.com/slotdiff/slotdiff/node/internal/clock"
)

// Replica is what a client has announced by REPLCONF, and its progress since it asked to synchronize.
type Replica struct {
	Port       int
	IP         string // the announced address, or empty
	Want       Snapshot
	PSync2     bool  // it accepts a new replication ID with CONTINUE
	RDBChannel bool  // it can take the snapshot over a second connection
	Main       *Conn // set on the RDB channel: the replica's main connection
	RDBOnly    bool  // it wants a snapshot and no stream
	Legacy     bool  // it sent SYNC, so it does not acknowledge the stream
	HasAcked   bool  // it has sent an ACK

	State    ReplicaState
	Pending  []byte // the stream that waits until the snapshot is sent
	Acked    int64  // the offset that it has acknowledged
	AckedAOF int64  // the offset that it has synced to its append-only file
	LastAck  clock.Mono
	Newlines int64 // how many it has got in WaitSnapshot
	// AwaitsAck holds the stream back from an online replica until it has acknowledged, so that it finds the mark at the end of its snapshot.
	AwaitsAck bool
}

// Snapshot has the fields of command.Snapshot, which documents them.
type Snapshot struct{ EOF, Plain, NoKeys, NoFunctions bool }

// ReplicaState is a step of the synchronization, as the master sees it.
type ReplicaState uint8

// The steps of a synchronization.
const (
	NotReplica     ReplicaState = iota
	WaitRDBChannel              // the RDB channel has not connected yet
	SendSnapshot
	SendSnapshotAndStream // the stream flows while the RDB channel carries the snapshot
	Online
	WaitSnapshot // for repl-diskless-sync-delay, before SendSnapshot
)

// IsReplica reports whether the client receives the replication stream.
func (c *Conn) IsReplica() bool { return c.Repl != nil && c.Repl.State != NotReplica }

// ReplicaAddr returns the replica's announced IP, or else its peer IP, and its listening port.
func (c *Conn) ReplicaAddr() (ip string, port int) {
	if c.Repl.IP != "" {
		return c.Repl.IP, c.Repl.Port
	}
	return strings.Trim(c.Peer[:strings.LastIndexByte(c.Peer, ':')], "[]"), c.Repl.Port
}

// Pending returns the bytes of replication stream held back until the snapshot is sent.
func (c *Conn) Pending() int64 {
	if c.Repl == nil {
		return 0
	}
	return int64(len(c.Repl.Pending))
}

func (s ReplicaState) String() string {
	return [...]string{"", "wait_bgsave", "send_bulk", "send_bulk_and_stream", "online", "wait_bgsave"}[s]
}

// CountsAsReplica reports whether the client is a replica or a monitor. Redis gives both the flag CLIENT_SLAVE.
func (c *Conn) CountsAsReplica() bool { return c.IsReplica() || c.Has(Monitor) }
