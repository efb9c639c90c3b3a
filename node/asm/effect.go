package asm

import "github.com/slotdiff/slotdiff/slot"

// Channel is one of the two connections between destination and source.
type Channel uint8

// The channels.
const (
	Main     Channel = iota // carries the stream of writes
	Snapshot                // carries the keys; Redis calls it the RDB channel
)

// Client is the id of a client connection at the source. Zero means none.
type Client = uint64

// Effect is something that the driver must do.
type Effect interface{ effect() }

// The effects at both ends.
type (
	// Log is a line for the log.
	Log struct {
		Warning bool
		Text    string
	}
	// PropagateTask propagates CLUSTER SYNCSLOTS CONF ASM-TASK with this text to the replicas.
	PropagateTask struct{ Task string }
	// Trim deletes the keys of slots at once.
	Trim struct{ Slots slot.Set }
	// PropagateTrim propagates TRIMSLOTS to the replicas and the append-only file.
	PropagateTrim struct{ Slots slot.Set }
)

// The effects at the destination.
type (
	// Dial connects to the source. It is answered with Connected or Lost.
	Dial struct {
		Channel Channel
		Host    string
		Port    int
	}
	// Send sends a command to the source.
	Send struct {
		Channel Channel
		Words   []string
	}
	// Hangup closes a connection to the source. No event follows for it.
	Hangup struct{ Channel Channel }
	// Apply executes commands from the source. The last one may be incomplete.
	Apply struct {
		Channel Channel
		Bytes   []byte
	}
	// Stop suspends the process, if possible, and then calls [Manager.Step]. See [Manager.HoldStream].
	Stop struct{}
	// Claim makes this node the owner of slots in the cluster, in an epoch above all others. It is answered with [Manager.Claimed].
	Claim struct{ Slots slot.Set }
)

// The effects at the source.
type (
	// Write sends bytes to a destination that is connected as a client.
	Write struct {
		Client Client
		Bytes  []byte
	}
	// EndStream sends CLUSTER SYNCSLOTS STREAM-EOF to a client.
	EndStream struct{ Client Client }
	// Drop closes the connection of a client.
	Drop struct{ Client Client }
	// SendSlots sends the keys of slots, as they are now, to a client. It is answered with SnapshotSent.
	SendSlots struct {
		Client Client
		Slots  slot.Set
	}
	// PauseWrites makes all writes of clients wait until ResumeWrites.
	PauseWrites struct{}
	// ResumeWrites ends PauseWrites.
	ResumeWrites struct{}
)

func (Log) effect()           {}
func (PropagateTask) effect() {}
func (Trim) effect()          {}
func (PropagateTrim) effect() {}
func (Dial) effect()          {}
func (Send) effect()          {}
func (Hangup) effect()        {}
func (Apply) effect()         {}
func (Stop) effect()          {}
func (Claim) effect()         {}
func (Write) effect()         {}
func (EndStream) effect()     {}
func (Drop) effect()          {}
func (SendSlots) effect()     {}
func (PauseWrites) effect()   {}
func (ResumeWrites) effect()  {}
